"""What becomes of claims and volumes, in the words of kube-controller-manager 1.34.3."""

import pytest

from scheduler.engine.volumes.provisioner import PROVISIONED_BY
from tests.dashboard.kube.client import PODS, build_pod, require_success
from tests.scheduler.builders import a_cluster

VOLUMES, CLAIMS = "api/v1/persistentvolumes", "api/v1/namespaces/default/persistentvolumeclaims"
CLASSES = "apis/storage.k8s.io/v1/storageclasses"
NO_PROVISIONER = "kubernetes.io/no-provisioner"
TERM = {"matchExpressions": [{"key": "disk", "operator": "Exists"}]}
LOCAL = {"local": {"path": "/mnt/a"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [TERM]}}}
CSI = {"csi": {"driver": "disk.example.com", "volumeHandle": "a"}}
EBS = {"awsElasticBlockStore": {"volumeID": "vol-1"}}
NO_DELETER = 'error getting deleter volume plugin for volume "disk": no {}volume plugin matched'
NOT_TEMPORARY = "host_path deleter only supports /tmp/.+ but received provided /mnt/a"
FIRST_CONSUMER = "Normal WaitForFirstConsumer: waiting for first consumer to be created before binding"
EXTERNAL = (
    "Normal ExternalProvisioning: Waiting for a volume to be created either by the external provisioner '{}' or "
    "manually by the system administrator. If volume creation is delayed, please verify that the provisioner is "
    "running and correctly registered."
)
MISMATCH = 'Warning VolumeMismatch: Cannot bind to requested volume "disk": '


@pytest.fixture
def cluster(db):
    return a_cluster(nodes=1, pods=0, bound=0, name="lab", settings={"controllers": True})


def add_volume(kube, spec, provisioner=""):
    metadata = {"name": "disk", "annotations": {PROVISIONED_BY: provisioner} if provisioner else {}}
    size = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"]}
    kube.create(VOLUMES, {"metadata": metadata, "spec": size | spec})


def add_claim(kube, **spec):
    size = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return kube.create(CLAIMS, {"metadata": {"name": "data"}, "spec": size | spec})


def add_class(kube, provisioner, mode="Immediate"):
    kube.create(CLASSES, {"metadata": {"name": "disks"}, "provisioner": provisioner, "volumeBindingMode": mode})


def add_user(kube, name):
    kube.create(PODS, build_pod(name, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]))


def release_volume(kube, spec, policy, provisioner=""):
    add_volume(kube, spec | {"persistentVolumeReclaimPolicy": policy}, provisioner)
    add_claim(kube)
    require_success(kube.send("DELETE", f"{CLAIMS}/data"))


def list_events(kube, selector="source=persistentvolume-controller"):
    events = kube.get(f"api/v1/events?fieldSelector={selector}")["items"]
    return [f"{event['type']} {event['reason']}: {event['message']}" for event in events]


def list_statuses(kube):
    return [volume["status"] for volume in kube.get(VOLUMES)["items"]]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "policy", "provisioner", "message"),
    [
        (LOCAL, "Delete", "", NO_DELETER.format("")),
        (EBS, "Delete", "", NO_DELETER.format("")),
        ({"nfs": {"server": "files", "path": "/a"}}, "Delete", "", NO_DELETER.format("deletable ")),
        ({"hostPath": {"path": "/mnt/a"}}, "Delete", "", NOT_TEMPORARY),
        (LOCAL, "Delete", NO_PROVISIONER, f"no volume plugin matched name: {NO_PROVISIONER}"),
        (LOCAL, "Recycle", "", "No recycler plugin found for the volume!"),
        (CSI, "Recycle", "", "No recycler plugin found for the volume!"),
    ],
)
def test_a_volume_that_nothing_can_reclaim_stays_as_failed(kube, spec, policy, provisioner, message):
    release_volume(kube, spec, policy, provisioner)
    assert list_statuses(kube) == [{"phase": "Failed", "message": message}]
    assert list_events(kube) == [f"Warning VolumeFailed{policy}: {message}"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "provisioner"),
    [(CSI, ""), (LOCAL, "example.com/local"), (EBS, "kubernetes.io/aws-ebs"), ({"hostPath": {"path": "/tmp/a"}}, "")],
)
def test_a_volume_with_a_deleter_goes_with_its_claim(kube, spec, provisioner):
    release_volume(kube, spec, "Delete", provisioner)
    assert (list_statuses(kube), list_events(kube)) == ([], [])


