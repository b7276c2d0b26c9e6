"""Says what a kubelet would report of a pod. The simulation stores a bound pod as Running before it has started."""

from collections.abc import Callable

from msgspec.structs import replace

from scheduler.engine.controllers.kubelet import VOLUME_FAILURES
from scheduler.engine.objects.pod_status import get_phase, is_from_cluster
from scheduler.engine.objects.pods import ContainerState, ContainerStatus, Pod, PodStatus, get_ready_condition
from scheduler.engine.state.disruption import has_started
from scheduler.engine.state.state import SimulationState


def find_waiting_reason(pod: Pod, load_state: Callable[[], SimulationState]) -> str:
    """Return why the containers of a bound pod wait, or "" if they do not, or if its manifest has their states.

    Most manifests decide it alone, and a past state is costly to load.
    """
    if not pod.node_name or (pod.status and any(item.state for item in pod.status.container_statuses or ())):
        return ""
    if not _is_starting(pod, load_state):
        return ""
    return "PodInitializing" if pod.spec.init_containers else "ContainerCreating"


def _is_starting(pod: Pod, load_state: Callable[[], SimulationState]) -> bool:
    phase = get_phase(pod)
    if phase == "Pending" and is_from_cluster(pod):  # its real kubelet has not reported it, and may be down
        return False
    if phase == "Pending":  # a missing node has no kubelet to start it
        return load_state().cluster.get("Node", "", pod.node_name) is not None
    if phase != "Running":
        return False
    if readiness := get_ready_condition(pod):
        return readiness.reason in VOLUME_FAILURES
    state = load_state()
    return pod.key not in state.pods or not has_started(state, pod.key)


def report_pod(state: SimulationState, pod: Pod) -> Pod:
    """Return the pod for `get_phase` and `format_status`: one that is starting is Pending, and its containers wait."""
    if not (reason := find_waiting_reason(pod, lambda: state)):
        return pod
    waiting = [ContainerStatus(state=ContainerState(waiting={"reason": reason}))]  # the first one decides
    stored = pod.status or PodStatus()
    initializers = (stored.init_container_statuses or waiting) if pod.spec.init_containers else None
    status = replace(stored, phase="Pending", container_statuses=waiting, init_container_statuses=initializers)
    return replace(pod, status=status)
