"""Restarts the containers of a failing pod whose `restartPolicy` is OnFailure. The pod keeps its room.

A crash loop never ends, so it is followed only as long as a Job may count it.
Source: v1.34.1 pkg/kubelet/kuberuntime, doBackOff.
"""

from scheduler.engine.clock import SECOND_US, duration_us, format_second, to_rfc3339
from scheduler.engine.events import EventRecorded
from scheduler.engine.objects import Container, Pod, Workload
from scheduler.engine.objects.base import Manifest, get_key, namespace_of, read_field
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import ContainerState, PodCondition, build_condition_patch, count_restarts
from scheduler.engine.state.disruption import sync_simulated_budgets
from scheduler.engine.state.objects import patch
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import get_pod_node
from scheduler.engine.values.endings import DURATION_ANNOTATION, read_exit_code

MAX_JOB_RESTARTS = 100
"""After this many restarts, the pods of a Job with a higher `backoffLimit` stay as they are."""
_BACK_OFF = "CrashLoopBackOff"
_FIRST_BACKOFF_SECONDS, _LONGEST_BACKOFF_SECONDS = 10, 300
_RESET_US = 600 * SECOND_US  # a container that has run for longer restarts at once


def restarts_on_failure(pod: Pod) -> bool:
    return pod.spec.restart_policy == "OnFailure" and bool(read_exit_code(pod.annotations))


def restart_containers(state: SimulationState, pod: Pod) -> None:
    """Take the next step of a crash loop: let the container fail, or start it again. The first restart is at once."""
    restarts, now = count_restarts(pod), format_second(state.now_us)
    waits = bool(restarts) and not is_backing_off(pod) and _measure_run_us(pod) <= _RESET_US
    container: Manifest = {"restartCount": restarts + (not waits), "ready": not waits, "started": not waits}
    if waits:
        message = f"back-off {_measure_backoff_seconds(restarts)}s restarting failed container"
        container["state"] = {"waiting": {"reason": _BACK_OFF, "message": message}}
    else:
        container["state"] = {"running": {"startedAt": now}}
    ended_us = state.now_us - is_backing_off(pod) * _measure_backoff_seconds(restarts) * SECOND_US
    ending = {"exitCode": read_exit_code(pod.annotations), "reason": "Error", "finishedAt": format_second(ended_us)}
    container["lastState"] = {"terminated": ending | {"startedAt": format_second(ended_us - _measure_run_us(pod))}}
    failing, *others = pod.spec.containers or []
    running = {"restartCount": 0, "ready": True, "started": True, "state": {"running": {}}}
    statuses = [_name_container(failing) | container, *(_name_container(other) | running for other in others)]
    patch(state, "Pod", pod, {"status": {"containerStatuses": statuses} | _build_readiness(state, pod, not waits)})
    if waits:
        state.emit(EventRecorded(*get_key("Pod", pod), "Warning", "BackOff", "Back-off restarting failed container"))
    sync_simulated_budgets(state, namespace_of(pod))


def _name_container(container: Container) -> Manifest:
    return {"name": container.name, "image": container.image or "", "imageID": ""}


def _build_readiness(state: SimulationState, pod: Pod, is_ready: bool) -> Manifest:
    """Return the conditions as a patch of the status. Those of a pod whose node is down stay as they are."""
    if (node := get_pod_node(state, pod)) and is_down(node):
        return {}
    reason = None if is_ready else "ContainersNotReady"
    condition = PodCondition("Ready", str(is_ready), reason, last_transition_time=to_rfc3339(state.now_us))
    status: Manifest = build_condition_patch(pod, condition)["status"]
    return status


def is_restart(old: Pod, new: Pod) -> bool:
    """Return whether a pod's change is a step of `restart_containers`."""
    if not restarts_on_failure(new) or not count_restarts(new):
        return False
    return (count_restarts(old), is_backing_off(old)) != (count_restarts(new), is_backing_off(new))


def measure_next_step_us(state: SimulationState, pod: Pod) -> int | None:
    """Return the µs until the next step of a pod that has just taken one, or None if its loop is not followed."""
    restarts, run_us = count_restarts(pod), _measure_run_us(pod)
    if is_backing_off(pod):
        return _measure_backoff_seconds(restarts) * SECOND_US if _is_counted(state, pod) else None
    return run_us if run_us <= _RESET_US or _is_counted(state, pod) else None


def is_backing_off(pod: Pod) -> bool:
    """Return whether the first container, which is the one that fails in a simulation, waits for its restart."""
    current = pod.status.container_statuses[0].state if pod.status and pod.status.container_statuses else None
    waiting = current.waiting if isinstance(current, ContainerState) else None
    return isinstance(waiting, dict) and waiting.get("reason") == _BACK_OFF


def _is_counted(state: SimulationState, pod: Pod) -> bool:
    owner = controller_of(pod)
    job = state.cluster.get(*owner) if owner is not None and owner[0] == "Job" else None
    if not isinstance(job, Workload):
        return False
    return count_restarts(pod) * max(read_field((job.status or {}).get("active"), int, 1), 1) < MAX_JOB_RESTARTS


def _measure_run_us(pod: Pod) -> int:
    return duration_us(pod.annotations.get(DURATION_ANNOTATION, "")) or 0


def _measure_backoff_seconds(restarts: int) -> int:
    return min(_FIRST_BACKOFF_SECONDS << min(max(restarts - 1, 0), 10), _LONGEST_BACKOFF_SECONDS)
