"""What every node says to a waiting pod: what its attempt then finds, and without a trace in the state."""

import pytest

from dashboard.board.presenters.pod_fit import preview_pod_fit
from dashboard.board.schemas import PodFit
from dashboard.cycles.presenters.filters import abbreviate_reasons
from scheduler import services, store
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.codec.codec import encode_checkpoint
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.dashboard.shapes import faults
from tests.scheduler.builders import a_cluster, a_node, a_pod

pytestmark = pytest.mark.django_db

TAINTS = [{"key": "dedicated", "value": "ml", "effect": "NoSchedule"}]


def three_nodes():
    large, small, tainted = a_node("large", cpu="8"), a_node("small", cpu="1"), a_node("tainted", cpu="1")
    tainted["spec"] = {"taints": TAINTS}
    return a_cluster(nodes=0, pods=0, bound=0, more=[large, small, tainted, a_pod("big", cpu="4")])


def test_nodes_answer_with_their_first_reason_and_how_many_more_there_are():
    cluster = three_nodes()
    with store.reading(cluster.pk) as simulation:
        before = encode_checkpoint(simulation)
        found = preview_pod_fit(simulation, "default/big")
        assert encode_checkpoint(simulation) == before
    assert found is not None
    assert faults(found, PodFit) == []
    told = {
        node: (one["word"], more)
        for one in found["refused"]
        for node, more in zip(one["nodes"], one["more"], strict=True)
    }
    assert told == {"small": ("cpu", 0), "tainted": ("taint", 1)}
    assert (found["feasible"], found["node_count"], found["error"]) == (1, 3, "")


def test_the_cause_is_the_one_that_the_page_of_the_pod_tells(browser):
    cluster = a_cluster(nodes=2, pods=0, bound=0, more=[a_pod("big", cpu="8", memory="64Gi")])
    with store.reading(cluster.pk) as simulation:
        found = preview_pod_fit(simulation, "default/big")["because"]
    services.cycle_step(cluster.pk)
    page = browser.get(f"/c/{cluster.name}/pods/default/big/").context["one"]
    assert found
    assert page.headline.startswith(f"`default/big` is Pending. {found}")


def test_a_node_that_is_short_of_several_resources_says_how_many_reasons_there_are():
    cluster = a_cluster(nodes=0, pods=0, bound=0, more=[a_node("n"), a_pod("big", cpu="8", memory="64Gi")])
    with store.reading(cluster.pk) as simulation:
        [group] = preview_pod_fit(simulation, "default/big")["refused"]
    assert (group["word"], group["own"], group["more"]) == ("cpu", 2, [0])


@pytest.mark.parametrize(
    ("plugin", "reasons", "word"),
    [
        ("NodeResourcesFit", ("Insufficient nvidia.com/gpu",), "gpu"),
        ("NodeResourcesFit", ("Insufficient cpu", "Insufficient memory", "Too many pods"), "cpu, 2 others"),
        ("NodeResourcesFit", ("Too many pods", "Insufficient cpu"), "pod limit, cpu"),
        ("TaintToleration", ("node(s) had untolerated taint {a: b}",), "taint"),
        ("Quiet", ("loud",), "Quiet"),
    ],
)
def test_what_a_tile_says_of_a_refusal(plugin, reasons, word):
    assert abbreviate_reasons(plugin, reasons) == word


def list_rejected(rows):
    return {row["name"]: row["verdict"] for row in rows["nodes"] if row["verdict"]["state"] == "rejected"}


def test_the_answers_are_those_of_the_attempt_that_follows(browser):
    cluster = three_nodes()
    preview = fetch_frame(browser, cluster.name, pod="default/big")["preview"]
    services.cycle_step(cluster.pk)
    placed = fetch_frame(browser, cluster.name, pod="default/big")
    assert (placed["cycle"]["winner"], placed["preview"]) == ("large", None)
    assert list_rejected(preview).keys() == {"small", "tainted"}
    assert list_rejected(preview) == list_rejected(placed["cycle"]["node_rows"])
    assert fetch_frame(browser, cluster.name, pod="default/big", at=cluster.seq)["preview"] == preview


@pytest.mark.parametrize("with_diagnosis", [False, True])
def test_a_feature_that_is_not_simulated_is_an_error(with_diagnosis):
    pod = a_pod("model", resourceClaims=[{"name": "gpu", "resourceClaimName": "gpu"}])
    cluster = services.cluster_create("old", [a_node("n"), pod], settings=Settings(kube_version="1.33"))
    with store.reading(cluster.pk) as simulation:
        found = preview_pod_fit(simulation, "default/model", with_diagnosis=with_diagnosis)
    assert found["error"] == "Podium does not simulate ResourceClaims before Kubernetes 1.34"
