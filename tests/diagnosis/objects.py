"""Objects as a real API server returns them, at the time `ago(0)`."""

from scheduler.engine.clock import SECOND_US, to_rfc3339
from tests.scheduler.builders import START_US, a_node, a_pod

HOUR = 3600


def ago(seconds):
    return to_rfc3339(START_US - seconds * SECOND_US)


def merge(manifest, **parts):
    return manifest | {name: manifest.get(name, {}) | part for name, part in parts.items()}


def condition(name, status, reason="", message="", age=HOUR):
    return {"type": name, "status": status, "reason": reason, "message": message, "lastTransitionTime": ago(age)}


def build(api_version, kind, name, age=HOUR, owner=None, namespace="default", **parts):
    metadata = {"name": name, "uid": name, "creationTimestamp": ago(age), "generation": 1}
    metadata |= {"namespace": namespace} if namespace else {}
    if owner:
        reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True}
        metadata["ownerReferences"] = [reference | dict.fromkeys(("name", "uid"), owner["metadata"]["name"])]
    return merge({"apiVersion": api_version, "kind": kind, "metadata": metadata}, **parts)


def node(name="n1", *conditions, age=HOUR, taints=(), cpu="4", **spec):
    ready = condition("Ready", "True") | {"lastHeartbeatTime": ago(0)}
    shown = {item["type"]: item for item in (ready, *conditions)}
    shown["Ready"] = shown["Ready"] | {"lastHeartbeatTime": ago(0)}
    spec["taints"] = [
        {"effect": "NoSchedule"} | ({"key": taint} if isinstance(taint, str) else taint) for taint in taints
    ]
    return merge(
        a_node(name, cpu), metadata={"creationTimestamp": ago(age)}, spec=spec, status={"conditions": [*shown.values()]}
    )


def pod(name="web", owner=None, age=HOUR, cpu="100m", status=None, **spec):
    return build(
        "v1", "Pod", name, age, owner, metadata={"labels": {"app": "web"}}, spec=a_pod(name, cpu, **spec)["spec"],
        status={"phase": "Pending", "qosClass": "Burstable"} | (status or {}),
    )  # fmt: skip


def unschedulable(name="web", owner=None, **options):
    status = {"conditions": [condition("PodScheduled", "False", "Unschedulable")]}
    return pod(name, owner, status=status, **options)


def assigned(
    name="web", owner=None, *, phase="Running", ready=True, container=None, age=HOUR, more=(), status=None, **options
):
    conditions = [condition("PodScheduled", "True", age=age), condition("Ready", str(ready), age=age), *more]
    shown = {
        "phase": phase,
        "conditions": [*{item["type"]: item for item in conditions}.values()],
        "startTime": ago(age),
    }
    shown["containerStatuses"] = [{"name": "main", "state": {"running": {}}} | (container or {})]
    return pod(name, owner, age, status=shown | (status or {}), **{"nodeName": "n1"} | options)


def waiting(reason, message="", name="web", owner=None, container=None, **options):
    state = {"state": {"waiting": {"reason": reason, "message": message}}} | (container or {})
    phase = "Running" if reason == "CrashLoopBackOff" else "Pending"
    return assigned(name, owner, phase=phase, ready=False, container=state, **options)


def exited(code, reason="Error", restarts=5, age=30):
    return {
        "restartCount": restarts,
        "lastState": {"terminated": {"exitCode": code, "reason": reason, "finishedAt": ago(age)}},
    }


def failed(reason, message="", name="web", owner=None, **options):
    return assigned(name, owner, phase="Failed", ready=False, status={"reason": reason, "message": message}, **options)


def deleted(manifest, age=HOUR, finalizers=()):
    return merge(manifest, metadata={"deletionTimestamp": ago(age), "finalizers": list(finalizers)})


def event(about, reason, message, age=10, severity="Warning", component=""):
    metadata = about["metadata"]
    involved = {"apiVersion": about["apiVersion"], "kind": about["kind"], "name": metadata["name"]}
    involved |= {"namespace": metadata["namespace"]} if "namespace" in metadata else {}
    fields = {"reason": reason, "message": message, "type": severity, "lastTimestamp": ago(age)}
    return (
        build("v1", "Event", f"{metadata['name']}.{reason.lower()}", involvedObject=involved)
        | fields
        | {"reportingComponent": component}
    )


def workload(kind="StatefulSet", name="web", replicas=1, owner=None, status=None, pod_spec=None, age=HOUR, **spec):
    template = {"metadata": {"labels": {"app": name}}, "spec": a_pod(name, "100m")["spec"] | (pod_spec or {})}
    spec |= {"selector": {"matchLabels": {"app": name}}, "template": template}
    spec |= {} if kind in ("DaemonSet", "Job") else {"replicas": replicas}
    if kind == "Job":
        template["spec"]["restartPolicy"] = "Never"
    status = {"observedGeneration": 1} if status is None else {"observedGeneration": 1} | status if status else {}
    return build("batch/v1" if kind == "Job" else "apps/v1", kind, name, age, owner, spec=spec, status=status)


def budget(name="keep", **spec):
    return build("policy/v1", "PodDisruptionBudget", name, spec={"selector": {"matchLabels": {"app": "web"}}} | spec)


def bound_claim(name="data"):
    size, modes = {"storage": "1Gi"}, ["ReadWriteOnce"]
    claim = build(
        "v1", "PersistentVolumeClaim", name, metadata={"annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
        spec={"accessModes": modes, "resources": {"requests": size}, "volumeName": "disk"}, status={"phase": "Bound"},
    )  # fmt: skip
    source = {"csi": {"driver": "disk.test", "volumeHandle": "1"}, "claimRef": {"namespace": "default", "name": name}}
    spec = {"accessModes": modes, "capacity": size} | source
    return [claim, build("v1", "PersistentVolume", "disk", namespace="", spec=spec, status={"phase": "Bound"})]


def attachment(node_name, **status):
    spec = {"attacher": "disk.test", "nodeName": node_name, "source": {"persistentVolumeName": "disk"}}
    return build("storage.k8s.io/v1", "VolumeAttachment", f"to-{node_name}", namespace="", spec=spec, status=status)


MOUNT = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}


def labeled(manifest, labels):
    return merge(manifest, metadata={"labels": manifest["metadata"].get("labels", {}) | labels})


def unapplied(manifest):
    written = {field: value for field, value in manifest.items() if field != "status"}
    return written | {"metadata": {"name": manifest["metadata"]["name"]}}


def containers(**fields):
    return {"containers": [{"name": "main", "image": "app"} | fields]}
