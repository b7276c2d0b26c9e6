"""What a dump shows about a preemption that has happened, or that cannot happen."""

import pytest

from tests.diagnosis.objects import (
    ago,
    assigned,
    budget,
    build,
    containers,
    event,
    labeled,
    merge,
    node,
    pod,
    unschedulable,
    workload,
)
from tests.diagnosis.waiting_cases import BOUND, FAILURE, PREEMPTION
from tests.scheduler.commands import run, written

SERVER_DEFAULTS = {
    "dnsPolicy": "ClusterFirst",
    "restartPolicy": "Always",
    "schedulerName": "default-scheduler",
    "securityContext": {},
    "terminationGracePeriodSeconds": 30,
}


@pytest.fixture
def explain(capsys, tmp_path):
    return lambda objects, *words: run(capsys, "explain", *words, *written(tmp_path, objects)).out


@pytest.mark.parametrize(
    ("status", "age", "sentence"),
    [
        (BOUND, 60, "It waited 31s for a node, and preempted default/low."),
        (BOUND, 40, "It waited 11s for a node."),
        ({"phase": "Running"}, 60, "It waited for a node, and preempted default/low."),
    ],
)
def test_a_binding_outdates_a_failure(explain, status, age, sentence):
    text = explain([node(), pod(age=age, status=status, nodeName="n1"), FAILURE, PREEMPTION], "web")
    assert text.splitlines()[:3] == ["default/web is on n1.", sentence, ""]


def test_a_simulated_binding_does_not_outdate_a_failure(capsys, tmp_path):
    assert "Insufficient cpu" in run(capsys, "simulate", *written(tmp_path, [node(), pod(), FAILURE])).out


@pytest.mark.parametrize(
    ("spec", "is_unset"),
    [(SERVER_DEFAULTS, True), ({}, False), (SERVER_DEFAULTS | {"preemptionPolicy": "PreemptLowerPriority"}, False)],
)
def test_only_a_whole_stored_pod_shows_that_its_priority_is_unset(explain, spec, is_unset):
    critical = pod(priorityClassName="system-node-critical", **spec)
    text = explain([node(), assigned("low", cpu="4"), critical, FAILURE], "web", "--fixes", "--verbose")
    assert ("The pod has priority 0" in text) == ("No fix was simulated" in text) == is_unset
    assert ("fits only by preemption" in text) == ("Would preempt" in text) != is_unset
    assert text.count("is retried") == 1


@pytest.mark.parametrize("events", [[], [event(pod(), "Scheduled", "Successfully assigned", severity="Normal")]])
def test_events_that_are_not_kept_are_still_in_the_input(capsys, tmp_path, events):
    text = run(capsys, "diagnose", *written(tmp_path, [node(), assigned(), *events])).out
    assert ("Not in the input: events" in text) == (not events)


@pytest.mark.parametrize(
    ("allowed", "options", "is_named"),
    [(0, {}, True), (1, {}, False), (0, {"age": 5}, False), (0, {"priority": 9}, False)],
)
def test_a_victim_is_told_of_its_priority_and_of_a_protected_pod(explain, allowed, options, is_named):
    protection = merge(budget(minAvailable=1), status={"disruptionsAllowed": allowed})
    pods = [assigned(priority=9), assigned("kept", nodeName="n2", **options)]
    text = explain([node(), node("n2"), *pods, protection, PREEMPTION], "low")
    assert f"is gone: at {ago(60)} it was preempted" in text
    assert "priority was below 9," in text
    assert ("one now protects default/kept" in text) == is_named


def test_no_priority_is_advised_against_a_system_pod(explain):
    assert "why the preemptor lacked room" in explain([node(), assigned(priority=2 * 10**9), PREEMPTION], "low")


def test_the_retry_stands_below_the_short_answer(explain):
    evidence = explain([node(), unschedulable(cpu="9")], "web").split("\n\n")[1]
    assert evidence.endswith("The pod is retried on a cluster event, or about 5 minutes after its last attempt.")


def build_victims(preempted, *others):
    """Of the three pods of `web`, this many gave way to pods of priority 5,000, and wait. Each node holds one pod."""
    spec = containers(resources={"requests": {"cpu": "3"}})
    owner = workload(replicas=3, pod_spec=spec, podManagementPolicy="Parallel")
    high = build("scheduling.k8s.io/v1", "PriorityClass", "high", namespace="") | {"value": 5000}
    render = workload("ReplicaSet", "render", preempted, pod_spec=spec | {"priorityClassName": "high"})
    objects = [owner, high, render, *others]
    for number in range(3):
        name, place = f"web-{number}", {"nodeName": f"n{number}", "cpu": "3"}
        objects.append(node(f"n{number}"))
        if number >= preempted:
            objects.append(assigned(name, owner, **place))
            continue
        preemptor = assigned(f"render-{number}", render, age=600, priority=5000, priorityClassName="high", **place)
        record = event(pod(name), "Preempted", f"Preempted by default/render-{number} on node n{number}", 600, "Normal")
        objects += [labeled(preemptor, {"app": "render"}), record, unschedulable(name, owner, age=600, cpu="3")]
    return objects


@pytest.mark.parametrize(
    ("preempted", "protection", "is_named"),
    [
        (2, budget(maxUnavailable=1), True),
        (2, budget(minAvailable=2), True),
        (1, budget(maxUnavailable=1), False),
        (2, merge(budget(minAvailable=2), metadata={"creationTimestamp": ago(60)}), False),
        (2, budget(minAvailable=2, selector={"matchLabels": {"app": "render"}}), False),
    ],
)
def test_a_budget_that_the_victims_break_is_named(answer, preempted, protection, is_named):
    sentence = (
        "PodDisruptionBudget keep did not hold (1 healthy, 2 needed): preemption honours a budget only if it can."
    )
    text = answer(build_victims(preempted, protection), "diagnose")
    assert (sentence in text) == ("did not hold" in text) == is_named


def test_a_budget_that_other_failures_break_is_not_blamed_on_preemption(answer):
    objects = build_victims(1, budget(maxUnavailable=1))
    objects[-1] = assigned("web-2", objects[0], ready=False, nodeName="n2", cpu="3")
    assert "did not hold" not in answer(objects, "diagnose")


@pytest.mark.sweep
@pytest.mark.parametrize("command", ["diagnose --fixes", "explain web-0 --fixes"])
def test_victims_are_offered_a_priority_above_their_preemptors(answer, command):
    text = answer(build_victims(2), command)
    assert "Or: Raise priority from 0 to 5,001 (new PriorityClass) in StatefulSet default/web." in text
    assert "Removes default/render-0 and default/render-1 with no running replacement." in text
    assert "despite a higher priority" not in text
    assert "Next:" not in text


def test_the_priority_is_offered_beside_a_smaller_request_and_each_says_whose_it_is(answer):
    objects = [*build_victims(3), build("scheduling.k8s.io/v1", "PriorityClass", "low", namespace="") | {"value": 0}]
    objects[0]["spec"]["template"]["spec"]["priorityClassName"] = "low"  # so that the order counts as deliberate
    for manifest in objects:
        if manifest["kind"] == "Pod" and manifest["metadata"]["name"].startswith("web"):
            manifest["spec"] |= objects[0]["spec"]["template"]["spec"]
        if manifest["kind"] == "Node":
            manifest["status"]["allocatable"]["cpu"] = "5"
    text = answer(objects, "diagnose --fixes")
    assert "Reduce CPU request to 2 in StatefulSet default/web." in text
    assert "Or: Raise priority from 0 to 5,001 (new PriorityClass) in StatefulSet default/web." in text
