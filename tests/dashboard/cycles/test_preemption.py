"""What a page is told of a preemption."""

from typing import Any

import pytest
from django.test import Client

from dashboard.cycles.presenters.loading import load_cycle_view, load_latest_cycle
from dashboard.cycles.presenters.preemption import LISTED_CANDIDATES, LISTED_VICTIMS, build_preemption_view
from dashboard.cycles.schemas import CycleView, PreemptionView
from scheduler import services
from scheduler.engine.cycle.phases import PHASES
from scheduler.engine.settings import Settings, set_version
from scheduler.selectors.attempts import Attempt
from scheduler.selectors.cycles import cycle_record
from scheduler.services import cluster_create
from tests.dashboard.shapes import faults
from tests.engine.builders import a_cycle
from tests.scheduler.builders import START_US, a_node, a_pod

BUDGET = {
    "apiVersion": "policy/v1",
    "kind": "PodDisruptionBudget",
    "metadata": {"name": "kept", "namespace": "default"},
    "spec": {"selector": {"matchLabels": {"app": "kept"}}},
    "status": {"disruptionsAllowed": 0},
}


def low(name: str, node: str, cpu: str = "4", **more: Any) -> dict[str, Any]:
    pod = a_pod(name, cpu=cpu, nodeName=node, **more)
    pod["status"] = {"startTime": "2025-12-31T23:00:00Z"}
    return pod


def high(**spec: Any) -> dict[str, Any]:
    return a_pod("high", cpu="4", priority=100, **spec)


def told(*others: dict[str, Any], pod: dict[str, Any] | None = None) -> PreemptionView:
    cycle = a_cycle(pod or high(), *others)
    cycle.run()
    view = build_preemption_view(Attempt(cycle, record=None, reached=len(PHASES) - 1))  # type: ignore[arg-type]
    assert view is not None
    assert faults(view, PreemptionView) == []
    return view


def test_the_only_candidate_is_said_to_violate_a_budget():
    reason = told(a_node("a"), low("kept-1", "a"), BUDGET)["reason"]
    assert reason == "The eviction violates a PodDisruptionBudget. Preemption helps on no other node."


def test_candidates_come_with_victims_and_the_rule_that_decided():
    budget = [a_node("a"), a_node("b"), a_node("c"), low("kept-1", "a"), low("x-1", "b", priority=7), low("y-1", "c")]
    view = told(*budget, BUDGET)
    assert [(one["node"], one["out_by"], one["measures"][:2]) for one in view["candidates"]] == [
        ("c", -1, [0, 0]),
        ("b", 1, [0, 7]),
        ("a", 0, [1, 0]),
    ]
    assert (view["nominated"], view["rules"][view["deciding"]]) == ("c", "lowest priority of the first victim")
    assert view["candidates"][2]["victims"] == [
        {"pod": "default/kept-1", "priority": 0, "started_us": START_US - 3_600_000_000, "breaks_budget": True}
    ]


@pytest.mark.parametrize(
    ("victims", "reason"),
    [
        (
            [low("x", "a"), low("kept-1", "b")],
            "That node beat `b` with fewer PodDisruptionBudget violations (0 against 1)",
        ),
        (
            [low("x", "a", priority=9), low("y", "b"), low("z", "c", priority=5)],
            "That node beat `c` with a victim of lower priority (0 against 5)",
        ),
        (
            [low("x", "a"), low("y", "b", "2"), low("z", "b", "2", priority=-5)],
            "That node beat `b` with a lower sum of priorities, from fewer victims (1 against 2)",
        ),
        (
            [low("w", "a", "2"), low("x", "a", "2"), low("y", "b", "2"), low("z", "b", "2", priority=-5)],
            "That node beat `a` with a lower sum of victims' priorities (-5 against 0)",
        ),
        (
            [low("x", "a"), {**low("y", "b"), "status": {}}],
            "That node beat `a` with a victim that has run for less time",
        ),
        ([low("x", "a"), low("y", "b")], "Chosen by name: it ties with `b` on every rule"),
    ],
)
def test_the_reason_is_the_rule_that_eliminated_the_closest_candidate(victims, reason):
    nodes = map(a_node, sorted({victim["spec"]["nodeName"] for victim in victims}))
    assert told(*nodes, *victims, BUDGET)["reason"] == f"{reason}."


