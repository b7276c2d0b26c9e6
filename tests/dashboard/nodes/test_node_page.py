"""A node's page: its sentence, its row, its pods and its last cycles."""

import pytest

from dashboard.nodes.presenters.recent_cycles import NodeResult, RecentCycles
from scheduler import services
from scheduler.models import Cluster
from tests.what_if.manifests import node, pod

pytestmark = [pytest.mark.django_db, pytest.mark.sqlite_only]
PAGE = "/c/c/nodes/a/"


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("cpu", "slots", "is_cordoned", "ending"),
    [
        ("2500m", "110", False, "with 1.5 cpu and 16Gi memory free"),
        ("4", "110", False, "with no cpu and 16Gi memory free"),
        ("1", "1", False, "and allows no more"),
        ("1", "110", True, "and is cordoned"),
        ("5", "110", True, "and is cordoned and overcommitted by 1 cpu"),
    ],
)
def test_the_sentence_calls_room_free_only_if_a_pod_can_use_it(browser, cpu, slots, is_cordoned, ending):
    manifest = node("a", unschedulable=is_cordoned)
    manifest["status"]["allocatable"]["pods"] = slots
    services.cluster_create("c", [manifest, pod("web", "a", cpu)])
    assert browser.get(PAGE).context["sentence"] == f"`a` has 1 pod, {ending}."


def test_each_pod_has_its_part_of_the_bar_and_a_requested_resource_adds_a_column(browser):
    manifest, trainer = node("a"), pod("train", "a", "2")
    manifest["status"]["allocatable"] |= {"nvidia.com/gpu": "4", "ephemeral-storage": "10Gi"}
    trainer["spec"]["containers"][0]["resources"]["limits"] = {"nvidia.com/gpu": "3"}
    done = pod("done", "a", "3") | {"status": {"phase": "Succeeded"}}
    services.cluster_create("c", [manifest, pod("web", "a") | {"status": {"phase": "Running"}}, trainer, done])
    page = browser.get(PAGE)
    drawn, (finished, *pieces) = page.context["drawn"], [row["piece"] for row in page.context["pods"]]
    assert [(usage.short, usage.percent) for usage in drawn.columns] == [
        ("cpu", "75%"),
        ("memory", "0%"),
        ("gpu", "75%"),
    ]
    assert finished is None
    assert [(one.x, one.width, one.requests[2]) for one in pieces] == [(0, 50, ("gpu", "3")), (50, 25, ("gpu", "0"))]
    assert "10Gi ephemeral-storage free" in page.text
    assert "<span>Completed</span>" in page.text
    assert "<span>Running</span>" not in page.text


def test_the_last_cycles_name_pods_by_their_owner_and_count_reasons(browser):
    pods = [pod(f"web-{number}", owner=("apps/v1", "StatefulSet", "web")) for number in range(2)]
    services.cluster_create("c", [node("a"), *pods, pod("mailer"), pod("big", cpu="9")])
    for _ in range(4):
        services.cycle_step(Cluster.objects.get(name="c").pk)
    chosen, rejected = browser.get(f"{PAGE}lately/").context["lately"].legend
    assert (chosen[0].outcome, chosen[1], set(chosen[2].split(" and "))) == ("Chosen", 3, {"mailer", "2 web pods"})
    assert (rejected[0].outcome, *rejected[1:]) == ("Rejected", 1, "insufficient cpu (1)")


def test_only_a_lower_total_is_called_outscored():
    met = [
        NodeResult(1, "a/low", "scored", 5, 9, is_tied=True),
        NodeResult(2, "a/tied", "scored", 9, 9, is_tied=True),
        NodeResult(3, "a/best", "scored", 9, 9),
    ]
    legend = [(one.outcome, text) for one, _, text in RecentCycles(met, []).legend]
    assert legend == [("Tied", "tied"), ("Outscored", "low"), ("Not bound", "best")]
