import pytest
from django.core.management import call_command

from dashboard.board.presenters.state import board_state
from dashboard.clusters.presenters.recent_actions import list_recent_actions
from scheduler import services, store
from scheduler.manifests.demo import autoscaled_manifests
from scheduler.manifests.demo.autoscaled import DRAINING
from scheduler.manifests.samples import BY_SLUG
from scheduler.models import Cluster

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]


def step_until(cluster, is_reached):
    for _ in range(60):
        services.event_step(cluster.pk, actor="mira")
        cluster.refresh_from_db()
        if is_reached(state := board_state(cluster)):
            return state
    raise AssertionError("not reached")


def test_the_sample_describes_the_demo():
    manifests = autoscaled_manifests()
    nodes, pods = ([one for one in manifests if one["kind"] == kind] for kind in ("Node", "Pod"))
    assert manifests == autoscaled_manifests()
    assert BY_SLUG["autoscaled"].facts == f"{len(nodes)} nodes · {len(pods)} pods"
    assert "postgres-1" in [pod["metadata"]["name"] for pod in pods if pod["spec"].get("nodeName") == DRAINING]


@pytest.mark.slow
def test_stepping_the_demo_shows_a_scale_up_and_a_pool_at_its_limit():
    call_command("demo", "--autoscaled")
    cluster = Cluster.objects.get(name="autoscaled", is_demo=True)
    assert board_state(cluster)["cluster"]["incoming"] == {"count": 0, "nodes": []}

    state = step_until(cluster, lambda state: state["cluster"]["incoming"]["count"])
    first, _ = state["cluster"]["incoming"]["nodes"]
    name = first["name"]
    assert (first["due_us"] - state["cluster"]["now_us"], first["has_joined"]) == (60_000_000, False)
    state = step_until(cluster, lambda state: state["cluster"]["node_count"] == 10)
    assert [node["has_joined"] for node in state["cluster"]["incoming"]["nodes"]] == [True, True]
    state = step_until(cluster, lambda state: state["map"]["pods_bound"] == 28)
    assert state["cluster"]["incoming"]["count"] == 0

    titles = [mark["title"] for mark in state["marks"]]
    added, launched, nominated, *joined = [title for title in titles if name in title and " scheduled to " not in title]
    assert added == f"NodeClaim {name} added"
    assert (
        launched == f"NodeClaim {name}: Launched the cheapest candidate: demo.small, on-demand, {first['machine'][-8:]}"
    )
    assert nominated.endswith(f"nominated: Pod should schedule on: nodeclaim/{name}")
    assert joined == [f"Node {name} added", f"Node {name} changed", f"Node {name} is ready for pods"]
    assert any(title.endswith("exceed limits for nodepool (NodePool=batch)") for title in titles)
    assert [action.text for action in list_recent_actions(50) if f"NodeClaim {name}" in action.text] == [added]
    with store.reading(cluster.pk) as simulation:
        assert {pod.namespace for pod in simulation.pods.values() if not pod.node_name} == {"batch"}
