"""The admin's form for a new node starts from one that can run pods."""

import json

import pytest

from scheduler import services
from scheduler.models import Node
from tests.scheduler.admin.admin_page import edited, opened, page
from tests.what_if.manifests import HOSTNAME, node

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]
TAINT = {"key": "gpu", "effect": "NoSchedule"}
NODES = [
    node("gpu", cpu="32", labels={"pool": "gpu"}, taints=[TAINT], unschedulable=True),
    node("small", cpu="2", labels={"pool": "small"}),
    *(node(name, cpu="8", labels={"pool": "web"}) for name in ("web-1", "web-2")),
]


def add_node(client, nodes, query="", **changed):
    services.cluster_create("c", nodes)
    url = page(Node, "add") + query
    return client.post(url, edited(opened(client, url), Node, **changed), follow=True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("nodes", "query", "cpu", "pool", "taints"),
    [([], "", 4, None, ""), (NODES, "", 8, "web", ""), (NODES, "?like=gpu", 32, "gpu", "gpu:NoSchedule")],
)
def test_a_name_is_enough_for_a_usable_node(admin_client, nodes, query, cpu, pool, taints):
    assert "can run on this node" not in add_node(admin_client, nodes, query, name="new").text
    new = Node.objects.get(name="new")
    assert (new.milli_cpu, new.max_pods, new.taints, new.unschedulable) == (1000 * cpu, 110, taints, False)
    assert (new.manifest["metadata"]["labels"][HOSTNAME], new.manifest["metadata"]["labels"].get("pool")) == (
        "new",
        pool,
    )
    assert new.manifest["status"]["capacity"] == new.manifest["status"]["allocatable"]


@pytest.mark.slow
def test_a_node_on_which_nothing_can_run_gets_a_warning(admin_client):
    response = add_node(admin_client, NODES, name="new", allocatable=[("cpu", "32")])
    assert "No pod can run on this node: it has no allocatable pods or memory." in response.text


def test_pasted_yaml_replaces_the_draft(admin_client):
    add_node(admin_client, NODES, name="new", manifest=json.dumps(node("new", cpu="3")))
    new = Node.objects.get(name="new")
    assert (new.milli_cpu, new.manifest["metadata"]["labels"]) == (3000, {HOSTNAME: "new"})