def test_a_pod_that_has_not_started_has_no_start():
    view = told(a_node("a"), {**low("x", "a"), "status": {}})
    assert view["candidates"][0]["victims"][0]["started_us"] is None
    assert view["candidates"][0]["measures"][-1] is None


def test_a_tie_is_not_decided_by_a_rule():
    view = told(a_node("a"), a_node("b"), low("x", "a"), low("y", "b"))
    assert (view["deciding"], view["tied"], view["nominated"]) == (-1, 2, "a")


def test_nodes_where_it_does_not_help_are_told_by_reason():
    nodes = [a_node("a"), a_node("b"), a_node("c", cpu="2")]
    kept = [low("x", "a", cpu="2"), low("y", "a", cpu="2", priority=100), low("z", "b", priority=100)]
    view = told(*nodes, *kept)
    assert (view["potential"], view["candidate_count"], view["nominated"]) == (2, 0, "")
    assert [(one["reason"], one["nodes"]) for one in view["rejected"]] == [
        ("No preemption victims found for incoming pod", ["b"]),
        ("Insufficient cpu", ["a"]),
    ]


def test_who_may_not_preempt_is_told_why():
    view = told(a_node("a"), low("x", "a"), pod=high(preemptionPolicy="Never"))
    assert view["ineligible"] == "not eligible due to preemptionPolicy=Never."
    assert view["candidates"] == []


def test_long_lists_are_cut_and_counted():
    nodes = [a_node(f"n{place:02}") for place in range(LISTED_CANDIDATES + 3)]
    pods = [low(f"p{place}-{one}", f"n{place:02}", cpu="100m") for place in range(len(nodes)) for one in range(40)]
    view = told(*nodes, *pods)
    assert (len(view["candidates"]), view["candidate_count"]) == (LISTED_CANDIDATES, len(nodes))
    assert (len(view["candidates"][0]["victims"]), view["candidates"][0]["victim_count"]) == (LISTED_VICTIMS, 40)


def test_there_is_nothing_to_tell_of_a_pod_that_fits():
    cycle = a_cycle(high(), a_node("a"))
    cycle.run()
    assert build_preemption_view(Attempt(cycle, record=None, reached=len(PHASES) - 1)) is None  # type: ignore[arg-type]


@pytest.mark.django_db
def test_the_cycle_of_a_real_cluster_tells_it_and_its_page_shows_it():
    cluster = cluster_create("crowded", [a_node("a"), low("x", "a"), high()], start_us=START_US)
    services.cycle_step(cluster.pk)
    cluster.refresh_from_db()
    record = cycle_record(cluster.pk, 1, cluster.seq)
    assert record is not None
    view = load_cycle_view(cluster, record).view
    assert faults(view, CycleView) == []
    assert view["preemption"]["nominated"] == "a"
    assert view["sentence"] == "`default/high` evicts `default/x` from `a`. Preemption helps on no other node."
    assert "1 victim on a" in [phase["note"] for phase in view["phases"]]
    page = Client(SERVER_NAME="localhost").get("/c/crowded/cycles/1/").content.decode()
    assert "It preempts `default/x` on `a`." in page


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize(("version", "choice"), [("1.34", "its nominated node"), ("1.16", "the only feasible node")])
def test_a_bound_preemptor_keeps_its_victims_and_a_namesake_does_not(version, choice):
    settings = set_version(Settings(grace_periods=False), version)
    cluster = cluster_create("crowded", [a_node("a"), low("x", "a"), high()], start_us=START_US, settings=settings)

    def attempt_twice() -> CycleView:
        services.cycle_step(cluster.pk)
        services.clock_advance(cluster.pk)
        services.cycle_step(cluster.pk)
        cluster.refresh_from_db()
        return load_latest_cycle(cluster, cluster.seq).view

    view = attempt_twice()
    assert view["sentence"].startswith(f"`default/high` was scheduled to `a`, {choice}")
    assert view["evictions"] == [{"cycle": 1, "node": "a", "victims": ["default/x"]}]
    page = Client(SERVER_NAME="localhost").get("/c/crowded/pods/default/high/").content.decode()
    assert 'preempted default/x on a in <a href="/c/crowded/cycles/1/">' in page
    services.objects_delete(cluster.pk, [("Pod", "default", "high")])
    services.objects_apply(cluster.pk, [a_pod("high", cpu="99")])
    view = attempt_twice()
    assert (view["attempt"], view.get("evictions")) == (2, None)
