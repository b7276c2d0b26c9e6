"""Reconciles a Job. Source: v1.34.1 pkg/controller/job.

Every Job creates the same pods. One that has an exit code, a deadline, a success policy or a `nodeName` also gets
times and conditions. Any other, such as most imported ones, only keeps its counts and indexes.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import cast

from msgspec.structs import replace

from scheduler.engine.admission.rejections import Denied
from scheduler.engine.clock import LATEST_US, format_second
from scheduler.engine.controllers.creation import make_pod, record_event, spec_of
from scheduler.engine.controllers.job_cleanup import clean_up_job, follow_job_end
from scheduler.engine.controllers.names import generate_name
from scheduler.engine.controllers.pod_views import owned_pods
from scheduler.engine.controllers.sets import build_pod_creator
from scheduler.engine.controllers.writing import apply_actions, delete_pods, read_status_count, status_of, write_status
from scheduler.engine.events import ReconcilePlanned
from scheduler.engine.objects import ObjectKey, Workload, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.job_failures import (
    JOB_BACKOFF,
    awaits_stopped_pods,
    enforce_backoff_limit,
    find_failure,
    measure_creation_delay,
)
from scheduler.engine.state.job_status import (
    COMPLETED_INDEXES,
    FAILED_INDEXES,
    find_expiry_us,
    find_met_success_rule,
    has_conditions,
    is_indexed,
    is_simulated_job,
    read_indexes,
    set_completed_indexes,
    set_condition,
)
from scheduler.engine.state.policies import Policies
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import has_cut_off_pod
from scheduler.engine.values.endings import read_job_ending
from scheduler.engine.values.suffixes import MAX_PREFIX_LENGTH
from scheduler.engine.workloads.actions import PodCreation, PodDeletion, ReconcileActions
from scheduler.engine.workloads.indexes import INDEX_LABEL
from scheduler.engine.workloads.job import plan_job
from scheduler.engine.workloads.owned import OwnedPods

COMPLETIONS_REACHED = "CompletionsReached", "Reached expected number of succeeded pods"
_RECORDED_FIELDS = ("failed", COMPLETED_INDEXES, FAILED_INDEXES)  # the pods that they count may be gone
_DEADLINE_EXCEEDED = "DeadlineExceeded", "Job was active longer than specified deadline"


def reconcile_job(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Reconcile a Job. Return the delay in µs until its next reconcile, or 0 if none is needed.

    A pod is counted in the Job's status as it ends, so it need not exist any more.
    """
    if has_conditions(workload):
        return _reconcile_fully(state, key) if is_simulated_job(workload) else 0
    if workload.is_finished:
        if JOB_BACKOFF in workload.annotations:  # it has failed here, not before its import
            _stop_pods(state, key)
        return 0
    if enforce_backoff_limit(state, workload):
        return 0
    if change := _follow_completions(state, key, workload):
        _change_status(state, key, change)
    job = _get_job(state, key)
    wanted, status = _plan(state, key, job), status_of(job)
    wanted.status.update({field: status[field] for field in _RECORDED_FIELDS if status.get(field)})
    return apply_actions(state, key, wanted, _build_creator(state, key, job))


def expire_job(state: SimulationState, key: ObjectKey) -> None:
    """End a Job that has reached its deadline, and stop its pods. Its controller need not be running."""
    job = _get_job(state, key)
    failure = set_condition(job, "FailureTarget", *_DEADLINE_EXCEEDED, state.now_us)
    _change_status(state, key, _decide_end(state, key, job) or failure)
    with suppress(Denied):  # a reconcile tries again, and reports it
        _finish(state, key, _get_job(state, key))
    if state.owners is not None and key not in state.ignored_workloads:
        state.emit(ReconcilePlanned(*key, state.now_us + max(state.settings.controller_us, 1)))


def _plan(state: SimulationState, key: ObjectKey, job: Workload) -> ReconcileActions:
    done = [*read_indexes(job, COMPLETED_INDEXES), *read_indexes(job, FAILED_INDEXES)] if is_indexed(job) else None
    return plan_job(
        spec_of(job),
        _get_pods(state, key),
        read_status_count(status_of(job), "succeeded"),
        state.now_us,
        awaits_stops=_awaits_stops(state, key, job),
        backoff_us=measure_creation_delay(state, job),
        done_indexes=done,
    )


def _awaits_stops(state: SimulationState, key: ObjectKey, job: Workload) -> bool:
    """Return whether a Job waits for its Terminating pods. One on a lost node stays even where pods stop at once."""
    if not awaits_stopped_pods(job) or state.settings.behavior.is_classic:
        return False
    return state.has_grace_periods or has_cut_off_pod(state, key)


def _get_pods(state: SimulationState, key: ObjectKey) -> OwnedPods:
    """A pod's index takes the place of its revision."""
    return owned_pods(state, key, INDEX_LABEL)


def _get_job(state: SimulationState, key: ObjectKey) -> Workload:
    return cast(Workload, state.cluster.get(*key))


def _stop_pods(state: SimulationState, key: ObjectKey, why: str = "Job failed") -> None:
    delete_pods(state, key, [PodDeletion(name, why) for name in _get_pods(state, key).active])


