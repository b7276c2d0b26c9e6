"""The admin refuses an edit of a node's taints that the node controller would take back."""

import pytest

from scheduler import services
from scheduler.models import Event, Node
from tests.scheduler.admin.admin_page import errors, run_action, save
from tests.scheduler.builders import a_cluster, a_node

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static")]
CORDON, PRESSURE = "node.kubernetes.io/unschedulable", "node.kubernetes.io/disk-pressure"


def create_node(*, is_cordoned=False, pressure="False"):
    node = a_node("a")
    node["status"]["conditions"] = [{"type": "DiskPressure", "status": pressure}]
    if pressure == "True":
        node["spec"] = {"taints": [{"key": PRESSURE, "effect": "NoSchedule"}]}
    cluster = a_cluster(nodes=0, pods=0, bound=0, more=[node], settings={"grace_periods": True})
    services.nodes_cordon(cluster.pk, ["a"], cordoned=is_cordoned)
    return Node.objects.get()


def add_taint(client, node, key):
    row = {"taints-key": key, "taints-value": "", "taints-effect": "NoSchedule", "taints-was": ""}
    return run_action(client, Node, "add_taint", [node], _confirmed="1", **row)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("key", "state", "advice"),
    [(CORDON, {"is_cordoned": True}, "Uncordon it"), (PRESSURE, {"pressure": "True"}, "Change status.conditions")],
)
def test_a_taint_that_would_return_cannot_be_removed(admin_client, key, state, advice):
    node, events = create_node(**state), Event.objects.count()
    answer = run_action(admin_client, Node, "remove_taints", [node], _confirmed="1", taints=f"{key}:NoSchedule")
    assert advice in answer.context["form"].errors["taints"][0]
    assert advice in errors(save(admin_client, node, taints=[]))["taints"][0]
    assert Event.objects.count() == events


def test_a_taint_that_would_go_cannot_be_added(admin_client):
    node = create_node()
    assert "would remove" in add_taint(admin_client, node, PRESSURE).context["form"].errors["taints"][0]
    assert "would remove" in errors(save(admin_client, node, taints=[(PRESSURE, "", "NoSchedule")]))["taints"][0]


def test_the_cordons_taint_goes_with_the_cordon(admin_client):
    assert save(admin_client, create_node(is_cordoned=True), unschedulable=None, taints=[]).status_code == 302
    assert Node.objects.get().taints == ""


def test_adding_a_taint_that_is_there_says_so(admin_client):
    answer = add_taint(admin_client, create_node(is_cordoned=True), CORDON)
    assert "Tainted 0 nodes: no change needed." in admin_client.get(answer.url).text
