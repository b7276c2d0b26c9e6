"""A cause names what is really in the way, and a free change to it comes before a new node."""

import json

import pytest

from scheduler.engine.objects import merge_patch
from tests.diagnosis import objects as real
from tests.engine.storage_builders import a_claim, a_class, using, zone_term
from tests.fixes.dumps import find_fixes, write_dump
from tests.fixes.fix_cases import CASES, HOST, ZONE, node, pod, priority_class, workload
from tests.scheduler.commands import run, written
from tests.what_if import manifests as build

KRUISE = "apps.kruise.io/v1beta1"


@pytest.fixture
def answer(capsys, tmp_path):
    return lambda manifests: run(capsys, "diagnose", "--fixes", *write_dump(tmp_path, manifests)).out


@pytest.fixture
def diagnose(capsys, tmp_path):
    return lambda objects, *flags: run(capsys, "diagnose", *written(tmp_path, objects), *flags).out


def test_small_pods_move_although_one_large_pod_would_free_enough(answer):
    assert "Fix: Move default/small-" in answer(CASES["small pods beside a large one"][0])


def test_small_pods_stay_if_the_other_nodes_hold_only_one_of_them():
    *running, waiting = CASES["small pods beside a large one"][0]
    assert "move" not in find_fixes([*running, pod("filler", "500m", nodeSelector={HOST: "b"}), waiting])


def test_placeholders_are_named_and_preempted(answer):
    text = answer(CASES["placeholders"][0])
    assert "It could preempt the placeholders of Deployment default/spare" in text
    assert "Fix: Use a new PriorityClass, which has the same priority and allows preemption." in text


def test_a_priority_above_the_placeholders_is_a_free_change(answer):
    classes = [priority_class("spare", -1), priority_class("lowest", -5)]
    spare = workload(name="spare", cpu="2", replicas=2, image="example.com/pause@sha256:ab", priorityClassName="spare")
    assert "Fix: Raise priority from -5" in answer([node(), *classes, spare, workload(priorityClassName="lowest")])


@pytest.mark.parametrize(("image", "priority"), [("batch:1", -1), ("registry.k8s.io/pause:3.10", 0)])
def test_other_victims_are_no_placeholders(answer, image, priority):
    classes = [priority_class("low", priority), priority_class("polite", 5, preemptionPolicy="Never")]
    victim = workload(name="w", cpu="4", image=image, priorityClassName="low")
    text = answer([node(), *classes, victim, workload(priorityClassName="polite")])
    assert "It could preempt other pods" in text
    assert "Fix: Add one node" in text


@pytest.mark.sweep
@pytest.mark.parametrize("case", ["spread that counts Jobs", "spread that counts a stranger"])
def test_a_spread_names_the_pods_in_the_full_domain_and_stops_counting_them(answer, case):
    text = answer(CASES[case][0])
    assert "default/w." in text.partition("It also counts")[2].splitlines()[0]
    assert "default/far" not in text
    assert "Fix: Count only pods with " in text


def test_a_spread_that_workloads_share_on_purpose_is_not_narrowed():
    *nodes, _, _, waiting = CASES["spread that counts a stranger"][0]
    peer = merge_patch(waiting, {"metadata": {"name": "w"}, "spec": {"selector": {"matchLabels": {"app": "w"}}}})
    peer = merge_patch(peer, {"spec": {"template": {"metadata": {"labels": {"app": "w"}}}}})
    fixes = find_fixes([*nodes, peer, waiting])
    assert "max-skew" in fixes
    assert "own-pods" not in fixes


def bind_volume(name, zone, key=ZONE, is_provisioned=True):
    affinity = {"required": {"nodeSelectorTerms": [zone_term(zone, key=key)]}}
    claim, volume = build.volume_and_claim(name, zone)[::-1]
    annotations = {"pv.kubernetes.io/provisioned-by": "disk.test"} if is_provisioned else {}
    changes = {"spec": {"storageClassName": "fast"}}
    volume = merge_patch(volume, {"metadata": {"annotations": annotations}, "spec": {"nodeAffinity": affinity}})
    return [merge_patch(volume, changes), merge_patch(claim, changes)]


