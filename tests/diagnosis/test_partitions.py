"""A diagnosis and a release read a partition as the controller does."""

import json

import pytest

from scheduler.engine.objects import get_kind
from scheduler.engine.workloads.rollouts import read_rollout
from tests.diagnosis.objects import assigned, exited, merge, node, waiting, workload
from tests.diagnosis.subset_cases import build_united, get_workload_spec, settle
from tests.engine.workload_world import World, a_template, a_workload
from tests.fixes.dumps import dump
from tests.what_if import manifests
from tests.what_if.asking import ask

KRUISE = {"apiVersion": "apps.kruise.io/v1alpha1"}


def build_set(kind, updated, strategy, **spec):
    status = {"replicas": 3, "updatedReplicas": updated, "currentRevision": "old", "updateRevision": "new"}
    manifest = workload(kind.removeprefix("Advanced"), replicas=3, status=status, updateStrategy=strategy, **spec)
    return manifest if kind == "StatefulSet" else manifest | KRUISE


def build_dump(owner, ordinals=(0, 1, 2), crashing=None):
    objects, outdated = [node(), owner], ordinals[: 3 - owner["status"]["updatedReplicas"]]
    for ordinal in ordinals:
        name = f"web-{ordinal}"
        pod = waiting("CrashLoopBackOff", "", name, owner, exited(1)) if ordinal == crashing else assigned(name, owner)
        labels = {"app": "web", "controller-revision-hash": "old" if ordinal in outdated else "new"}
        objects.append(merge(pod, metadata={"labels": labels}))
    return objects


@pytest.mark.parametrize(
    ("partition", "updated", "text"),
    [
        ("80%", 1, "Its partition is 80%."),
        ("80%", 2, "its partition of 80% allows 1"),
        ("100%", 1, "If deleted, 1 updated pod"),
        (9, 0, "Its partition is 9."),
    ],
)
def test_a_clone_set_is_past_its_partition_only_if_it_has_too_few_old_pods(diagnose, partition, updated, text):
    _, report = diagnose(build_dump(build_set("CloneSet", updated, {"partition": partition})), "--all")
    assert text in json.dumps(report)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "spec", "ordinals"),
    [
        ("StatefulSet", {}, (0, 1, 2)),
        ("StatefulSet", {"ordinals": {"start": 10}}, (10, 11, 12)),
        ("AdvancedStatefulSet", {"reserveOrdinals": [0, 2]}, (1, 3, 4)),
    ],
)
def test_deleting_a_pod_is_advised_only_if_that_updates_it(diagnose, kind, spec, ordinals):
    strategy = {"rollingUpdate": {"partition": 2}}
    owner = build_set(kind, 0, strategy, **spec)
    advised = ["stale-revision" in json.dumps(diagnose(build_dump(owner, ordinals, at))) for at in ordinals]
    world = World()
    world.add(kind, a_workload(kind, updateStrategy=strategy, **spec))
    world.run(30)
    world.update(kind, a_workload(kind, template=a_template(new="yes"), updateStrategy=strategy, **spec))
    for name in world.names():
        world.delete("Pod", name)
    world.run(200)
    updated = ["new" in world.simulation.pods[f"default/web-{at}"].labels for at in ordinals]
    assert advised == updated == [False, False, True]


@pytest.mark.parametrize(("outdated", "is_kept"), [(2, True), (3, False)])
def test_an_unordered_update_keeps_a_number_of_pods_whatever_their_ordinals(outdated, is_kept):
    spec = {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 2, "unorderedUpdate": {}}}}
    rollout = read_rollout("AdvancedStatefulSet", spec)
    assert {rollout.keeps_revision(ordinal, outdated) for ordinal in range(3)} == {is_kept}


@pytest.mark.parametrize(
    ("kind", "strategy"), [("CloneSet", {"paused": True}), ("AdvancedStatefulSet", {"rollingUpdate": {"paused": True}})]
)
def test_a_paused_kruise_workload_is_resumed_where_it_was_paused(diagnose, kind, strategy):
    text = str(diagnose(build_dump(build_set(kind, 1, strategy)), "--all", "--fixes"))
    patch = json.dumps({"spec": {"updateStrategy": strategy}}, separators=(",", ":")).replace("true", "false")
    assert "It is paused." in text
    assert patch in text


def test_a_stateful_set_that_was_imported_with_a_percentage_has_a_partition():
    assert (
        read_rollout("StatefulSet", {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": "50%"}}}).kept
        == 2
    )


def test_a_release_fails_if_the_one_pod_beyond_a_percentage_is_never_updated():
    fields = {"updateStrategy": {"partition": "80%", "maxSurge": 1, "maxUnavailable": 0}}
    old, new = (manifests.workload("CloneSet", "web", 3, fields=fields, image=image) | KRUISE for image in ("a", "b"))
    clusters = ([manifests.node("a"), manifests.quota({"pods": pods}), old] for pods in "34")
    assert [ask(objects, "apply", [new]).verdict for objects in clusters] == ["fails", "ok"]


CANARY = {"type": "Manual", "manualUpdate": {"partitions": {"a": 1}}}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("kind", "strategy", "text"),
    [
        ("deployment", None, "a Deployment has none"),
        ("statefulSet", {"type": "OnDelete"}, "no effect with the OnDelete strategy"),
        ("cloneSet", {"partition": 2}, "The partition in its template has no effect"),
        ("cloneSet", None, ""),
    ],
)
def test_an_ignored_partition_is_named_wherever_its_object_is_judged(answer, tmp_path, kind, strategy, text):
    united = build_united(2, kind, updateStrategy=CANARY)
    get_workload_spec(united).update({"updateStrategy": strategy} if strategy else {})
    (release := tmp_path / "release.json").write_text(json.dumps(united))
    objects = [{"apiVersion": get_kind(item["kind"]).api_version} | item for item in dump(settle(united))]
    for command in ("diagnose --all", "plan", f"what_if apply --manifest {release}", "what_if drain b1"):
        output = answer([united] if command == "plan" else objects, command)
        assert text in output, command
        assert ("no effect" in output) == bool(text), command
