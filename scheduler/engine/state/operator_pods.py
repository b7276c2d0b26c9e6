"""What operators do about their pods: which they replace, and how they promote a replica, as CloudNativePG does."""

from collections.abc import Collection, Iterable
from typing import cast

from scheduler.engine.events import EventRecorded
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.base import get_controller, get_key, namespace_of
from scheduler.engine.objects.pods import is_active
from scheduler.engine.operators.table import Operator, find_operator
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState

SWITCHOVER = "Switchover"
"""The reason of the event that is recorded when a replica becomes the primary."""


def find_pod_operator(pod: Pod) -> Operator | None:
    """Return the table's entry for the pod's controller, if it says how a deleted pod is replaced."""
    owner = get_controller(pod)
    operator = find_operator(owner.api_version, owner.kind) if owner else None
    return operator if operator and operator.replaces else None


def is_stateful(pod: Pod) -> bool:
    """Return whether the pod's replacement has its name, and so must wait until the pod is gone."""
    if operator := find_pod_operator(pod):
        return operator.replaces == "SameName"
    return (owner := get_controller(pod)) is not None and owner.kind == "StatefulSet"


def has_switchovers(state: SimulationState) -> bool:
    """Return whether any pod has an operator that switches primaries over."""
    return bool(state.cluster.group_keys("Pod", _has_switchover))


def _has_switchover(pod: Pod) -> bool:
    return (operator := find_pod_operator(pod)) is not None and operator.switchover is not None


def switch_primaries(state: SimulationState, pods: Iterable[Pod], lost: Collection[str] = ()) -> None:
    """Swap the role label of each primary among these pods with a replica's. Their nodes are cordoned or `lost`."""
    for pod in pods:
        operator = find_pod_operator(pod)
        if operator is None or operator.switchover is None:
            continue
        primary, roles = state.pods[pod.key], operator.switchover
        if successor := find_successor(state, primary, lost):
            message = f"The operator switches the primary over from {primary.key} to {successor.name}."
            state.emit(EventRecorded(*get_key("Pod", primary), "Normal", SWITCHOVER, message))
            for member, role in ((primary, roles.replica), (successor, roles.primary)):
                patch(state, "Pod", member, {"metadata": {"labels": {roles.label: role}}})


def find_successor(state: SimulationState, pod: Pod, lost: Collection[str] = ()) -> Pod | None:
    """Return the replica that can take over now, if the pod is a primary.

    A primary whose node is only cordoned waits until every replica is ready on another node.
    """
    operator = find_pod_operator(pod)
    roles = operator.switchover if operator else None
    if roles is None or pod.labels.get(roles.label) != roles.primary:
        return None
    peers = filter(is_active, cast(list[Pod], state.list_namespace("Pod", namespace_of(pod))))
    replicas = [peer for peer in peers if peer.key != pod.key and get_controller(peer) == get_controller(pod)]
    ready = [peer for peer in replicas if is_ready(state, peer) and peer.node_name not in (pod.node_name, *lost)]
    if lost:
        return next(iter(ready), None)
    if len(ready) < len(replicas):
        return None
    return next((peer for peer in ready if _is_schedulable(state, peer.node_name)), None)


def _is_schedulable(state: SimulationState, name: str) -> bool:
    node = state.cluster.get("Node", "", name)
    return isinstance(node, Node) and not node.spec.unschedulable
