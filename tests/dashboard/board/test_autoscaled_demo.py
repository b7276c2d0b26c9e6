import pytest
from django.core.management import call_command

from dashboard.clusters.presenters.recent_actions import list_recent_actions
from scheduler import services, store
from scheduler.manifests.demo import autoscaled_manifests
from scheduler.manifests.demo.autoscaled import DRAINING
from scheduler.manifests.samples import BY_SLUG
from scheduler.models import Cluster
from tests.dashboard.board.frames.fetching import fetch_frame

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def step_until(browser, cluster, is_reached):
    for _ in range(60):
        services.event_step(cluster.pk, actor="mira")
        if is_reached(frame := fetch_frame(browser, cluster.name)):
            return frame
    raise AssertionError("not reached")


def test_the_sample_describes_the_demo():
    manifests = autoscaled_manifests()
    nodes, pods = ([one for one in manifests if one["kind"] == kind] for kind in ("Node", "Pod"))
    assert manifests == autoscaled_manifests()
    assert BY_SLUG["autoscaled"].facts == f"{len(nodes)} nodes · {len(pods)} pods"
    assert "postgres-1" in [pod["metadata"]["name"] for pod in pods if pod["spec"].get("nodeName") == DRAINING]


@pytest.mark.slow
def test_stepping_the_demo_shows_a_scale_up_and_a_pool_at_its_limit(browser):
    call_command("demo", "--autoscaled")
    cluster = Cluster.objects.get(name="autoscaled", is_demo=True)
    assert fetch_frame(browser, cluster.name)["cluster"]["incoming"] == {"count": 0, "nodes": []}

    frame = step_until(browser, cluster, lambda frame: frame["cluster"]["incoming"]["count"])
    first, _ = frame["cluster"]["incoming"]["nodes"]
    name = first["name"]
    assert (first["due_us"] - frame["cluster"]["now_us"], first["has_joined"]) == (60_000_000, False)
    frame = step_until(browser, cluster, lambda frame: frame["cluster"]["node_count"] == 10)
    assert [node["has_joined"] for node in frame["cluster"]["incoming"]["nodes"]] == [True, True]
    frame = step_until(browser, cluster, lambda frame: sum(frame["pod_counts"]) == 28)
    assert frame["cluster"]["incoming"]["count"] == 0

    added = f"NodeClaim {name} added"
    assert [action.text for action in list_recent_actions(50) if f"NodeClaim {name}" in action.text] == [added]
    with store.reading(cluster.pk) as simulation:
        assert {pod.namespace for pod in simulation.pods.values() if not pod.node_name} == {"batch"}
        waiting = next(pod for pod in simulation.pods.values() if not pod.node_name)
    assert "exceed limits for nodepool" in browser.get(f"/c/autoscaled/pods/{waiting.key}/").text
