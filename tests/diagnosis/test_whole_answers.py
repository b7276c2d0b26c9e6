"""A cause and its advice take in the whole workload, and what waits for it or gives way to it."""

import pytest

from scheduler.engine.simulation.batch import load_simulation
from scheduler.selectors.end_causes import describe_waiting
from tests.diagnosis.objects import assigned, condition, containers, event, merge, node, unschedulable, workload
from tests.scheduler.commands import run, written


@pytest.fixture
def answer(capsys, tmp_path):
    return lambda objects, words: run(capsys, *words.split(), *written(tmp_path, objects)).out


def build_rollout(cpu):
    """Three old pods of 1 cpu on a node of 4, and a new one that does not fit. All were given a memory request."""
    old_spec, new_spec = (containers(resources={"requests": {"cpu": amount}}) for amount in ("1", cpu))
    owner = workload("Deployment", replicas=3, pod_spec=new_spec)
    old = merge(workload("ReplicaSet", "web", 3, owner, pod_spec=old_spec), metadata={"name": "old", "uid": "old"})
    new = merge(workload("ReplicaSet", "web", 1, owner, pod_spec=new_spec), metadata={"name": "new", "uid": "new"})
    pods = [assigned(f"old-{number}", old, cpu="1") for number in range(3)]
    return [node(), owner, old, new, *pods, unschedulable("new-0", new, cpu=cpu)]


@pytest.mark.sweep
@pytest.mark.parametrize(("cpu", "has_room"), [("1300m", True), ("2", False)])
def test_a_rollouts_strategy_is_blamed_only_if_all_new_pods_fit(answer, cpu, has_room):
    text = answer(build_rollout(cpu), "diagnose --fixes")
    assert ("Only 2 of 3 new pods fit" in text) != has_room
    assert ("blocks itself" in text) == ("Set maxUnavailable to 1." in text) == has_room
    assert "Next:" not in text


@pytest.mark.parametrize(
    ("cpu", "cause"), [("1300m", "The old pods keep"), ("2", "Only 2 of 3 new pods fit"), ("5", "It needs 5 cpu")]
)
def test_the_end_of_a_run_says_that_a_rollout_is_stuck(cpu, cause):
    state = load_simulation(build_rollout(cpu), None)
    text = describe_waiting(state, [state.pods["default/new-0"]])
    assert "The rollout is stuck." in text
    assert cause in text


@pytest.mark.parametrize("command", ["diagnose --all --fixes --verbose", "explain web-7"])
@pytest.mark.parametrize("image", ["pause", "app"])
def test_a_placeholder_is_not_protected_from_preemption(answer, command, image):
    spec = containers(image=image, resources={"requests": {"cpu": "3"}}) | {"priority": -1}
    owner = workload(pod_spec=spec)
    preemption = event(assigned("web-7", owner), "Preempted", "Preempted by default/job on node n1", 600, "Normal")
    replacement = merge(unschedulable("web-0", owner, age=600), spec=spec)
    text = answer([node(), owner, assigned("job", cpu="3"), replacement, preemption], command)
    assert ("A placeholder gave way, as intended" in text) == (image == "pause")
    assert ("preemptionPolicy" in text or "Raise priority" in text) == (image == "app")


def test_a_node_that_waits_for_a_pod_is_in_that_pods_finding(answer):
    unready = node("n1", condition("Ready", "False", "KubeletNotReady", "cni plugin not initialized"))
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}
    spec = containers(resources={"requests": {"cpu": "9"}}) | {"tolerations": [{"operator": "Exists"}]}
    owner = workload("DaemonSet", "aws-node", pod_spec=spec)
    text = answer([unready, owner, merge(unschedulable("aws-node-a", owner, affinity=affinity), spec=spec)], "diagnose")
    assert text.startswith("1 problem")
    assert "1  DaemonSet default/aws-node 0/1: 1 Pending" in text
    assert "Node n1 is NotReady" in text


@pytest.mark.parametrize(("capacity", "is_reserved"), [("7Gi", True), ("6Gi", False)])
def test_a_request_above_allocatable_is_compared_with_capacity_and_cut_in_a_unit(answer, capacity, is_reserved):
    allocatable = {"cpu": "4", "memory": "5675Mi", "pods": "110"}
    small = merge(node(), status={"allocatable": allocatable, "capacity": allocatable | {"memory": capacity}})
    large = merge(unschedulable(), spec=containers(resources={"requests": {"memory": "6500M"}}))
    text = answer([small, large], "explain web --fixes --verbose")
    assert ("n1 has a capacity of 7Gi, but the rest is reserved" in text) == is_reserved
    assert "from ≈6.05Gi to ≈5.54Gi" in text


@pytest.mark.parametrize(
    ("name", "cpu", "result"),
    [
        ("api", "2", "Best fix: Resume it. 2 of 2"),
        ("api", "3", "No help:  Resume it. 1 of 2"),
        ("web", "2", "Not tried"),
    ],
    ids=["room", "room for one", "selects a bare pod"],
)
def test_resuming_a_deployment_is_tried_for_all_its_replicas(answer, name, cpu, result):
    paused = workload("Deployment", name, 2, paused=True, pod_spec=containers(resources={"requests": {"cpu": cpu}}))
    assert result in answer([node(), assigned("other", cpu="0"), paused], "diagnose --fixes --verbose")
