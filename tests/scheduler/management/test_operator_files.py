"""A user's entry of the operator table, from `--operators` and from PODIUM_OPERATORS."""

import json
import os
import subprocess
import sys

import pytest

from tests.scheduler.commands import written
from tests.services import ROOT
from tests.what_if.manifests import node, pod

ENTRY = "- {group: example.com, kinds: [Flock], replaces: SameName, podList: spec.members}"
FLOCK = {
    "apiVersion": "example.com/v1",
    "kind": "Flock",
    "metadata": {"name": "birds", "namespace": "default", "uid": "owner"},
    "spec": {"members": [{"name": "one"}, {"name": "two"}, {"name": "three"}]},
}


@pytest.mark.slow
@pytest.mark.parametrize("source", ["flag", "variable"])
def test_a_pod_list_gives_the_desired_count(tmp_path, source):
    (table := tmp_path / "operators.yaml").write_text(ENTRY)
    files = written(
        tmp_path, [node("a"), node("b"), FLOCK, pod("one", "a", owner=("example.com/v1", "Flock", "birds"))]
    )
    command = [sys.executable, "manage.py", "what-if", "outage", "a", *files, "--seeds=1", "--no-fixes", "-o", "json"]
    flags, variables = ([f"--operators={table}"], {}) if source == "flag" else ([], {"PODIUM_OPERATORS": str(table)})
    done = subprocess.run([*command, *flags], cwd=ROOT, env=os.environ | variables, capture_output=True, text=True)
    assert done.stdout, done.stderr
    (birds,) = json.loads(done.stdout)["workloads"]
    assert (birds["name"], birds["desired"], birds["is_desired_known"]) == ("birds", 3, True)
