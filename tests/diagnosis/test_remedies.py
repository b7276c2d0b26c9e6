"""Remedies for blocked drains and refused pods are simulated, in `diagnose --fixes` and in `what-if drain`."""

import json

import pytest

from tests.diagnosis.objects import assigned, budget, build, event, node, workload
from tests.engine.builders import a_node, a_pod
from tests.scheduler.commands import run, written

SET = workload("ReplicaSet")
POD = assigned("web-0", SET)


@pytest.fixture
def ask(capsys, tmp_path):
    return lambda objects, *words: json.loads(run(capsys, *words, *written(tmp_path, objects), "-o", "json").out)


def list_patches(fixes):
    return [(json.loads(fix["commands"][0].split("'")[1])["spec"], fix["works"]) for fix in fixes]


def test_blocked_drain_gets_the_same_fixes_from_both_commands(ask):
    objects = [node(unschedulable=True), node("n2"), SET, POD, budget(minAvailable=1)]
    expected = [({"minAvailable": 0, "maxUnavailable": None}, True), ({"replicas": 2}, True)]
    assert list_patches(ask(objects, "what_if", "drain", "--node", "n1")["fixes"]) == expected
    assert list_patches(ask(objects, "diagnose", "--fixes")["findings"][0]["remedies"]) == expected


def test_fix_that_leaves_the_pod_without_a_node_does_not_work(ask):
    result = ask([node(), SET, POD, budget(maxUnavailable=0)], "what_if", "drain", "--node", "n1")
    assert list_patches(result["fixes"]) == [({"maxUnavailable": 1, "minAvailable": None}, False)]


def test_drain_without_room_suggests_a_surge(ask):
    (fix,) = ask([node(), SET, POD], "what_if", "drain", "--node", "n1")["fixes"]
    assert fix["works"]
    assert "--surge 1" in fix["title"]


@pytest.mark.parametrize(("cpu", "works"), [("4", True), ("200m", False)])
def test_quota_is_raised_for_every_missing_pod_and_limit(ask, cpu, works):
    big = workload("ReplicaSet", replicas=4)
    hard, used = {"requests.cpu": "100m", "pods": "2"}, {"requests.cpu": "100m", "pods": "1"}
    quota = build("v1", "ResourceQuota", "team", spec={"hard": hard}, status={"hard": hard, "used": used})
    amounts = ", ".join(f"{part}: requests.cpu=100m" for part in ("requested", "used", "limited"))
    objects = [node(cpu=cpu), big, POD, quota, event(big, "FailedCreate", f"exceeded quota: team, {amounts}")]
    (finding,) = ask(objects, "diagnose", "--fixes")["findings"]
    assert list_patches(finding["remedies"]) == [({"hard": {"pods": "4", "requests.cpu": "400m"}}, works)]


def test_quota_fix_that_preempts_another_workload_is_not_said_to_work(ask):
    urgent = workload("ReplicaSet", name="urgent", pod_spec={"priorityClassName": "system-cluster-critical"})
    hard = {"pods": "1"}
    quota = build("v1", "ResourceQuota", "team", spec={"hard": hard}, status={"hard": hard, "used": hard})
    refusal = event(urgent, "FailedCreate", "exceeded quota: team, requested: pods=1, used: pods=1, limited: pods=1")
    (finding,) = ask([node(cpu="100m"), SET, POD, urgent, quota, refusal], "diagnose", "--fixes")["findings"]
    (remedy,) = finding["remedies"]
    assert (remedy["works"], remedy["risk"]) == (None, "high")
    assert remedy["result"] == "1 of 1 replica would be scheduled, but ReplicaSet default/web would be down."


def test_deleting_a_second_budget_is_simulated(answer):
    labels = {"app": "web"}
    nodes = [{"apiVersion": "v1", **a_node(name)} for name in "ab"]
    pod = {"apiVersion": "v1", **a_pod(nodeName="a")}
    pod["metadata"]["labels"] = labels
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}
    spec = {"minAvailable": 0, "selector": {"matchLabels": labels}}
    budgets = [budget | {"metadata": {"name": name}, "spec": spec} for name in ("one", "two")]
    result = json.loads(answer([*nodes, pod, *budgets], "what_if drain a --force -o json"))
    assert [fix["works"] is not None for fix in result["fixes"] if "one budget" in fix["title"]] == [True]
