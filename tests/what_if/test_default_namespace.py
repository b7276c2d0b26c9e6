"""A release that names no namespace is not `ok` if it may be meant for objects in another one."""

import json

import pytest

from dashboard.what_if.forms import fill_form
from scheduler.services.analyses.what_if import parse_question
from tests.scheduler.commands import run, written
from tests.what_if.asking import load
from tests.what_if.manifests import deployment, node, running

QUOTA = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "cap"}, "spec": {"hard": {"pods": "9"}}}


def move(manifest, namespace):
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "namespace"}
    return manifest | {"metadata": metadata | ({"namespace": namespace} if namespace else {})}


@pytest.fixture
def ask(capsys, tmp_path):
    shop = [QUOTA | {"spec": {"hard": {"requests.cpu": "1"}}}, *running(deployment("web", 1, "500m"), "a")]
    files = written(tmp_path, [node("a"), *(move(manifest, "shop") for manifest in shop)])

    def ask(manifest, *options):
        (path := tmp_path / "release.json").write_text(json.dumps(manifest))
        ran = run(capsys, "what_if", "apply", *files, "--complete", "--manifest", path, "-o", "json", *options)
        result = json.loads(ran.out)
        return result["verdict"], [one["level"] for one in result["caveats"] if one["code"] == "other-namespace"]

    return ask


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("manifest", "options", "expected"),
    [
        (move(deployment("web", 3, "500m"), ""), (), ("unknown", ["unknown"])),
        (move(deployment("web", 3, "500m"), ""), ("-n", "shop"), ("fails", [])),
        (move(deployment("web", 3, "500m"), ""), ("-n", "default"), ("ok", ["assumption"])),
        (move(deployment("web", 3, "500m"), "default"), (), ("ok", [])),
        (move(deployment("new", 3, "500m"), ""), (), ("ok", [])),
        (QUOTA, (), ("unknown", ["unknown"])),
    ],
)
def test_a_namesake_in_another_namespace_is_a_doubt_unless_the_namespace_is_given(ask, manifest, options, expected):
    assert ask(manifest, *options) == expected


def test_an_edited_question_still_leaves_the_namespace_open():
    state = load([node("a")])
    question = parse_question({"kind": "apply", "manifest": json.dumps(QUOTA)}, state.objects, state=state)
    assert question.release.is_namespace_guessed
    assert "namespace" not in fill_form(question, {})["given"]["apply"]["manifest"]
