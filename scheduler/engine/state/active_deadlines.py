"""The timers of the `activeDeadlineSeconds` of pods and Jobs. They are set while events are applied, and emit none.

Source: v1.34.1 pkg/kubelet/active_deadline.go, pkg/controller/job.
"""

from scheduler.engine.clock import LATEST_US, SECOND_US, parse_time
from scheduler.engine.objects import Node, ObjectKey, Pod, Workload
from scheduler.engine.objects.base import get_key, read_field
from scheduler.engine.objects.pod_status import is_from_cluster
from scheduler.engine.objects.pods import is_active
from scheduler.engine.state.job_status import is_simulated_job
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import STUCK_US, get_pod_node, is_cut_off


def track_pod_deadline(state: SimulationState, old: Pod | None, pod: Pod) -> None:
    """Set or clear the timer of a pod that has changed from `old`, which is None for a new one."""
    if old is None or _find_pod_deadline_us(state, old) != _find_pod_deadline_us(state, pod):
        _set_pod_timer(state, pod, is_new=old is None)


def track_node_deadlines(state: SimulationState, node: Node, *, is_new: bool = False) -> None:
    """Set or clear the timers of a node's pods, after its kubelet has come or gone."""
    for info in state.cluster.pods_on(node.name):
        if info.pod.spec.active_deadline_seconds is not None:
            _set_pod_timer(state, info.pod, is_new=is_new)


def track_job_deadline(state: SimulationState, old: Workload | None, job: Workload) -> None:
    """Set or clear the timer of a Job that has changed from `old`, which is None for a new one."""
    due_us = _find_job_deadline_us(job)
    if due_us != (old and _find_job_deadline_us(old)):
        _set_timer(state, get_key("Job", job), due_us, is_new=old is None)


def _set_pod_timer(state: SimulationState, pod: Pod, *, is_new: bool) -> None:
    has_kubelet = get_pod_node(state, pod) is not None and not is_cut_off(state, pod)
    _set_timer(state, get_key("Pod", pod), _find_pod_deadline_us(state, pod) if has_kubelet else None, is_new=is_new)


def _set_timer(state: SimulationState, key: ObjectKey, due_us: int | None, *, is_new: bool) -> None:
    """Replace an object's timer. One that arrives long overdue gets none, as its real cluster has not ended it."""
    state.active_deadlines.remove(key)
    if due_us is not None and due_us <= LATEST_US and not (is_new and due_us + STUCK_US < state.now_us):
        state.active_deadlines.mark(key, max(due_us, state.now_us))


def _find_pod_deadline_us(state: SimulationState, pod: Pod) -> int | None:
    """Return when the pod's time is over. One that was written with its node has run since its creation."""
    seconds = read_field(pod.spec.active_deadline_seconds, int, 0)
    if seconds <= 0 or not pod.node_name or not is_active(pod):
        return None
    created = None if is_from_cluster(pod) else pod.metadata.creation_timestamp
    since_us = parse_time((pod.status and pod.status.start_time) or created)
    return (state.start_us if since_us is None else since_us) + seconds * SECOND_US


def _find_job_deadline_us(job: Workload) -> int | None:
    """Return when the Job's time is over. A resumed one has a new start only once it has lost its condition."""
    seconds = job.spec.active_deadline_seconds
    if not isinstance(seconds, int) or job.is_finished or job.metadata.deletion_timestamp or not is_simulated_job(job):
        return None
    if job.spec.suspend or job.find_condition("Suspended"):
        return None
    since_us = parse_time(read_field((job.status or {}).get("startTime"), str, ""))
    return None if since_us is None else since_us + seconds * SECOND_US
