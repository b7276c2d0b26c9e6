"""What the cluster reports outranks the simulation, and both outrank what the input omits."""

import pytest

from scheduler.diagnosis.pods import Diagnoser
from scheduler.engine.state.listing import is_known, is_missing, is_omitted
from scheduler.management.offline import read
from scheduler.selectors.end_causes import describe_waiting
from tests.diagnosis.exports import NODE, build_deployment
from tests.engine.builders import a_pod
from tests.engine.storage_builders import a_claim, using
from tests.scheduler.commands import written

UID = "6139ef22-f492-47c2-aa92-6340356df789"
SERVED = {"uid": UID, "creationTimestamp": "2026-01-01T00:00:00Z"}
LIMIT = "0/1 nodes are available: 1 node(s) exceed max volume count."
UNBOUND = "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims."
NO_CLASS = 'storageclass.storage.k8s.io "fast" not found'


def build_pending(message):
    pod = {"apiVersion": "v1", **a_pod(volumes=using("data"))}
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    return pod | {"status": {"phase": "Pending", "qosClass": "Burstable", "conditions": [condition]}}


def build_claim(**spec):
    claim = {"apiVersion": "v1", **a_claim("data")}
    claim["metadata"] |= SERVED
    claim["spec"] |= {"storageClassName": "fast", **spec}
    return claim


def build_event(message, reason="ProvisioningFailed", minute=1, uid=UID):
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": f"data.{minute}", "namespace": "default"},
        "involvedObject": {"kind": "PersistentVolumeClaim", "namespace": "default", "name": "data", "uid": uid},
        "type": "Warning" if reason == "ProvisioningFailed" else "Normal",
        "reason": reason,
        "message": message,
        "lastTimestamp": f"2026-01-01T00:0{minute}:00Z",
    }


@pytest.fixture
def load(tmp_path):
    return lambda objects: read(written(tmp_path, objects)[1:], None).load_simulation()


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("reason", "summary", "kinds"),
    [
        ("exceed max volume count", "volume limit reached", "PersistentVolume, StorageClass and CSINode"),
        ("had volume node affinity conflict", "volume node affinity conflict", "Claim and PersistentVolume"),
        ("had no available volume zone", "volume zone conflict", "Claim and PersistentVolume"),
    ],
)
def test_the_reported_reason_comes_before_the_omitted_claim(answer, load, reason, summary, kinds):
    objects = [NODE, build_pending(f"0/1 nodes are available: 1 node(s) {reason}.")]
    for command in ("diagnose", "explain"):
        text = answer(objects, command)
        assert text.index(f"cannot be scheduled: {summary}") < text.index("which is not in the input")
        assert f"{kinds} objects to the input" in text
        assert "not found" not in text
    state = load(objects)
    assert f"finds no node for `default/p`: {summary}." in describe_waiting(state, list(state.pods.values()))


def test_the_headline_has_no_name_that_only_the_message_has(load):
    state = load(
        [NODE, build_pending("0/2 nodes are available: 1 node(s) had untolerated taint {acme: x}, 1 No acme.")]
    )
    (pod,) = state.pods.values()
    diagnosis = Diagnoser(state).diagnose(pod)
    assert diagnosis.overrides_simulation
    assert "acme" not in diagnosis.build_headline(pod)


def test_the_kind_that_a_reported_reason_needs_is_asked_for(answer):
    volume = {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": "pv"},
        "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "csi": {"driver": "ebs.csi.aws.com", "volumeHandle": "a"},
        },
    }
    claim = build_claim(volumeName="pv") | {"status": {"phase": "Bound"}}
    claim["metadata"]["annotations"] = {"pv.kubernetes.io/bind-completed": "yes"}
    text = answer([NODE, build_pending(LIMIT), claim, volume])
    assert "cannot be scheduled: volume limit reached" in text
    assert "CSINode objects to the input" in text
    assert "--config" not in text


