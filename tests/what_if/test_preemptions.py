"""An answer says who preempts a workload's pods, and whether that breaks their budget."""

import pytest

from scheduler.engine.commands import CreateObject
from tests.what_if.asking import ask, find, forecast
from tests.what_if.manifests import budget, deployment, node, priority_class, running, workload

HIGH = {"priorityClassName": "high"}
BROKEN = "PodDisruptionBudget ledger does not hold (1 healthy, 2 needed): preemption honours a budget only if it can."


def build_cluster(*others, kind="Deployment"):
    fields = {"podManagementPolicy": "Parallel"} if kind == "StatefulSet" else {}
    ledger = running(workload(kind, "ledger", 3, "2500m", fields), "a", "b", "c")
    return [node("a"), node("b"), node("c"), priority_class("high", 5000), *ledger, *others]


@pytest.mark.sweep
@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
@pytest.mark.parametrize(("allowed", "is_broken"), [(1, True), (2, False), (None, False)])
def test_a_failing_release_names_the_preemptor_and_a_budget_that_it_breaks(kind, allowed, is_broken):
    objects = build_cluster(*[budget("ledger", maxUnavailable=allowed)] * bool(allowed), kind=kind)
    result = ask(objects, "apply", [deployment("render", 2, "3", **HIGH)])
    reason = "preemption by default/render" + ", against a PodDisruptionBudget" * is_broken
    assert result.summary == f"The release leaves default/ledger degraded: {reason}."
    row = find(result, "ledger")
    assert "It loses 2 pods to preemption by Deployment default/render." in row.explanation
    assert (BROKEN in row.explanation) == row.breaks_budget == is_broken


@pytest.mark.parametrize(("needed", "is_broken"), [(3, True), (2, False)])
def test_a_release_that_fits_says_that_it_breaks_a_budget_for_a_while(needed, is_broken):
    objects = build_cluster(node("small", cpu="2600m"), budget("ledger", minAvailable=needed))
    result = ask(objects, "apply", [deployment("render", 1, "3", **HIGH)])
    assert result.verdict == "ok"
    assert ("Preemption breaks the disruption budget of default/ledger for a while." in result.summary) == is_broken


def test_a_release_that_loosens_the_budget_does_not_break_it():
    release = [budget("ledger", maxUnavailable=2), deployment("render", 2, "3", **HIGH)]
    assert "Budget" not in ask(build_cluster(budget("ledger", maxUnavailable=1)), "apply", release).summary


@pytest.mark.parametrize("question", ["drain", "outage"])
def test_the_loss_of_a_node_names_the_displaced_workload_that_preempts(question):
    render = running(deployment("render", 1, "3", **HIGH), "d")
    result = ask(build_cluster(node("d"), *render, budget("ledger", minAvailable=3)), question, nodes=("d",))
    assert "default/ledger degraded: preemption by default/render, against a PodDisruptionBudget." in result.summary


def test_a_workload_that_preempts_its_own_old_pods_is_not_its_own_victim():
    result = ask(build_cluster(), "apply", [deployment("ledger", 4, "2500m", **HIGH)])
    assert result.preempted
    assert "preemption" not in result.summary + find(result, "ledger").explanation


def test_the_forecast_of_an_edit_names_the_budget():
    objects = build_cluster(budget("ledger", maxUnavailable=1))
    row = find(forecast(objects, CreateObject("Deployment", deployment("render", 2, "3", **HIGH))), "ledger")
    assert row.reason == "Insufficient cpu"
    assert row.explanation.endswith(BROKEN)
