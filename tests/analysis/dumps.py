"""Builds the objects of a real cluster's dump that was read at `NOW_US`. Times are seconds from then."""

from scheduler.analysis.playing.dry_run import dry_run
from scheduler.engine.clock import SECOND_US, format_second
from scheduler.engine.commands import UpdateObject
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.simulation.batch import START_US, load_simulation
from scheduler.engine.simulation.driver import Budget
from tests.what_if import manifests as build

NOW_US, OLD = START_US, -86_400
_UID = "00000000-0000-0000-0000-000000000000"


def at(seconds):
    return format_second(NOW_US + seconds * SECOND_US)


def condition(name, status, seconds=OLD, **fields):
    return {"type": name, "status": status, "lastTransitionTime": at(seconds), **fields}


def node(name, ready="True", since=OLD, tainted=None, **metadata):
    """`tainted` is when it got the NoExecute taint of an unreachable node."""
    effects = () if tainted is None else ("NoSchedule", "NoExecute")
    taints = [{"key": build.UNREACHABLE, "effect": effect, "timeAdded": at(tainted)} for effect in effects]
    status = {"conditions": [condition("Ready", ready, since)]}
    return merge_patch(build.node(name, taints=taints), {"metadata": metadata, "status": status})


def running(since=OLD, ready="True", changed=None):
    """Return the status of a pod whose container is ready. `changed` is when its condition Ready was last set."""
    conditions = [condition(name, "True", since) for name in ("PodScheduled", "ContainersReady")]
    conditions.append(condition("Ready", ready, since if changed is None else changed))
    containers = [{"name": "app", "ready": True, "state": {"running": {}}}]
    return {"phase": "Running", "qosClass": "Burstable", "conditions": conditions, "containerStatuses": containers}


def waiting(since, reason="ContainerCreating", **container):
    conditions = [condition("PodScheduled", "True", since), condition("Ready", "False", since, reason="Unready")]
    containers = [{"name": "app", "ready": False, "state": {"waiting": {"reason": reason}}, **container}]
    return {"phase": "Pending", "qosClass": "Burstable", "conditions": conditions, "containerStatuses": containers}


def workload(*pods, kind="Deployment", replicas=None, status=None, cpu="1", **spec):
    """Return the workload web with a pod for each (node, status). Its status has seen them."""
    wanted = len(pods) if replicas is None else replicas
    objects = build.running(build.workload(kind, "web", wanted, cpu, **spec), *(name for name, _ in pods))
    statuses = iter(given for _, given in pods)
    reported = {"observedGeneration": 1, "replicas": len(pods)} | (status or {})
    for manifest in objects:
        is_pod = manifest["kind"] == "Pod"
        manifest["metadata"] |= {"creationTimestamp": at(OLD)} | ({"uid": _UID} if is_pod else {"generation": 1})
        manifest["status"] = next(statuses) if is_pod else reported
    return objects


def warning(kind, name, reason, message, seconds=0):
    about = {"apiVersion": "v1" if kind == "Pod" else "apps/v1", "kind": kind, "name": name, "namespace": "default"}
    event = {"apiVersion": "v1", "kind": "Event", "metadata": {"name": "event", "namespace": "default"}}
    fields = {"type": "Warning", "reason": reason, "message": message, "lastTimestamp": at(seconds)}
    return event | fields | {"involvedObject": about}


def load(objects):
    return load_simulation(objects, {})


def play(state, *patches):
    """Return the state at the end of Run, after edits with these merge patches."""
    keys = map(identify_manifest, patches)
    edits = [
        UpdateObject(key[0], merge_patch(state.get_manifest(key), one)) for key, one in zip(keys, patches, strict=True)
    ]
    run = dry_run(state, edits, Budget(steps=300))
    assert not run.is_exhausted
    return run.after
