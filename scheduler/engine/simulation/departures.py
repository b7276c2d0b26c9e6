"""Ends the pods whose `podium.dev/duration` or deadline is over, and counts them for their Jobs."""

from scheduler.engine.clock import format_second
from scheduler.engine.controllers.container_restarts import restart_containers, restarts_on_failure
from scheduler.engine.controllers.creation import record_event
from scheduler.engine.controllers.jobs import expire_job
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.objects import Pod, Workload
from scheduler.engine.objects.base import Manifest, get_key
from scheduler.engine.objects.pods import DEADLINE_EXCEEDED, is_stopping
from scheduler.engine.state.disruption import sync_simulated_budgets
from scheduler.engine.state.job_failures import JOB_BACKOFF, KILLED, count_failed_exit
from scheduler.engine.state.job_status import (
    COMPLETED_INDEXES,
    add_index,
    get_pod_index,
    has_conditions,
    is_indexed,
    set_completed_indexes,
)
from scheduler.engine.state.objects import patch
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.removal import remove
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import is_orphaned
from scheduler.engine.state.termination import remove_stopped_pod
from scheduler.engine.values.endings import read_exit_code

_PAST_DEADLINE = "Pod was active on the node longer than the specified deadline"


def end_due_pods(state: SimulationState) -> None:
    for key in state.departures.take_due(state.now_us):
        if (pod := state.pods.get(key)) is None:  # another of them owned it
            continue
        if is_orphaned(state, pod):  # no kubelet is left to report its end
            continue
        if is_stopping(pod):
            remove_stopped_pod(state, pod)
        elif restarts_on_failure(pod) and pod.spec.containers:
            restart_containers(state, pod)
        elif (exit_code := read_exit_code(pod.annotations)) is not None:
            _finish_pod(state, pod, exit_code)
        else:
            record_pod_completion(state, pod)
            remove(state, *get_key("Pod", pod), cause="completed", is_immediate=True)


def enforce_deadlines(state: SimulationState) -> None:
    """Fail the pods and Jobs that have reached their `activeDeadlineSeconds`, even while controllers are off."""
    while state.departures.is_running and (key := state.active_deadlines.first(state.now_us)) is not None:
        if key[0] == "Job":
            expire_job(state, key)
            continue
        explanation = {"reason": DEADLINE_EXCEEDED, "message": _PAST_DEADLINE}
        _finish_pod(state, state.pods[f"{key[1]}/{key[2]}"], KILLED, explanation)
        record_event(state, key, "Normal", DEADLINE_EXCEEDED, _PAST_DEADLINE)


def record_pod_completion(state: SimulationState, pod: Pod) -> None:
    """Increment the succeeded count of the Job that owns this pod, if any, when the pod's lifetime ends."""
    if (job := _find_job(state, pod)) and (state.owners is not None or has_conditions(job)):
        _count_success(state, job, pod)


def _find_job(state: SimulationState, pod: Pod) -> Workload | None:
    owner = controller_of(pod)
    job = state.cluster.get(*owner) if owner is not None and owner[0] == "Job" else None
    return job if isinstance(job, Workload) else None


def _count_success(state: SimulationState, job: Workload, pod: Pod) -> None:
    fields: Manifest = {"status": {"succeeded": read_status_count(status_of(job), "succeeded") + 1}}
    if is_indexed(job) and get_pod_index(pod):
        fields["status"] = set_completed_indexes(job, add_index(job, COMPLETED_INDEXES, pod))
    if JOB_BACKOFF in job.annotations:
        fields["metadata"] = {"annotations": {JOB_BACKOFF: None}}
    patch(state, "Job", job, fields)


def _finish_pod(state: SimulationState, pod: Pod, exit_code: int, explanation: Manifest | None = None) -> None:
    """The Job counts the pod even while controllers are off, because it does not look at finished pods later."""
    status = _build_final_status(pod, exit_code, format_second(state.now_us))
    patch(state, "Pod", pod, {"status": status | (explanation or {})})
    job = _find_job(state, pod)
    if job and exit_code:
        count_failed_exit(state, job, pod, exit_code)
    elif job:
        _count_success(state, job, pod)
    sync_simulated_budgets(state, get_key("Pod", pod)[1])


def _build_final_status(pod: Pod, exit_code: int, now: str) -> Manifest:
    ending = {"exitCode": exit_code, "reason": "Error" if exit_code else "Completed", "finishedAt": now}
    reason = "PodFailed" if exit_code else "PodCompleted"
    unready = {"status": "False", "reason": reason, "lastTransitionTime": now}
    return {
        "phase": "Failed" if exit_code else "Succeeded",
        "conditions": [
            {"type": "PodScheduled", "status": "True"},
            *({"type": name, **unready} for name in ("Ready", "ContainersReady")),
        ],
        "containerStatuses": [
            {"name": container.name, "state": {"terminated": dict(ending)}} for container in pod.spec.containers or ()
        ],
    }
