"""Decides whether a pod's kubelet can confirm that the pod has stopped."""

from scheduler.engine.clock import SECOND_US, parse_time
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.nodes import get_readiness, is_down
from scheduler.engine.objects.pods import is_stopping
from scheduler.engine.state.node_conditions import is_out_of_service
from scheduler.engine.state.policies import GRACE_US
from scheduler.engine.state.state import SimulationState

STUCK_US = 600 * SECOND_US
"""How long after its grace period a pod counts as stuck. A working kubelet needs seconds."""
FORCED_DELETION_RISK = (
    "If a pod still runs on the node, its replacement means two running copies, which can corrupt data."
)


def get_pod_node(state: SimulationState, pod: Pod) -> Node | None:
    node = state.cluster.get("Node", "", pod.node_name)
    return node if isinstance(node, Node) else None


def is_orphaned(state: SimulationState, pod: Pod) -> bool:
    """Return whether the pod's node was deleted, and the garbage collector has yet to delete the pod."""
    return state.node_timers.evictions.get_due_us(pod.key) is not None and get_pod_node(state, pod) is None


def get_grace_seconds(pod: Pod) -> int:
    seconds = read_field(pod.spec.termination_grace_period_seconds, int, GRACE_US // SECOND_US)
    return 1 if seconds < 0 else seconds


def is_cut_off(state: SimulationState, pod: Pod) -> bool:
    """Return whether the pod's node is unreachable, so that no kubelet can confirm that the pod has stopped."""
    node = get_pod_node(state, pod)
    return node is not None and get_readiness(node) == "Unknown"


def is_deletion_overdue(state: SimulationState, pod: Pod) -> bool:
    """Return whether a real cluster reported the pod as Terminating, and its grace period ended long ago."""
    end_us = parse_time(pod.metadata.deletion_timestamp)
    return end_us is not None and end_us + STUCK_US < state.now_us and not is_stopping(pod)


def needs_forced_deletion(state: SimulationState, pod: Pod) -> bool:
    """Return whether removing the pod at once passes over the kubelet of a node that is not ready."""
    node = get_pod_node(state, pod)
    return node is not None and is_down(node) and not pod.is_finished and not is_out_of_service(node)


def never_stops(state: SimulationState, pod: Pod) -> bool:
    """Return whether an eviction or an unforced deletion leaves the pod Terminating until its node changes."""
    if not needs_forced_deletion(state, pod):
        return False
    if is_cut_off(state, pod):
        return is_stopping(pod) or bool(get_grace_seconds(pod))
    return is_deletion_overdue(state, pod)


def describe_node_failure(state: SimulationState, *pods: Pod) -> str:
    """Return "unreachable" or "not ready", for pods whose nodes are all down."""
    return "unreachable" if all(is_cut_off(state, pod) for pod in pods) else "not ready"
