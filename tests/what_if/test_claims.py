"""What a change does to claims, and what the volume controller is about to do."""

from copy import deepcopy

import pytest

from scheduler.engine.clock import SECOND_US, to_rfc3339
from scheduler.engine.simulation.batch import START_US
from tests.diagnosis.subset_cases import NODES, build_with_claims, get_workload_spec
from tests.scheduler.commands import run, written
from tests.what_if import manifests as build
from tests.what_if.asking import ask

UNITED, DISK = build_with_claims()
TEMPLATES = get_workload_spec(UNITED)["volumeClaimTemplates"]


def build_set(replicas, kind="StatefulSet", **policy):
    fields = {"volumeClaimTemplates": TEMPLATES} | ({"persistentVolumeClaimRetentionPolicy": policy} if policy else {})
    manifest = build.workload(kind, "db", replicas, fields=fields)
    return manifest | {"apiVersion": "apps.kruise.io/v1alpha1"} if kind == "CloneSet" else manifest


def test_a_hand_made_volume_is_not_said_to_be_deleted():
    spec = {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": DISK["metadata"]["name"],
    }
    spec |= {"persistentVolumeReclaimPolicy": "Delete", "hostPath": {"path": "/data"}}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "own"}, "spec": spec}
    objects = [*NODES, DISK, volume, build_set(1, whenScaled="Delete")]
    assert "Its volume cannot be reclaimed" in ask(objects, "apply", [build_set(0, whenScaled="Delete")]).summary


@pytest.mark.parametrize(("policy", "fate"), [("Delete", "deleted too"), ("Retain", "released")])
def test_the_summary_names_deleted_claims_and_the_fate_of_their_volumes(policy, fate):
    objects = [*NODES, DISK | {"reclaimPolicy": policy}, build_set(3, whenScaled="Delete")]
    result = ask(objects, "apply", [build_set(1, whenScaled="Delete")])
    assert result.verdict == "ok"
    assert f"2 claims (default/data-db-1 and default/data-db-2). Their volumes are {fate}" in result.summary


@pytest.mark.parametrize(("kind", "deletes"), [("StatefulSet", False), ("CloneSet", True)])
def test_by_default_only_a_clone_set_deletes_claims(kind, deletes):
    result = ask([*NODES, DISK, build_set(2, kind)], "apply", [build_set(1, kind)])
    assert ("deletes 1 claim" in result.summary) == deletes


def test_a_removed_subset_takes_its_claims_along():
    old = deepcopy(UNITED)
    get_workload_spec(old)["persistentVolumeClaimRetentionPolicy"] = {"whenDeleted": "Delete"}
    new = deepcopy(old)
    new["spec"]["topology"]["subsets"].pop()
    assert "deletes 2 claims" in ask([*NODES, DISK, old], "apply", [new]).summary


def test_an_ephemeral_volume_is_not_worth_a_word():
    volumes = [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": TEMPLATES[0]["spec"]}}}]
    old, new = (build.deployment("web", replicas, volumes=volumes) for replicas in (2, 1))
    assert ask([*NODES, DISK, old], "apply", [new]).summary == "The release fits, and removes 1 pod for default/web."


def build_unbound(age_seconds, *, is_named):
    volume, claim = build.volume_and_claim("data", "a")
    for manifest, phase in ((volume, "Available"), (claim, "Pending")):
        manifest["metadata"] |= {"uid": phase, "creationTimestamp": to_rfc3339(START_US - age_seconds * SECOND_US)}
        manifest["status"] = {"phase": phase}
    if not is_named:
        del claim["spec"]["volumeName"]
    return [build.node("a1", "a"), volume, claim]


@pytest.mark.parametrize("is_named", [True, False])
@pytest.mark.parametrize(("age_seconds", "verdict"), [(4, "ok"), (3600, "fails")])
def test_a_new_pair_is_assumed_to_be_bound(is_named, age_seconds, verdict):
    release = [build.deployment("web", 1, **build.mounting("data"))]
    result = ask(build_unbound(age_seconds, is_named=is_named), "apply", release)
    assert result.verdict == verdict
    assert any(caveat.code == "claim-binds" for caveat in result.caveats) == (verdict == "ok")


def test_diagnose_calls_a_new_pair_waiting(capsys, tmp_path):
    objects = [*build_unbound(4, is_named=False), build.pod("web", **build.mounting("data"))]
    text = run(capsys, "diagnose", *written(tmp_path, objects)).out
    assert "In progress: PersistentVolumeClaim default/data waits to be bound" in text
