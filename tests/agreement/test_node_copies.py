"""What-if, the fix "Add one node" and Clone add the same node."""

import json

import pytest

from scheduler import services, store
from scheduler.engine.objects.pods import MIRROR
from scheduler.engine.state.node_copies import build_node_copy
from scheduler.models import Node
from tests.agreement.what_if_entry_points import ask_everywhere
from tests.dashboard.what_if.trying import try_pod_fix
from tests.scheduler.admin.admin_page import run_action
from tests.scheduler.commands import run
from tests.what_if.asking import load
from tests.what_if.manifests import HOSTNAME, apart, node, pod, volume_and_claim

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static"), pytest.mark.sqlite_only]
FULL = [node("a", "z"), pod("filler", "a", cpu="4")]
NOT_READY = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}


def build_csi_node(limit, name="a"):
    spec = {"drivers": [{"name": "disk.test", "nodeID": name, "allocatable": {"count": limit}}]}
    return {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": name}, "spec": spec}


def need_two_volumes(limit):
    objects = [*FULL, build_csi_node(limit)]
    for name in "xy":
        volume, claim = volume_and_claim(name, "z", {"csi": {"driver": "disk.test", "volumeHandle": name}})
        claim["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
        objects += [volume, claim]
    volumes = [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in "xy"]
    return [*objects, pod("new", volumes=volumes)]


def share_with_agent(cpu, **fields):
    return [node("a"), pod("agent", "a", cpu="2", **fields), pod("filler", "a", cpu="2"), pod("new", cpu=cpu)]


CASES = {
    "two volumes, one allowed": (need_two_volumes(1), False),
    "two volumes, two allowed": (need_two_volumes(2), True),
    "another hostname": (
        [
            node("a", labels={HOSTNAME: "ip-10"}),
            pod("filler", "a", cpu="4", labels={"app": "web"}),
            pod("new", labels={"app": "web"}, **apart("web")),
        ],
        True,
    ),
    "a static pod takes the room": (share_with_agent("3", annotations={MIRROR: "x"}), False),
    "a daemon takes the room": (share_with_agent("3", owner=("apps/v1", "DaemonSet", "agent")), False),
    "a daemon leaves room": (share_with_agent("2", owner=("apps/v1", "DaemonSet", "agent")), True),
}


def is_schedulable(cluster):
    with store.reading(cluster.pk) as state:
        return bool(state.new_cycle(state.pods["default/new"]).run().node)


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_pod_fits_on_every_copy_of_a_node_or_on_none(case, capsys, admin_client, admin_user):
    objects, fits = CASES[case]
    cluster, other = (services.cluster_create(name, objects) for name in ("shop", "other"))
    question = ["scale-up", "--like", "a"], {"kind": "scale-up", "like": ["a"]}
    results = ask_everywhere(capsys, admin_client, admin_user, cluster, *question)
    answers = {name: result["verdict"] == "ok" for name, result in results.items()}

    (explained,) = json.loads(run(capsys, "explain", "--cluster", "shop", "--fixes", "-o", "json").out)
    answers["fix"] = any(fix["kind"] == "add-node" and fix["outcome"] == "fits" for fix in explained["fixes"])

    admin_client.post("/c/shop/nodes/a/clone/", {"copies": "1"})
    run_action(admin_client, Node, "clone", Node.objects.filter(cluster=other), _confirmed="1", copies="1")
    assert Node.objects.count() == 4
    answers |= {"Clone": is_schedulable(cluster), "admin": is_schedulable(other)}
    assert answers == dict.fromkeys(answers, fits)


def test_a_tried_fix_has_the_csinode_of_its_new_node(capsys):
    cluster = services.cluster_create("shop", need_two_volumes(2))
    (explained,) = json.loads(run(capsys, "explain", "--cluster", "shop", "--fixes", "-o", "json").out)
    fix = next(fix for fix in explained["fixes"] if fix["kind"] == "add-node")
    with store.reading(try_pod_fix(cluster, "default/new", fix["id"]).pk) as state:
        assert state.cluster.get("CSINode", "", "a-copy").spec.drivers[0].allocatable.count == 2


@pytest.mark.database
def test_a_clone_does_not_inherit_what_a_deleted_node_left_behind():
    cluster = services.cluster_create("shop", [node("a-1"), build_csi_node(1, "a-1"), build_csi_node(9, "a-2")])
    services.node_clone(cluster.pk, "a-1", 1)
    assert sorted(Node.objects.values_list("name", flat=True)) == ["a-1", "a-3"]


def test_a_copy_is_healthy_and_has_nothing_of_the_original_machine():
    own = {"key": "team", "effect": "NoSchedule"}
    labels = {"topology.disk.test/node": "a", "pool": "a"}
    source = node("a", labels=labels, taints=[NOT_READY, own], unschedulable=True, providerID="i-1")
    source["status"] |= {"images": [{"names": ["app:1"]}], "conditions": [{"type": "Ready", "status": "False"}]}
    (copy,) = build_node_copy(load([source]), source, "b")
    assert copy["metadata"]["labels"] == {HOSTNAME: "b", "topology.disk.test/node": "b", "pool": "a"}
    assert copy["spec"] == {"taints": [own]}
    assert copy["status"] == node("b")["status"] | {"conditions": [{"type": "Ready", "status": "True"}]}


def test_copies_with_long_names_get_valid_and_distinct_hostnames():
    name = f"{'a' * 60}.{'b' * 60}"
    cluster = services.cluster_create("shop", [node(name, labels={HOSTNAME: "short"})])
    services.node_clone(cluster.pk, name, 2)
    assert len({row.manifest["metadata"]["labels"][HOSTNAME] for row in Node.objects.all()}) == 3
