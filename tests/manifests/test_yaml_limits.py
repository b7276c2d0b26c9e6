"""Every reader of YAML has the same limits."""

import base64
import gzip
import json
import subprocess
import sys

import pytest
import yaml

from dashboard.uploads import BoundedBodies
from scheduler.engine.errors import Invalid
from scheduler.engine.operators.table import find_operator, parse_table
from scheduler.engine.parsing.yaml_parser import load_yaml
from scheduler.management.operator_files import read_operators
from scheduler.manifests.live.config_text import PARSE_ERRORS, load_documents
from scheduler.manifests.live.dry_run.helm_records import read_helm_record
from scheduler.manifests.parsing.locate import field_line, find_field_lines, repeated_key
from tests.services import ROOT


def nest_aliases(levels):
    """A flow list in which each anchor repeats the previous one nine times."""
    repeats = (f"&a{level} [{', '.join([f'*a{level - 1}'] * 9)}]" for level in range(1, levels))
    return f"[&a0 [x], {', '.join(repeats)}]"


BOMBS = pytest.mark.parametrize(
    ("value", "message"),
    [(nest_aliases(7), "too many aliases"), ("&a [*a]", "refers to itself"), ("[" * 150 + "]" * 150, "too deeply")],
    ids=["repeated", "recursive", "deep"],
)


@pytest.mark.slow
@BOMBS
def test_an_operators_file_is_limited(tmp_path, value, message):
    text = f"- group: a.io\n  kinds: [A]\n  pods: [{{pod: {{containers: {value}}}}}]\n"
    (tmp_path / "table.yaml").write_text(text)
    with pytest.raises(Invalid, match=f"table.yaml:3: .*{message}"):
        read_operators(str(tmp_path / "table.yaml"))
    with pytest.raises(Invalid, match=message):
        parse_table(text)


@BOMBS
def test_a_kubeconfig_is_limited(value, message):
    data = f"users: []\nx: {value}".encode()
    with pytest.raises(PARSE_ERRORS, match=message):
        load_documents("config", data)


@BOMBS
def test_a_helm_record_is_limited(value, message):
    def read(data):
        record = json.dumps({"manifest": f"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: a}}, data: {data}}}"})
        encoded = base64.b64encode(base64.b64encode(gzip.compress(record.encode()))).decode()
        return read_helm_record([{"metadata": {"labels": {"status": "deployed"}}, "data": {"release": encoded}}])

    assert (len(read("{}").objects), read(value).objects) == (1, [])


def test_lines_are_found_without_expanding_aliases():
    text = f"a: {nest_aliases(30)}\nb:\n- [x]\n- c: {{d: 1}}\n  e: 2\n  c: 3\n"
    lines = {"b": 1, "b[1].e": 4, "b[1].c.x": 3, "b[2]": 1, "x": 0}
    assert {path: field_line(text, path) for path in lines} == find_field_lines(text, lines) == lines
    assert repeated_key(text) == (5, 3, "c")


def test_a_file_that_is_no_manifest_is_standard_yaml():
    text = "a: &a {b: 1, c: yes, d: n, e: 1e3, f: 1_000}\ng: {b: 2, <<: [{c: 3}, *a]}\nitems: [1]\nitems: [2]"
    assert load_yaml(text) == [yaml.safe_load(text) | {"g": {"b": 2, "c": 3, "d": "n", "e": "1e3", "f": 1000}}]


def test_the_first_mapping_of_a_merge_wins_in_the_table():
    assert [pods.labels for pods in find_operator("ray.io/v1", "RayService").pods] == [{}, {}]


async def test_the_texts_of_one_request_share_a_limit():
    text = f"[&a {'x' * 100_000}{', *a' * 200}]"

    async def parse_fields(scope, receive, send):
        for _ in range(scope["fields"]):
            load_yaml(text)

    scope = {"path": "/", "method": "POST", "headers": []}
    for _ in range(2):
        await BoundedBodies(parse_fields)(scope | {"fields": 4}, None, None)
    with pytest.raises(yaml.YAMLError, match="aliases of this request"):
        await BoundedBodies(parse_fields)(scope | {"fields": 6}, None, None)


@pytest.mark.sweep
@pytest.mark.parametrize("call", ["yaml.safe_load", "yaml.load_all", "yaml.compose", "msgspec.yaml.decode"])
def test_the_linter_bans_other_loaders(call):
    pytest.importorskip("ruff")
    command = [sys.executable, "-m", "ruff", "check", "--no-cache", "--stdin-filename", "scheduler/new.py"]
    code = f"import msgspec\nimport yaml\n{call}('')\n"
    assert "TID251" in subprocess.run(command, input=code, cwd=ROOT, capture_output=True, text=True).stdout
