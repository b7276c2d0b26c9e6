"""An imported CloneSet whose pods have claims."""

import json

import pytest

from scheduler.models import Cluster, Event
from scheduler.services.running.steps import take_step
from tests.diagnosis.objects import assigned, merge, node
from tests.engine.workload_world import a_template, a_workload
from tests.manifests.anonymising import anonymise_input
from tests.scheduler.commands import run, written

OWNER = {"kind": "CloneSet", "name": "web", "uid": "web", "controller": True}


def build_objects(version="v1alpha1"):
    api_version = f"apps.kruise.io/{version}"
    labels = {"app": "web", "apps.kruise.io/cloneset-instance-id": "x7k2p"}
    owned = {"labels": labels, "ownerReferences": [OWNER | {"apiVersion": api_version}]}
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    clones = a_workload("CloneSet", 1, volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": spec}])
    status = {"observedGeneration": 1, "replicas": 1, "currentRevision": "web-1", "updateRevision": "web-1"}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data-web-x7k2p"}}]
    pod = merge(assigned("web-x7k2p"), metadata=owned, spec=a_template()["spec"] | {"volumes": volumes})
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": spec | {"volumeName": "disk"}}
    return [
        node(),
        merge(clones | {"apiVersion": api_version}, metadata={"uid": "web", "generation": 1}, status=status),
        claim | {"metadata": {"name": "data-web-x7k2p", "namespace": "default", **owned}},
        merge(pod, metadata={"labels": labels | {"controller-revision-hash": "web-1"}}),
    ]


@pytest.mark.sweep
@pytest.mark.django_db
@pytest.mark.parametrize("is_anonymised", [False, True])
@pytest.mark.parametrize("version", ["v1alpha1", "v1beta1"])
def test_it_stays_at_rest(capsys, tmp_path, version, is_anonymised):
    objects = anonymise_input(build_objects(version), {})[0] if is_anonymised else build_objects(version)
    run(capsys, "import_cluster", "c", *written(tmp_path, objects), "--controllers")
    cluster = Cluster.objects.get()
    while take_step(cluster.pk):
        pass
    later = Event.objects.filter(seq__gt=cluster.seq, object_key__regex="^(Pod|PersistentVolumeClaim)/")
    assert not later.filter(kind__startswith="Object").exists()


def test_an_anonymised_claim_has_the_name_that_its_next_pod_would_mount():
    by_kind = {manifest["kind"]: manifest for manifest in anonymise_input(build_objects(), {})[0]}
    clones, claim = by_kind["CloneSet"], by_kind["PersistentVolumeClaim"]["metadata"]
    volume = clones["spec"]["volumeClaimTemplates"][0]["metadata"]["name"]
    instance = claim["labels"]["apps.kruise.io/cloneset-instance-id"]
    assert claim["name"] == f"{volume}-{clones['metadata']['name']}-{instance}"
    assert claim["name"] == by_kind["Pod"]["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"]
    assert "x7k2p" not in json.dumps(by_kind)


@pytest.mark.parametrize(("version", "is_blocked"), [("v1alpha1", True), ("v1beta1", False)])
def test_diagnosis_says_that_a_failed_pod_blocks_the_reuse_of_its_claims(capsys, tmp_path, version, is_blocked):
    *others, pod = build_objects(version)
    files = written(tmp_path, [*others, pod | {"status": {"phase": "Failed", "reason": "Evicted"}}])
    assert ("It has ended (Evicted)" in run(capsys, "diagnose", *files).out) == is_blocked
