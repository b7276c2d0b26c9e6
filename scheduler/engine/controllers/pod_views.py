"""Converts a simulation's pods to the `OwnedPod` views that workload controllers work on."""

from functools import lru_cache

import msgspec

from scheduler.engine.clock import from_rfc3339
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.objects.pods import get_ready_condition
from scheduler.engine.objects.uniteddeployment import RESERVED_LABEL
from scheduler.engine.queue.entry import UNSCHEDULABLE
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.job_status import get_pod_index
from scheduler.engine.state.objects import owners_of
from scheduler.engine.state.owners import Owners
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.daemon_template import get_target_node
from scheduler.engine.workloads.deletion_order import get_deletion_cost
from scheduler.engine.workloads.in_place import is_updating_in_place
from scheduler.engine.workloads.indexes import INDEX_LABEL
from scheduler.engine.workloads.owned import OwnedPod, OwnedPods
from scheduler.engine.workloads.pod_identity import REVISION_HASH


def owned_pods(
    state: SimulationState, owner: ObjectKey, label: str = REVISION_HASH, owners: Owners | None = None
) -> OwnedPods:
    """Return the pods that a workload owns. `label` is the pod label that holds the revision.

    The collection is cached and changes with the simulation, so use it at once and do not keep it.
    """
    is_daemon, pods, namespace = owner[0] == "DaemonSet", state.pods, owner[1]

    def read(name: str) -> OwnedPod | None:
        pod = pods.get(f"{namespace}/{name}")
        return owned_pod(state, pod, label, is_daemon=is_daemon) if pod is not None else None

    return (owners or owners_of(state, owner[1])).get_pod_cache(owner, label).refresh(read)


def shorten_as_pods_do(state: SimulationState, owner: ObjectKey, name: str) -> str:
    """OpenKruise may label pods with only the hash."""
    short_hash, labels = name.rpartition("-")[2], owned_pods(state, owner).revisions
    return short_hash if short_hash in labels and name not in labels else name


def owned_pod(state: SimulationState, pod: Pod, label: str, *, is_daemon: bool = False) -> OwnedPod:
    """Convert a pod to a controller's view of it, reading its revision from `label` and, for a daemon, its
    target node.
    """
    metadata, status, labels, ready = pod.metadata, pod.status, pod.labels, get_ready_condition(pod)
    node = pod.node_name
    since = ready.last_transition_time if ready is not None else None
    readiness = None if ready is None else ready.status == "True"
    if ready is None and node and is_ready(state, pod):  # it was written or bound without a condition
        readiness = True
    return OwnedPod(
        name=metadata.name,
        phase=(status and status.phase) or ("Running" if node and readiness is not None else "Pending"),
        created_us=_parse_time(metadata.creation_timestamp),
        node_name=node,
        unschedulable=not node and _is_unschedulable(state, pod.key),
        ready=readiness,
        ready_since_us=_parse_time(since) or 0,
        revision=get_pod_index(pod) if label == INDEX_LABEL else labels.get(label, ""),
        reserved=labels.get(RESERVED_LABEL, ""),
        deleting=pod.is_terminating,
        deletion_cost=get_deletion_cost(pod),
        meant_for=(node or get_target_node(msgspec.to_builtins(pod.spec))) if is_daemon else "",
        updating_in_place=(ready is None or ready.status != "True") and is_updating_in_place(pod),
        labels=labels,
    )


def _is_unschedulable(state: SimulationState, key: str) -> bool:
    """Return whether a pending pod's PodScheduled condition would be Unschedulable, which outlasts retries."""
    return key in state.messages or (
        (queued := state.queue.get_queued(key)) is not None and queued.place == UNSCHEDULABLE
    )


@lru_cache(maxsize=4096)  # many pods share timestamps, and each reconcile parses them again
def _parse_time(text: str | None) -> int | None:
    return from_rfc3339(text) if text else None