@pytest.mark.parametrize(("spec", "phases"), [(LOCAL, ["Failed"]), (CSI, [])])
def test_a_released_volume_follows_a_new_policy(kube, spec, phases):
    release_volume(kube, spec, "Retain")
    require_success(kube.patch(f"{VOLUMES}/disk", {"spec": {"persistentVolumeReclaimPolicy": "Delete"}}))
    assert [status["phase"] for status in list_statuses(kube)] == phases


@pytest.mark.parametrize("reference", [None, {"uid": None}])
def test_a_failed_volume_serves_a_new_claim_only_once_it_is_freed(kube, reference):
    release_volume(kube, LOCAL, "Delete")
    add_claim(kube)
    assert kube.get(f"{CLAIMS}/data")["status"]["phase"] == "Pending"
    require_success(kube.patch(f"{VOLUMES}/disk", {"spec": {"claimRef": reference}}))
    assert list_statuses(kube) == [{"phase": "Bound"}]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("provisioner", "event"),
    [
        ("", 'Warning ProvisioningFailed: storageclass.storage.k8s.io "disks" not found'),
        (NO_PROVISIONER, f"Warning ProvisioningFailed: no volume plugin matched name: {NO_PROVISIONER}"),
        ("disk.example.com", EXTERNAL.format("disk.example.com")),
        ("kubernetes.io/aws-ebs", EXTERNAL.format("ebs.csi.aws.com")),
    ],
)
def test_a_claim_says_why_its_class_gives_no_volume(kube, provisioner, event):
    if provisioner:
        add_class(kube, provisioner)
    add_claim(kube, storageClassName="disks")
    assert list_events(kube) == [event]


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "event"),
    [
        ({"capacity": {"storage": "1Mi"}}, f"{MISMATCH}requested PV is too small"),
        ({"storageClassName": "other"}, f"{MISMATCH}storageClassName does not match"),
        ({"volumeMode": "Block"}, f"{MISMATCH}incompatible volumeMode"),
        ({"accessModes": ["ReadOnlyMany"]}, f"{MISMATCH}incompatible accessMode"),
        (
            {"claimRef": {"namespace": "default", "name": "other"}},
            'Warning FailedBinding: volume "disk" already bound to a different claim.',
        ),
    ],
)
def test_a_claim_says_why_it_cannot_have_the_volume_that_it_names(kube, spec, event):
    add_claim(kube, volumeName="disk")
    assert list_events(kube) == []
    add_volume(kube, LOCAL | spec)
    assert list_events(kube) == [event]


def test_a_claim_without_a_class_waits_for_a_volume(kube):
    uid = add_claim(kube)["metadata"]["uid"]
    assert list_events(kube, f"involvedObject.name=data,involvedObject.uid={uid}") == [
        "Normal FailedBinding: no persistent volumes available for this claim and no storage class is set"
    ]
    add_volume(kube, LOCAL)
    assert list_events(kube) == []


def test_a_delayed_claim_names_the_pods_that_it_waits_for(kube):
    add_class(kube, NO_PROVISIONER, "WaitForFirstConsumer")
    add_claim(kube, storageClassName="disks")
    assert list_events(kube) == [FIRST_CONSUMER]
    add_user(kube, "a")
    assert list_events(kube) == [FIRST_CONSUMER, "Normal WaitForPodScheduled: waiting for pod a to be scheduled"]
    add_user(kube, "b")
    require_success(kube.send("DELETE", f"{CLAIMS}/data"))
    add_claim(kube, storageClassName="disks")
    assert list_events(kube) == ["Normal WaitForPodScheduled: waiting for pods a,b to be scheduled"]
