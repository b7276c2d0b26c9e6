"""Flags of `podium what-if` that change the verdict. tests/what_if has the rules behind them."""

import json

import pytest

from scheduler.engine.objects.field_sets import list_fields
from tests.autoscaler_inputs import a_machine, a_node_class, a_pool, encode, zone_nodes
from tests.scheduler.commands import run, written
from tests.what_if.installed_objects import NODES, REPLICAS, manage, store
from tests.what_if.manifests import deployment, running


@pytest.fixture
def apply(capsys, tmp_path):
    """A function that returns the exit code and verdict of a release."""

    def ask(objects, release, *flags):
        (manifest := tmp_path / "release.json").write_text(json.dumps(release))
        options = ("--manifest", manifest, "--seeds=1", "--no-fixes", "-o", "json")
        ran = run(capsys, "what_if", "apply", *written(tmp_path, objects), *options, *flags)
        return ran.status, json.loads(ran.out)["verdict"]

    return ask


@pytest.mark.parametrize(
    ("tool", "flag"), [("kubectl-server-side", "--force-conflicts"), ("helm3", "--take-ownership")]
)
def test_a_flag_lifts_the_tools_refusal(apply, tool, flag):
    web = deployment("web", 2)
    live = manage(store(web), ("kubectl", "Apply", list_fields(web)), ("scaler", "Update", REPLICAS))
    asked = ([*NODES, *running(live, "big", "big")], deployment("web", 3), "--tool", tool)
    assert [apply(*asked), apply(*asked, flag)] == [(3, "fails"), (0, "ok")]


def test_no_autoscaler_keeps_to_todays_nodes(apply, tmp_path):
    (types := tmp_path / "types.json").write_bytes(encode({"InstanceTypes": [a_machine("m5.8xlarge", 32, 131072)]}))
    asked = ([*zone_nodes(), a_pool(), a_node_class()], deployment("web", 1, cpu="24"), "--instance-types", types)
    assert [apply(*asked), apply(*asked, "--no-autoscaler")] == [(0, "ok"), (3, "fails")]
