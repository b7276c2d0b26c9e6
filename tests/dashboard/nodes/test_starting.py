"""A node that a simulated autoscaler is adding is "starting" on every page, although it has a cordon."""

import pytest
from django.utils.html import strip_tags

from scheduler import services
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.nodes import STARTING
from scheduler.engine.state.nodes import with_cordon
from tests.dashboard.board.frames.fetching import fetch_late_frame
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only, pytest.mark.usefixtures("plain_static")]


@pytest.fixture
def cluster():
    node = merge_patch(with_cordon(a_node("new"), True), {"metadata": {"annotations": {STARTING: "true"}}})
    cluster = a_cluster(nodes=0, pods=0, bound=0, name="demo", more=[node, a_pod("web")])
    services.cycle_step(cluster.pk)
    return cluster


@pytest.mark.slow
def test_no_page_calls_it_cordoned(admin_client, cluster):
    for page in "nodes/", "nodes/new/", "nodes/new/lately/", "pods/default/web/", "problems/", "cycles/1/":
        response = admin_client.get(f"/c/demo/{page}", follow=True)
        text = strip_tags(response.content.decode()).replace("starting or cordoned", "")
        assert (response.status_code, "starting" in text, "cordoned" in text) == (200, True, False), page


def test_the_board_does_not_call_it_cordoned(admin_client, cluster):
    frame = fetch_late_frame(admin_client, "demo")
    assert "starting" in str(frame)
    assert [key for key, part in frame.items() if "cordoned" in str(part)] == []


def test_a_cordoned_node_counts_the_pods_that_a_drain_leaves(admin_client):
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "agent", "controller": True}
    daemon = merge_patch(a_pod("agent", nodeName="old"), {"metadata": {"ownerReferences": [owner]}})
    more = [with_cordon(a_node("old"), True), a_pod("web", nodeName="old"), daemon, a_pod("late")]
    a_cluster(nodes=0, pods=0, bound=0, name="demo", more=more)
    assert "still runs 1 pod, besides 1 DaemonSet or static pod." in admin_client.get("/c/demo/problems/").text


def test_a_stored_decision_does_not_tell_a_start_from_a_cordon(admin_client, cluster):
    assert "starting or cordoned" in admin_client.get("/c/demo/cycles/").text