@pytest.mark.parametrize("command", ["diagnose --fixes", "explain --fixes"])
def test_an_object_that_is_reported_as_not_found_is_missing(answer, command):
    claim = answer([NODE, build_pending('0/1 nodes are available: persistentvolumeclaim "data" not found.')], command)
    storage_class = answer([NODE, build_pending(UNBOUND), build_claim(), build_event(NO_CLASS)], command)
    for text in (claim, storage_class):
        assert "does not exist" in text
        assert "is not in the input" not in text
        assert "may be wrong" not in text
    assert "no StorageClass at all" not in storage_class


def test_a_report_about_one_object_says_nothing_of_its_kind(load):
    state = load([NODE, build_pending(UNBOUND), build_claim(), build_event(NO_CLASS)])
    assert is_missing(state, "StorageClass", "", "fast")
    assert is_omitted(state, "StorageClass", "", "slow")
    assert not is_known(state, "StorageClass")


@pytest.mark.parametrize(
    "objects",
    [
        [build_claim(volumeName="pv"), build_event(NO_CLASS)],
        [build_claim(), build_event(NO_CLASS), build_event("waiting for first consumer", "WaitForFirstConsumer", 2)],
        [build_claim(), build_event(NO_CLASS, uid="earlier")],
        [build_event(NO_CLASS)],
    ],
    ids=["bound since", "later event", "earlier claim", "no claim"],
)
def test_an_outdated_event_shows_nothing_to_be_missing(load, objects):
    assert is_omitted(load([NODE, *objects]), "StorageClass", "", "fast")


@pytest.mark.parametrize("change", [{"cpu": "900"}, {"nodeSelector": {"disk": "none"}}])
def test_a_ready_export_whose_template_fits_no_node_fails(diagnose, answer, change):
    exported = build_deployment(2, change.get("cpu", "1"))
    exported["spec"]["template"]["spec"]["nodeSelector"] = change.get("nodeSelector", {})
    code, found = diagnose([exported, NODE], "--fail-on", "pending")
    assert code == 3
    assert found["problems"][0]["outcome"] == "unschedulable"
    assert "0 of 2 replicas would fit" in answer([exported, NODE])
    assert "2 of 2 replicas ready by its status" in answer([exported, NODE], "explain")


@pytest.mark.parametrize(
    "others",
    [
        [NODE | {"spec": {"unschedulable": True}}],
        [NODE | {"spec": {"taints": [{"key": "node.kubernetes.io/disk-pressure", "effect": "NoSchedule"}]}}],
        [NODE, {"apiVersion": "v1", **a_pod("other", cpu="4", nodeName=NODE["metadata"]["name"])}],
    ],
    ids=["cordoned", "under pressure", "full"],
)
def test_a_ready_export_is_not_blamed_for_what_came_after_its_pods(diagnose, others):
    assert not diagnose([build_deployment(2), *others])[1]["problems"]


def test_an_anonymised_object_stays_missing(answer):
    text = answer([NODE, build_pending(UNBOUND), build_claim(), build_event(NO_CLASS)], "diagnose --anonymise")
    assert "storageclass-1 does not exist" in text
    assert "fast" not in text


@pytest.mark.parametrize("has_error", [False, True])
def test_no_refusal_is_claimed_that_the_scheduler_has_not_reported(load, has_error):
    pod = build_pending("running PreBind plugin: timed out")
    pod["metadata"] |= {"uid": UID, "creationTimestamp": "2026-01-01T00:01:00Z"}
    pod["status"]["conditions"][0]["reason"] = "SchedulerError"
    if not has_error:
        del pod["status"]["conditions"]
    event = build_event("pod didn't trigger scale-up", "NotTriggerScaleUp")
    event["involvedObject"] |= {"kind": "Pod", "name": pod["metadata"]["name"]}
    state = load([NODE, pod, event])
    (pod,) = state.pods.values()
    diagnosis = Diagnoser(state).diagnose(pod)
    assert diagnosis.omitted_kind
    assert diagnosis.reported
    assert "finds no node" not in diagnosis.build_headline(pod)