@pytest.mark.parametrize(
    ("mode", "volumes", "is_named"),
    [
        ("Immediate", [*bind_volume("one", "a"), *bind_volume("two", "b")], True),
        ("Immediate", [*bind_volume("one", "a1", HOST), *bind_volume("two", "b1", HOST)], True),
        ("WaitForFirstConsumer", [*bind_volume("one", "a"), *bind_volume("two", "b")], False),
        ("Immediate", [*bind_volume("one", "a", ZONE, False), *bind_volume("two", "b", ZONE, False)], False),
        ("Immediate", [*bind_volume("one", "c"), *bind_volume("two", "c")], False),
    ],
)
def test_the_binding_mode_is_the_cause_only_if_it_separated_the_volumes(diagnose, mode, volumes, is_named):
    storage = {"apiVersion": "storage.k8s.io/v1"} | a_class("fast", mode=mode)
    nodes = [build.node("a1", "a"), build.node("b1", "b")]
    text = diagnose([*nodes, storage, *volumes, build.pod("x", volumes=using("one", "two"))])
    assert "1 pod Pending" in text
    assert ("apart because StorageClass fast binds immediately" in text) is ("WaitForFirstConsumer" in text) is is_named


def tie_replica(api_version=KRUISE, **fields):
    """`db-0` has its volume in a zone whose only node is cordoned."""
    template = {"metadata": {"name": "data"}, "spec": a_claim()["spec"] | {"storageClassName": "late"}}
    database = build.workload("StatefulSet", "db", 1, fields={"volumeClaimTemplates": [template], **fields})
    owner = (api_version, "StatefulSet", "db")
    replica = build.pod("db-0", owner=owner, labels={"app": "db"}, **build.mounting("data-db-0"))
    nodes = [build.node("a1", "a", unschedulable=True), build.node("b1", "b")]
    storage = [{"apiVersion": "storage.k8s.io/v1"} | a_class(), *build.volume_and_claim("data-db-0", "a")]
    return [*nodes, *storage, database | {"apiVersion": api_version}, replica]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("objects", "patch"),
    [
        (tie_replica(), '"reserveOrdinals":[0]'),
        (tie_replica(reserveOrdinals=["1-2"]), '"/spec/reserveOrdinals/-","value":0'),
        (tie_replica(persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"}), ""),
        (tie_replica("apps/v1"), ""),
    ],
)
def test_an_advanced_stateful_set_can_skip_a_tied_replica(capsys, tmp_path, objects, patch):
    text = run(capsys, "explain", "db-0", "--fixes", "--verbose", *written(tmp_path, objects)).out
    assert "Uncordon" in text
    assert patch in text if patch else "reserveOrdinals" not in text


def roll_out(kind, updated, strategy):
    status = {
        "replicas": 4,
        "readyReplicas": 4,
        "updatedReplicas": updated,
        "currentRevision": "a",
        "updateRevision": "b",
    }
    owner = real.workload(kind, replicas=4, status=status, updateStrategy=strategy)
    owner |= {"apiVersion": "apps.kruise.io/v1alpha1"} if kind == "CloneSet" else {}
    return [real.node(), owner, *(real.assigned(f"web-{ordinal}", owner) for ordinal in range(4))]


@pytest.mark.parametrize(
    ("objects", "texts"),
    [
        (
            roll_out("CloneSet", 3, {"partition": "75%"}),
            ["3 pods are already updated", "allows 1.", "If deleted, 2 updated"],
        ),
        (roll_out("StatefulSet", 1, {"rollingUpdate": {"partition": 9}}), ["allows 0.", "pods below the partition"]),
        (roll_out("StatefulSet", 1, {"rollingUpdate": {"partition": 3}}), ["is on hold", "wait for a lower partition"]),
    ],
)
def test_a_rollout_that_is_past_its_partition_says_so(diagnose, objects, texts):
    text = diagnose(objects)
    assert [part for part in texts if part not in text] == []


@pytest.mark.parametrize(
    ("strategy", "waits"), [({}, True), ({"type": "OnDelete"}, False), ({"rollingUpdate": {"partition": 3}}, False)]
)
def test_a_rolling_update_waits_for_a_pending_replica(diagnose, strategy, waits):
    *objects, _ = roll_out("StatefulSet", 1, strategy)
    replica = real.merge(
        real.unschedulable("web-3", objects[1], cpu="9"), metadata={"labels": {"controller-revision-hash": "b"}}
    )
    assert ("The rollout of web waits for web-3." in diagnose([*objects, replica])) is waits


@pytest.mark.parametrize(("kind", "cpu", "fitting"), [("Deployment", "1", 4), ("StatefulSet", "9", 0)])
def test_a_workload_that_was_never_applied_is_not_down(diagnose, kind, cpu, fitting):
    objects = [build.node("a"), build.workload(kind, "web", 6, cpu)]
    text = diagnose(objects)
    assert f"{kind} default/web ({fitting} of 6 replicas would fit)" in text
    assert "down" not in text
    assert json.loads(diagnose(objects, "-o", "json"))["findings"][0]["status"] == "stuck"


def test_a_workload_that_was_applied_can_be_down(diagnose):
    owner = real.workload()
    assert "1 workload down" in diagnose([real.node(), owner, real.unschedulable("web-0", owner, cpu="9")])
