"""What a kubelet does with a pod that has come to its node, and that no filter may have checked.

Source: v1.34.1 pkg/kubelet/lifecycle/predicate.go.
"""

from typing import NamedTuple

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.controllers.critical_pods import choose_victims, is_critical
from scheduler.engine.controllers.image_pulls import awaits_image
from scheduler.engine.controllers.kubelet import NO_CONTAINER_STATES
from scheduler.engine.events import EventRecorded
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.objects import Node, ObjectKey, Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pod_status import is_from_cluster
from scheduler.engine.objects.pods import has_failed, is_active
from scheduler.engine.plugins.node_ports import conflicts
from scheduler.engine.state.allocations import find_shortage
from scheduler.engine.state.job_failures import count_job_failure
from scheduler.engine.state.node_conditions import tolerates_no_execute
from scheduler.engine.state.objects import iterate_controlled_pods, patch
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import preempt_pod

_UNTOLERATED = "node(s) had taints that the pod didn't tolerate"
_REASONS = ("OutOf", "NodeAffinity", "NodePorts", "TaintToleration")
_MAX_REJECTED_JOB_PODS = 100


class Rejection(NamedTuple):
    reason: str
    message: str


def is_new_to_kubelet(pod: Pod) -> bool:
    """Return whether a pod that is written with its node has yet to be admitted there, for all its status says."""
    return is_active(pod) and not is_from_cluster(pod) and not (pod.status and pod.status.start_time)


def find_rejection(state: SimulationState, pod: Pod, node_name: str) -> Rejection | None:
    """Return the first reason for which the node's kubelet would fail the pod, which may be on that node already.

    A node that is down or missing rejects nothing. Nor does a shortage count that `make_room` would end.
    """
    node, wanted = state.cluster.get("Node", "", node_name), PodInfo(pod)
    if not isinstance(node, Node) or is_down(node):
        return None
    if (shortage := find_shortage(state, pod, node)) and not choose_victims(state, pod, node):
        return Rejection(f"OutOf{shortage.resource}", shortage.describe())
    if not wanted.shape.required_node_affinity.matches(node.name, node.labels):
        return _fail_predicate("NodeAffinity", ReasonCode.NODE_AFFINITY.message)
    others = state.cluster.pods_on(node_name) if wanted.ports else ()
    taken = {port for other in others if other.key != wanted.key for port in other.ports}
    if any(conflicts(port, taken) for port in wanted.ports):
        return _fail_predicate("NodePorts", ReasonCode.HOST_PORT.message)
    if not tolerates_no_execute(pod, node.taints):
        return _fail_predicate("TaintToleration", _UNTOLERATED)
    return None


def make_room(state: SimulationState, pod: Pod) -> None:
    """Preempt the pods that stand in the way of a critical pod which has come to its node, unless it is rejected."""
    node = state.cluster.get("Node", "", pod.node_name) if is_critical(pod) else None
    if not isinstance(node, Node) or is_down(node) or find_rejection(state, pod, node.name):
        return
    for victim in choose_victims(state, pod, node):
        if victim.key in state.pods:  # another victim may have owned it
            message = f"The kubelet needs its room for the critical pod {pod.key}"
            state.emit(EventRecorded(*get_key("Pod", victim), "Warning", "Preempting", message))
            preempt_pod(state, victim, pod.key, seconds=0)


def reject_pod(state: SimulationState, pod: Pod, rejection: Rejection) -> None:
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


def is_rejected(pod: Pod) -> bool:
    return has_failed(pod) and str(pod.status and pod.status.reason).startswith(_REASONS)


def has_enough_rejected_pods(state: SimulationState, owner: ObjectKey) -> bool:
    """Return whether a controller should wait instead of creating another pod that a kubelet rejects.

    A real one goes on for ever. One such pod shows that, but a Job needs more to reach its `backoffLimit`.
    """
    rejected = sum(map(is_rejected, iterate_controlled_pods(state, owner)))
    return rejected >= (_MAX_REJECTED_JOB_PODS if owner[0] == "Job" else 1)


def _fail_predicate(name: str, description: str) -> Rejection:
    return Rejection(name, f"Predicate {name} failed: {description}")
