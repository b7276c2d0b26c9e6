"""Gives a pod's phase, and its STATUS in `kubectl get pods`.

Source: v1.34.1 pkg/printers/internalversion/printers.go, printPod.
"""

from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.pods import ContainerExit, ContainerState, ContainerStatus, Pod, PodStatus


def get_phase(pod: Pod) -> str:
    """Return the pod's phase. If its manifest has none, a bound pod counts as Running, as no kubelet is simulated."""
    return (pod.status.phase if pod.status else None) or ("Running" if pod.node_name else "Pending")


def is_from_cluster(pod: Pod) -> bool:
    """Return whether a real API server created the pod. Only a server sets the QoS class."""
    return bool(pod.status and pod.status.qos_class)


def format_status(pod: Pod) -> str:
    """Return the pod's STATUS, such as Pending, Init:0/2, CrashLoopBackOff or Evicted.

    Two answers assume the work of a component that is not simulated. The gates decide on SchedulingGated, not the
    condition that reports them. A pod that has Succeeded is Completed even without its containers' states.
    """
    status = pod.status or PodStatus()
    reason = status.reason if isinstance(status.reason, str) else ""
    if pod.is_terminating and reason == "NodeLost":
        return "Unknown"
    if pod.is_terminating and not pod.is_finished:
        return "Terminating"
    if pod.spec.scheduling_gates and not pod.node_name:
        return "SchedulingGated"
    initialization = _format_initialization(pod, status)
    if initialization and not _has_condition(status, "Initialized"):
        return initialization
    phase = "Completed" if status.phase == "Succeeded" else get_phase(pod)
    return _format_containers(status) or initialization or reason or phase


def _format_initialization(pod: Pod, status: PodStatus) -> str:
    """Describe the first init container that holds up the pod, or return ""."""
    initializers = pod.spec.init_containers or ()
    for index, container in enumerate(status.init_container_statuses or ()):
        ending = _get_exit(container)
        if container.state is None or (ending and not ending.exit_code):
            continue
        reason = _read_reason(container)
        is_sidecar = any(item.name == container.name and item.restart_policy == "Always" for item in initializers)
        has_started = container.started is True or (container.started is None and not reason)  # a dump may omit it
        if is_sidecar and has_started:
            continue
        if reason in ("", "PodInitializing"):
            return f"Init:{index}/{len(initializers)}"
        return f"Init:{reason}"
    return ""


def _format_containers(status: PodStatus) -> str:
    """Describe the first container that waits or has terminated, or return ""."""
    containers = status.container_statuses or ()
    reason = next(filter(None, map(_read_reason, containers)), "")
    if reason != "Completed":
        return reason
    if not any(container.ready is True and not _read_reason(container) for container in containers):
        return reason
    return "Running" if _has_condition(status, "Ready") else "NotReady"


def _read_reason(container: ContainerStatus) -> str:
    """Return why a container waits or has terminated, or ""."""
    if isinstance(container.state, ContainerState) and isinstance(container.state.waiting, dict):
        return read_field(container.state.waiting.get("reason"), str, "")
    ending = _get_exit(container)
    if ending is None:
        return ""
    if reason := read_field(ending.reason, str, ""):
        return reason
    if signal := read_field(ending.signal, int, 0):
        return f"Signal:{signal}"
    return f"ExitCode:{read_field(ending.exit_code, int, 0)}"


def _get_exit(container: ContainerStatus) -> ContainerExit | None:
    if isinstance(container.state, ContainerState) and isinstance(container.state.terminated, ContainerExit):
        return container.state.terminated
    return None


def _has_condition(status: PodStatus, name: str) -> bool:
    return any(condition.type == name and condition.status == "True" for condition in status.conditions or ())
