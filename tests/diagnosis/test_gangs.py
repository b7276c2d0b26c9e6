"""No member of a PodGroup starts unless its minimum fits."""

import json
import re

import pytest

from tests.diagnosis.objects import (
    build,
    condition,
    containers,
    labeled,
    node,
    pod,
    unapplied,
    workload,
)

LABEL = "scheduling.x-k8s.io/pod-group"
NUMBERS = "room for 2 of the 3 pods"
PARTIAL = "only 2 of the 3 pods that must start together, so a real scheduler would start none"
PLAIN = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
COSCHEDULING = PLAIN | {"profiles": [{"plugins": {"multiPoint": {"enabled": [{"name": "Coscheduling"}]}}}]}


def group(needed=3, name="train", **parts):
    return build("scheduling.x-k8s.io/v1alpha1", "PodGroup", name, spec={"minMember": needed}, **parts)


def job(pods=3, name="train", **spec):
    made = workload("Job", name, pod_spec=containers(resources={"requests": {"cpu": "2"}}) | spec, parallelism=pods)
    made["spec"]["template"]["metadata"]["labels"][LABEL] = name
    del made["spec"]["selector"]
    return unapplied(made)


BARE = [labeled(unapplied(pod(f"p{number}", cpu="2")), {LABEL: "train"}) for number in range(3)]


@pytest.mark.parametrize("members", [[job()], [job(schedulerName="batch")], BARE])
def test_part_of_a_gang_is_not_schedulable(answer, members):
    text = answer([node(), group(), *members], config=COSCHEDULING)
    assert text.startswith("1 problem: 3 pods Pending.\n")
    assert NUMBERS in text


@pytest.mark.parametrize(("members", "name"), [([job()], "job/train"), (BARE, "p0")])
def test_explain_agrees(answer, members, name):
    text = answer([node(), group(), *members], f"explain {name} --fixes")
    assert "cannot start" in text.splitlines()[0]
    assert "2 of 3 replicas scheduled" not in text
    assert NUMBERS in text


def test_a_gang_can_lack_members(answer):
    assert "Only 2 of the 3 pods that it needs exist" in answer([node(), group(), job(2)])


def test_a_release_with_too_few_members_is_not_ok(answer, tmp_path):
    (release := tmp_path / "release.json").write_text(json.dumps(job(2)))
    text = answer([node(), group()], f"what_if apply --manifest {release}")
    assert text.startswith("unknown")
    assert "only 2 of the 3 pods" in text


@pytest.mark.parametrize(("needed", "config"), [(2, COSCHEDULING), (3, PLAIN)])
def test_a_met_or_unenforced_minimum_changes_nothing(answer, needed, config):
    text = answer([node(), group(needed), job()], config=config)
    assert "2 pending pods can be scheduled" in text
    assert "PodGroup" not in text


@pytest.mark.sweep
@pytest.mark.parametrize("scheduler", ["default-scheduler", "batch"])
@pytest.mark.parametrize(("cpu", "problems"), [("2", 1), ("1", 2)])
def test_a_gang_explains_only_the_refusals_that_its_room_causes(answer, scheduler, cpu, problems):
    def refuse(name, message, cpu):
        status = {"conditions": [condition("PodScheduled", "False", "Unschedulable", message)]}
        return pod(name, cpu=cpu, status=status, schedulerName=scheduler)

    members = [labeled(refuse(name, "rejected while waiting on permit", "2"), {LABEL: "train"}) for name in "abc"]
    other = refuse("notebook", "0/1 nodes are available: 1 Insufficient cpu.", cpu)
    objects = [node(cpu="5"), group(status={"phase": "Scheduling"}), *members, other]
    assert (NUMBERS in answer(objects, "explain notebook")) == (problems == 1)
    text = answer(objects)
    assert text.startswith(f"{problems} problem")
    assert re.search(f"{NUMBERS}.*It needs 2 cpu.*wait in Permit", text)


@pytest.mark.parametrize("members", [[job()], BARE, BARE[:2]])
def test_simulate_counts_no_part_of_a_gang_as_scheduled(answer, members):
    objects = [node(), group(), *members]
    text = answer(objects, "simulate", COSCHEDULING)
    assert PARTIAL in text
    assert "submitted, 0 scheduled" in text
    assert "2 of 3 replicas" not in text
    assert json.loads(answer(objects, "simulate -o json", COSCHEDULING))["bindings"] == {}
    assert "submitted, 2 scheduled" in answer(objects, "simulate", PLAIN)


def test_a_release_counts_no_part_of_a_gang(answer, tmp_path):
    (release := tmp_path / "release.json").write_text(json.dumps(job()))
    text = answer([node(), group()], f"what_if apply --no-fixes --seeds 1 --manifest {release}")
    assert text.startswith("fails: The release leaves default/train down.")
    assert "(0/3" in text
    assert PARTIAL in text


@pytest.mark.parametrize(("pods", "verdict"), [(4, "fails"), (5, "ok")])
def test_a_drain_harms_only_a_gang_that_has_started(answer, pods, verdict):
    text = answer([node("a"), node("b"), group(pods), job(pods)], "what_if drain a --no-fixes --seeds 1")
    assert text.startswith(verdict)
    assert ("would start none" in text) == (verdict == "ok")
    assert ("first scheduled" in text) == (verdict == "fails")


@pytest.mark.parametrize(("cpu", "verdict"), [("2", "unknown"), ("9", "fails")])
def test_a_release_does_not_fail_for_the_room_that_part_of_a_gang_holds(answer, tmp_path, cpu, verdict):
    (release := tmp_path / "release.json").write_text(json.dumps(unapplied(pod("web", cpu=cpu))))
    text = answer([node(), group(), job()], f"what_if apply --no-fixes --seeds 1 --manifest {release}")
    assert text.startswith(verdict)
    assert ("It fits without these pods" in text) == (verdict == "unknown")
