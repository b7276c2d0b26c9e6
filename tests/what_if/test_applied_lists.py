"""What a server-side apply makes of lists with two keys, and what it contests. The answers are a real API server's."""

import json

import pytest

from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.field_sets import LAST_APPLIED, MANAGERS_ANNOTATION, list_fields, split_applied_value
from scheduler.what_if.releases.merge import merge_workload
from scheduler.what_if.releases.records import read_record
from scheduler.what_if.releases.tools import Tool
from tests.what_if.asking import ask
from tests.what_if.installed_objects import NODES, get_container, install, manage, store
from tests.what_if.manifests import deployment, running

SPREAD = "topologySpreadConstraints"
REQUIRED, PREFERRED = (
    {"maxSkew": 1, "topologyKey": "size", "whenUnsatisfiable": action} for action in ("DoNotSchedule", "ScheduleAnyway")
)
ITEM = {".": {}, "f:maxSkew": {}, "f:topologyKey": {}, "f:whenUnsatisfiable": {}}
PATCHED = {f"f:{SPREAD}": {'k:{"topologyKey":"size","whenUnsatisfiable":"DoNotSchedule"}': ITEM}}


def in_template(fields):
    return {"f:spec": {"f:template": {"f:spec": fields}}}


def build_web(cpu="500m", **spec):
    web = deployment("web", 1, cpu=cpu)
    web["spec"]["template"]["spec"] |= spec
    return web


@pytest.mark.parametrize(
    ("tool", "constraints"),
    [
        (Tool("helm4", is_helm=True), [REQUIRED, PREFERRED]),
        (Tool("helm4", is_helm=True, force_conflicts=True), [REQUIRED, PREFERRED]),
        (Tool("helm3", is_helm=True), [PREFERRED]),
    ],
)
def test_only_a_patch_knows_a_constraint_by_its_topology_key(tool, constraints):
    own = "helm", "Apply", list_fields(build_web())
    live = manage(install(build_web(**{SPREAD: [REQUIRED]})), own, ("kubectl-patch", "Update", in_template(PATCHED)))
    merged = merge_workload(live, build_web(**{SPREAD: [PREFERRED]}), tool.find_ownership(live)[1])
    assert merged["spec"]["template"]["spec"][SPREAD] == constraints


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("release", "path"),
    [
        (build_web(**{SPREAD: [PREFERRED]}), ""),
        (build_web(**{SPREAD: [REQUIRED | {"maxSkew": 2}]}), 'whenUnsatisfiable="DoNotSchedule"].maxSkew'),
        (build_web("0.5"), "requests.cpu"),
        (build_web(nodeSelector=None), "nodeSelector"),
        (build_web(**{SPREAD: None}), ""),
    ],
)
def test_a_release_conflicts_with_what_another_manager_has_stored(release, path):
    live = store(build_web(**{SPREAD: [REQUIRED]}, nodeSelector={"size": "small"}))
    theirs = list_fields({"spec": live["spec"]}, split=split_applied_value)
    manage(live, ("kubectl", "Apply", list_fields(build_web())), ("other", "Update", theirs))
    result = ask([*NODES, *running(live, "small")], "apply", [release])
    assert result.verdict == ("fails" if path else "ok")
    assert [f"{path} (other)" in blocker.cause for blocker in result.blockers] == [True] * bool(path)


@pytest.mark.parametrize(("change", "verdict"), [({"replicas": 2}, "ok"), ({"revisionHistoryLimit": 3}, "fails")])
def test_the_first_server_side_apply_conflicts_with_the_defaults_of_a_client_side_one(change, verdict):
    live = store(build_web(), **{LAST_APPLIED: json.dumps(build_web())})
    live["spec"]["revisionHistoryLimit"] = 10
    manage(live, ("kubectl-client-side-apply", "Update", list_fields({"spec": live["spec"]})))
    release = merge_patch(build_web(), {"spec": change})
    assert ask([*NODES, *running(live, "big")], "apply", [release], tool="kubectl-server-side").verdict == verdict


@pytest.mark.parametrize(
    ("ports", "stored", "keys"),
    [
        ([{"containerPort": 53}, {"containerPort": 80}], {"k:53": {}}, ["k:53,TCP"]),
        ([{"containerPort": 53, "protocol": "UDP"}], {"k:53": {}}, ["k:53,UDP"]),
        ([{"containerPort": 53}, {"containerPort": 53, "protocol": "UDP"}], {}, ["k:53,TCP", "k:53,UDP"]),
    ],
)
def test_a_stored_record_may_name_an_item_by_its_first_key(ports, stored, keys):
    container = get_container(live := build_web())
    container["ports"], name = ports, f"k:{container['name']}"
    record = [{"name": "kubectl", "fields": in_template({"f:containers": {name: {"f:ports": stored}}})}]
    live["metadata"]["annotations"] = {MANAGERS_ANNOTATION: json.dumps(record)}
    assert list(read_record(live)[0].fields["f:spec"]["f:template"]["f:spec"]["f:containers"][name]["f:ports"]) == keys
