"""A stored UnitedDeployment that OpenKruise cannot reconcile, as after `kubectl scale`, which bypasses its webhook."""

import json

import pytest

from scheduler.analysis.rules.workloads import list_rules
from scheduler.analysis.workloads.summaries import summarize_workloads
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.state.families import get_families
from tests.diagnosis import objects as real
from tests.diagnosis.subset_cases import COUNTS_ERROR, KEY, build_changed_dump, build_united


@pytest.mark.sweep
@pytest.mark.parametrize(("replicas", "than"), [(0, "greater"), (2, "greater"), (5, "less")])
def test_diagnose_and_explain_give_the_error_of_the_controller(diagnose, answer, replicas, than):
    manifests = build_changed_dump(replicas=replicas)
    (finding,) = diagnose(manifests)[1]["findings"]
    assert finding["code"] == "reconcile-error"
    for command in ("diagnose", "explain ud/ud"):
        text = answer(manifests, command)
        assert f"controller changes nothing: {COUNTS_ERROR.format(than, replicas)}" in text
        assert f"3 of {replicas} replicas" not in text or replicas > 3


def test_a_pending_pod_does_not_hide_the_error(diagnose):
    manifests = [one for one in build_changed_dump(replicas=0) if one["metadata"]["name"] != "b1"]
    pod = next(one for one in manifests if one["kind"] == "Pod" and one["spec"]["nodeName"] == "b1")
    del pod["spec"]["nodeName"], pod["status"]
    assert {finding["code"] for finding in diagnose(manifests)[1]["findings"]} == {"conflict", "reconcile-error"}


def test_a_lost_template_is_an_error_too(answer):
    assert "Its controller fails: spec.template: no workload template." in answer(build_changed_dump(template={}))


@pytest.mark.parametrize("changes", [{"observed": 2}, {"observed": 2, "selector": {}}])
def test_a_generation_that_the_controller_has_observed_has_no_error(diagnose, changes):
    assert not diagnose(build_changed_dump(**changes))[1]["findings"]


def test_a_change_that_no_controller_has_made_is_not_called_healthy(answer):
    manifests = build_changed_dump(
        replicas=2, topology=build_united(a={"replicas": 1}, b={"replicas": 1})["spec"]["topology"]
    )
    assert "kruise-controller-manager does not act" in answer(manifests)
    warning = real.event(manifests[0], "FailedUpdateSubset", "the webhook denied the request")
    assert "It reports FailedUpdateSubset: the webhook denied the request" in answer([*manifests, warning])


def test_the_summary_is_stuck_before_any_controller_has_run():
    assert summarize_workloads(load_simulation(build_changed_dump(replicas=0), None))[KEY].is_stuck
    assert not summarize_workloads(load_simulation(build_changed_dump(observed=2), None))[KEY].is_stuck


@pytest.mark.parametrize("without", [("UnitedDeployment",), ("UnitedDeployment", "Deployment", "ReplicaSet")])
def test_without_the_owner_no_subset_stands_for_the_others(without):
    state = load_simulation([one for one in build_changed_dump() if one["kind"] not in without], None)
    texts = [rule.text for family in get_families(state).by_owner.values() for rule in list_rules(state, family)]
    if len(without) == 1:
        assert "its pods differ in their rules" in texts
        assert "site" not in json.dumps(texts)
    else:  # each ReplicaSet is then a workload of its own
        assert sum("site" in text for text in texts) == 2


@pytest.mark.sweep
@pytest.mark.parametrize("replicas", [0, 1, 5])
def test_what_if_expects_the_replicas_that_the_subsets_keep(answer, replicas):
    manifests = build_changed_dump(replicas=replicas)
    assert answer(manifests, "what_if drain b1").startswith("fails: ")
    assert answer(manifests, "what_if drain a1").startswith("ok: ")
