"""What a kubelet does with a pod that a client has put on its node, and that no filter may have checked.

Source: v1.34.1 pkg/kubelet/lifecycle/predicate.go.
"""

from typing import NamedTuple, cast

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.controllers.image_pulls import awaits_image
from scheduler.engine.controllers.kubelet import NO_CONTAINER_STATES, hold_for_claim
from scheduler.engine.controllers.node_lifecycle import hold_for_node
from scheduler.engine.events import EventRecorded
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.plugins.node_ports import conflicts
from scheduler.engine.state.job_failures import count_job_failure
from scheduler.engine.state.node_conditions import tolerates_no_execute
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import is_extended_resource, node_allocatable

_FIRST_RESOURCES = ("pods", "cpu", "memory", "ephemeral-storage")
_UNTOLERATED = "node(s) had taints that the pod didn't tolerate"


class _Rejection(NamedTuple):
    reason: str
    message: str


def find_rejection(state: SimulationState, pod: Pod, node_name: str) -> _Rejection | None:
    """Return the first reason for which the node's kubelet would fail the pod. That of a down node says nothing."""
    residents, wanted = state.cluster.infos[node_name], PodInfo(pod)
    node = cast(Node, residents.node)
    if is_down(node):
        return None
    if shortage := _find_shortage(wanted, residents, node):
        return shortage
    if not wanted.shape.required_node_affinity.matches(node.name, node.labels):
        return _fail_predicate("NodeAffinity", ReasonCode.NODE_AFFINITY.message)
    if any(conflicts(port, residents.ports) for port in wanted.ports):
        return _fail_predicate("NodePorts", ReasonCode.HOST_PORT.message)
    if not tolerates_no_execute(pod, node.taints):
        return _fail_predicate("TaintToleration", _UNTOLERATED)
    return None


def reject_pod(state: SimulationState, pod: Pod, rejection: _Rejection) -> None:
    state.emit(EventRecorded(*get_key("Pod", pod), "Warning", *rejection))
    status: dict[str, object] = {
        "phase": "Failed",
        "reason": rejection.reason,
        "message": f"Pod was rejected: {rejection.message}",
    }
    if awaits_image(pod):
        status |= NO_CONTAINER_STATES | {"conditions": None}
    patch(state, "Pod", pod, {"status": status | {"startTime": to_rfc3339(state.now_us)}})
    count_job_failure(state, pod, "", "", begins=True, ends=True)


def hold_unstartable_pod(state: SimulationState, pod: Pod) -> None:
    """Keep a pod unready if its scheduler has left one of its claims unbound, or if its node is down."""
    if not hold_for_claim(state, pod):
        hold_for_node(state, pod)


def _find_shortage(pod: PodInfo, residents: NodeInfo, node: Node) -> _Rejection | None:
    """A kubelet ignores an extended resource that its node does not have."""
    allocatable = node_allocatable(node)
    requests, used = {**pod.requests, "pods": 1}, {**residents.sum_requests(), "pods": len(residents.pods)}
    for name in dict.fromkeys((*_FIRST_RESOURCES, *sorted(requests))):
        if is_extended_resource(name) and name not in allocatable:
            continue
        requested, taken, capacity = (amounts.get(name, 0) for amounts in (requests, used, allocatable))
        if requested and requested > capacity - taken:
            figures = f"requested: {requested}, used: {taken}, capacity: {capacity}"
            return _Rejection(f"OutOf{name}", f"Node didn't have enough resource: {name}, {figures}")
    return None


def _fail_predicate(name: str, description: str) -> _Rejection:
    return _Rejection(name, f"Predicate {name} failed: {description}")
