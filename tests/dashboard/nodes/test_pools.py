"""The page of a node pool."""

import pytest

from scheduler import services
from scheduler.engine.commands import UpdateObject
from scheduler.engine.objects.pool_labels import GKE_POOL
from scheduler.engine.settings import NodeGroupSize, Settings
from scheduler.services.loading.imports import autoscaled_create
from tests.autoscaler_inputs import a_pool
from tests.what_if.manifests import node, pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


@pytest.mark.slow
def test_a_node_pool_at_its_limit_explains_a_waiting_pod(browser):
    autoscaled_create()
    context = browser.get("/c/autoscaled/pools/batch/").context
    assert context["heading"] == "NodePool `batch` is **at its cpu limit**. 2 pods wait for more nodes than it may add."
    assert [(step.left, step.removed) for step in context["funnel"]] == [(3, 0), (0, 3)]
    assert [(row.key[2], row.code) for row in context["alternatives"]] == [("general", "requirement")]
    assert [row.free[0] for row in context["node_rows"]] == [("cpu", "1.76", False)] * 2
    assert [finding.cause.subject for finding in context["findings"]] == [("NodePool", "", "batch")]
    assert "should add" in browser.get("/c/autoscaled/pools/general/").context["heading"]
    drain = browser.get("/c/autoscaled/workloads/Deployment/batch/render/eviction/").context["check"]
    assert (drain.tone, "needs a new node" in drain.text) == ("warn", True)
    for address in ("nodes/", "nodes/batch-a-01/"):
        assert 'href="/c/autoscaled/pools/batch/"' in browser.get(f"/c/autoscaled/{address}").text


def test_a_group_shows_its_size_against_its_limits(browser):
    nodes = [node(name, name[0], labels={GKE_POOL: "web"}) for name in ("a1", "a2", "b1")]
    settings = Settings().change_autoscaling(node_groups=(NodeGroupSize("web", 1, 2),))
    services.cluster_create("c", nodes, settings=settings)
    assert browser.get("/c/c/pools/web/a/").context["heading"] == "Node group `web/a` is **at its maximum size**."
    assert browser.get("/c/c/pools/web/b/").context["heading"] == "Node group `web/b` has **1 of 2** possible nodes."
    assert [pool.key[2] for pool in browser.get("/c/c/pools/web/").context["related"]] == ["web/a", "web/b"]


@pytest.mark.parametrize("label", [GKE_POOL, "karpenter.sh/nodepool"])
def test_the_links_to_pools_follow_a_changed_node(browser, label):
    cluster = services.cluster_create("c", [node("n1", labels={label: "old"})])
    assert "/pools/old/" in browser.get("/c/c/nodes/").text
    services.execute(cluster.pk, UpdateObject("Node", node("n1", labels={label: "new"})))
    page = browser.get("/c/c/nodes/").text
    assert "/pools/new/" in page
    assert "/pools/old/" not in page


def test_a_plain_pool_may_have_the_name_of_a_node_pool(browser):
    nodes = [node(f"n{number}", labels={"pool": "general"}) for number in range(13)]
    services.cluster_create("c", [*nodes, a_pool(), pod("big", cpu="9", nodeSelector={"pool": "general"})])
    assert browser.get("/c/c/pools/general/").context["pool"].key[0] == "NodePool"
    response = browser.get("/c/c/pools/general/?kind=Pool")
    assert response.context["heading"] == "Pool `general` has **13 nodes**. 1 pod waits for one of its nodes."
    assert 'class="wall"' in response.text
    assert browser.get("/c/c/pools/none/").status_code == 404


def test_a_pool_that_only_its_nodes_show_has_unknown_limits(browser):
    services.cluster_create("c", [node("n1", labels={"karpenter.sh/nodepool": "lost"})])
    assert "limits and requirements are unknown" in browser.get("/c/c/pools/lost/").text
