"""How a Job takes the loss of running pods: it backs off, and may fail. Source: v1.34.1 pkg/controller/job."""

from typing import Any

from scheduler.engine.clock import SECOND_US, parse_time, to_rfc3339
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.base import read_field
from scheduler.engine.state.objects import has_active_controller, patch
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.integers import parse_whole_number

JOB_BACKOFF = "podium.dev/backoff"
"""A Job's annotation with the number of its failures since the last success, and the time of the last one."""
_FIRST_BACKOFF_US, _LONGEST_BACKOFF_US = 10 * SECOND_US, 600 * SECOND_US


def check_job(
    state: SimulationState, key: ObjectKey, lost_pods: int, *, never_terminate: bool, is_eviction: bool = True
) -> tuple[str, str]:
    """Return (why the Job fails after losing these pods, why its outcome is unknown). Both are "" if it survives.

    Without `is_eviction`, the pods are deleted directly and get no DisruptionTarget condition.
    """
    job = state.cluster.get(*key)
    if key[0] != "Job" or not isinstance(job, Workload) or not lost_pods:
        return "", ""
    spec = job.spec
    if never_terminate and awaits_stopped_pods(job):
        return "The Job replaces a pod only once it has failed, which a pod on an unreachable node never does.", ""
    action = _find_policy_action(job, is_eviction)
    if action == "Ignore":
        return "", ""
    if action == "FailJob":
        return "Its podFailurePolicy fails the Job when a pod is disrupted.", ""
    if action == "unknown":
        return "", "Its podFailurePolicy may fail the Job when a pod is killed."
    if spec.backoff_limit_per_index is not None:
        return "", "An evicted pod counts against backoffLimitPerIndex, which is not simulated."
    limit, failed = read_field(spec.backoff_limit, int, 6), read_field((job.status or {}).get("failed"), int, 0)
    if failed + lost_pods > limit:
        return f"Evicted pods count as failures, so the Job exceeds its backoffLimit of {limit} and fails.", ""
    return "", ""


def _find_policy_action(job: Workload, is_eviction: bool) -> str:
    """Return what the podFailurePolicy does about a deleted pod: "Ignore", "FailJob", "Count" or "unknown"."""
    for rule in read_field(read_field(job.spec.pod_failure_policy, dict, {}).get("rules"), list[dict[str, Any]], []):
        conditions = read_field(rule.get("onPodConditions"), list[dict[str, Any]], [])
        is_disruption = any(condition.get("type") == "DisruptionTarget" for condition in conditions)
        if is_disruption and not is_eviction:
            continue
        if is_disruption and rule.get("action") in ("Ignore", "FailJob"):
            return str(rule["action"])
        if rule.get("action") in ("FailJob", "FailIndex"):
            return "unknown"
    return "Count"


def awaits_stopped_pods(job: Workload) -> bool:
    """Return whether the Job counts and replaces a deleted pod only once that has stopped."""
    return bool(job.spec.pod_failure_policy) or job.spec.pod_replacement_policy == "Failed"


def count_job_failure(state: SimulationState, pod: Pod, cause: str, by: str, *, begins: bool, ends: bool) -> None:
    """Count a deleted pod as a failure of its Job, either when its grace period `begins` or when it `ends`.

    A pod that the Job itself has deleted does not count, nor does any in 1.16 and 1.17.
    """
    key = controller_of(pod)
    if key is None or key[0] != "Job" or by == f"Job/{key[2]}" or not has_active_controller(state, pod):
        return
    job = state.cluster.get(*key)
    if not isinstance(job, Workload) or job.is_finished or not state.has_grace_periods:
        return
    is_due = ends if awaits_stopped_pods(job) else begins
    if not is_due or state.settings.behavior.is_classic:
        return
    now, is_eviction = to_rfc3339(state.now_us), cause in ("evicted", "preempted")
    action = _find_policy_action(job, is_eviction)
    status: dict[str, Any] = {}
    if action != "Ignore":
        status["failed"] = read_field((job.status or {}).get("failed"), int, 0) + 1
    message, _ = check_job(state, key, 1, never_terminate=False, is_eviction=is_eviction)
    if message:
        reason = "PodFailurePolicy" if action == "FailJob" else "BackoffLimitExceeded"
        failed = {"type": "Failed", "status": "True", "reason": reason, "message": message, "lastTransitionTime": now}
        status |= {"conditions": [failed], "active": 0, "ready": 0}
    annotations = {JOB_BACKOFF: f"{_read_backoff(job)[0] + 1} {now}"}
    patch(state, "Job", job, {"metadata": {"annotations": annotations}, "status": status})


def measure_job_backoff(job: Workload, now_us: int) -> int:
    """Return for how many more µs the Job creates no pod: 10 s after a failure, doubled up to 10 minutes."""
    failures, last_us = _read_backoff(job)
    if not failures:
        return 0
    backoff_us = min(_FIRST_BACKOFF_US << min(failures - 1, 10), _LONGEST_BACKOFF_US)
    return max(last_us + backoff_us - now_us, 0)


def _read_backoff(job: Workload) -> tuple[int, int]:
    failures, _, last = job.annotations.get(JOB_BACKOFF, "").partition(" ")
    return parse_whole_number(failures) or 0, parse_time(last) or 0