def _reconcile_fully(state: SimulationState, key: ObjectKey) -> int:
    """Each stage reads the status that the one before has written."""
    for stage in (_follow_suspension, _follow_completions, _decide_end):
        job = _get_job(state, key)
        if not job.is_finished and (change := stage(state, key, job)):
            _change_status(state, key, change)
    job = _get_job(state, key)
    if not job.is_finished:
        return _run_pods(state, key, job)
    if not job.find_condition("Complete", "Failed"):
        _finish(state, key, job)
    job = _get_job(state, key)
    if job.find_condition("Complete", "Failed"):
        _plan_expiry(state, key, job)
        clean_up_job(state, key, job, has_expired=_has_expired(state, job))
    return 0


def _plan_expiry(state: SimulationState, key: ObjectKey, job: Workload) -> None:
    expiry_us, delay_us = find_expiry_us(job), state.settings.controller_us
    if state.departures.is_running and expiry_us is not None and state.now_us < expiry_us <= LATEST_US - delay_us:
        state.emit(ReconcilePlanned(*key, expiry_us + delay_us))


def _has_expired(state: SimulationState, job: Workload) -> bool:
    expiry_us = find_expiry_us(job)
    return state.departures.is_running and expiry_us is not None and expiry_us <= state.now_us


def _change_status(state: SimulationState, key: ObjectKey, change: Manifest) -> None:
    write_status(state, key, merge_patch(status_of(_get_job(state, key)), change))


def _follow_suspension(state: SimulationState, key: ObjectKey, job: Workload) -> Manifest:
    """The deadline counts from the last time that the Job was resumed."""
    start = {"startTime": format_second(state.now_us)}
    was_suspended = job.find_condition("Suspended") is not None
    if job.spec.suspend:
        return {} if was_suspended else set_condition(job, "Suspended", "JobSuspended", "Job suspended", state.now_us)
    if was_suspended:
        return start | set_condition(job, "Suspended", "JobResumed", "Job resumed", state.now_us, holds=False)
    return {} if status_of(job).get("startTime") else start


def _follow_completions(state: SimulationState, key: ObjectKey, job: Workload) -> Manifest:
    """An Indexed Job that is scaled down forgets the indexes that it no longer has."""
    if not is_indexed(job) or COMPLETED_INDEXES not in status_of(job):
        return {}
    return set_completed_indexes(job, read_indexes(job, COMPLETED_INDEXES))


def _decide_end(state: SimulationState, key: ObjectKey, job: Workload) -> Manifest:
    failure = find_failure(state, job)
    if not failure and (rule := find_met_success_rule(job)) is not None:
        return set_condition(job, "SuccessCriteriaMet", "SuccessPolicy", f"Matched rules at index {rule}", state.now_us)
    if not failure and _has_succeeded(job, _get_pods(state, key)):
        return set_condition(job, "SuccessCriteriaMet", *COMPLETIONS_REACHED, state.now_us)
    return set_condition(job, "FailureTarget", *failure, state.now_us) if failure else {}


def _has_succeeded(job: Workload, pods: OwnedPods) -> bool:
    needed = 1 if job.spec.completions is None else job.spec.completions
    return read_status_count(status_of(job), "succeeded") >= needed and not pods.active


def _run_pods(state: SimulationState, key: ObjectKey, job: Workload) -> int:
    wanted = _plan(state, key, job)
    try:
        return apply_actions(state, key, wanted, _build_creator(state, key, job), writes_status=False)
    finally:
        _change_status(state, key, _count_pods(state, key))


def _count_pods(state: SimulationState, key: ObjectKey) -> Manifest:
    pods = _get_pods(state, key)
    return {"active": len(pods.active), "ready": pods.ready, "terminating": pods.terminating}


def _finish(state: SimulationState, key: ObjectKey, job: Workload) -> None:
    """Stop the pods of a Job whose end is decided, and end it once they are gone. If it fails, they count as failed."""
    failure = job.find_condition("FailureTarget")
    failed = read_status_count(status_of(job), "failed") + (len(_get_pods(state, key).active) if failure else 0)
    _stop_pods(state, key, "Job failed" if failure else "Job succeeded")
    change = _count_pods(state, key) | {"failed": failed or None}
    if change["terminating"]:
        _change_status(state, key, change)
        return
    decision = failure or job.find_condition("SuccessCriteriaMet") or {}
    reason, message = str(decision.get("reason", "")), str(decision.get("message", ""))
    change |= set_condition(job, "Failed" if failure else "Complete", reason, message, state.now_us)
    if not failure:
        change |= {"completionTime": format_second(state.now_us)}
    _change_status(state, key, change)
    if failure:
        record_event(state, key, "Warning", reason, message)
    follow_job_end(state, _get_job(state, key))


def _build_creator(state: SimulationState, key: ObjectKey, job: Workload) -> Callable[[PodCreation], None]:
    if ending := read_job_ending(job):
        template = merge_patch(job.pod_template, {"metadata": {"annotations": ending}})
        job = replace(job, spec=replace(job.spec, template=template))
    if is_indexed(job):
        return partial(_create_indexed_pod, state, Policies(state), key, job)
    return build_pod_creator(state, key, job, {})


def _create_indexed_pod(
    state: SimulationState, policies: Policies, key: ObjectKey, job: Workload, new: PodCreation
) -> None:
    index = new.revision
    suffix = f"-{index}-"
    name = generate_name(state, job.name[: MAX_PREFIX_LENGTH - len(suffix)] + suffix, "Pod", key[1])
    make_pod(state, policies, key, job.pod_template, name, {INDEX_LABEL: index})
