"""Decides a Deployment's conditions, and when its rollout is overdue. Source: v1.34.1 pkg/controller/deployment."""

from scheduler.engine.clock import LATEST_US, SECOND_US, format_second, parse_time
from scheduler.engine.objects import Workload
from scheduler.engine.objects.base import Manifest
from scheduler.engine.values.defaults import DEFAULT_DEADLINE_SECONDS
from scheduler.engine.workloads.deployment import resolve_rollout_limits

CREATED, UPDATED, DEADLINE_EXCEEDED = "NewReplicaSetCreated", "ReplicaSetUpdated", "ProgressDeadlineExceeded"
_COMPLETE, _PAUSED, _RESUMED = "NewReplicaSetAvailable", "DeploymentPaused", "DeploymentResumed"
_AVAILABLE, _UNAVAILABLE = "MinimumReplicasAvailable", "MinimumReplicasUnavailable"
_UNDER_WAY = (CREATED, UPDATED, _RESUMED, "FoundNewReplicaSet")
_PROGRESS_REASONS = (*_UNDER_WAY, _COMPLETE, _PAUSED, DEADLINE_EXCEEDED)
_NO_DEADLINE = 2**31 - 1
_CONDITIONS = {
    _AVAILABLE: ("Available", "True", "Deployment has minimum availability."),
    _UNAVAILABLE: ("Available", "False", "Deployment does not have minimum availability."),
    CREATED: ("Progressing", "True", 'Created new replica set "{name}"'),
    UPDATED: ("Progressing", "True", '{kind} "{name}" is progressing.'),
    _COMPLETE: ("Progressing", "True", '{kind} "{name}" has successfully progressed.'),
    DEADLINE_EXCEEDED: ("Progressing", "False", '{kind} "{name}" has timed out progressing.'),
    _PAUSED: ("Progressing", "Unknown", "Deployment is paused"),
    _RESUMED: ("Progressing", "Unknown", "Deployment is resumed"),
}
"""The type, the status and the message that go with each reason."""
_Conditions = dict[str, Manifest]


def read_conditions(status: object) -> _Conditions:
    """Return the conditions of an unchecked status by their types."""
    stored = status.get("conditions") if isinstance(status, dict) else None
    if not isinstance(stored, list):
        return {}
    return {str(condition.get("type")): condition for condition in stored if isinstance(condition, dict)}


def is_past_deadline(status: object) -> bool:
    """Return whether a workload's status says that its rollout has passed its deadline."""
    return read_conditions(status).get("Progressing", {}).get("reason") == DEADLINE_EXCEEDED


def read_completed_set(status: object) -> str:
    """Return the name of the ReplicaSet whose rollout a status reports as complete, or ""."""
    progress = read_conditions(status).get("Progressing", {})
    quoted = str(progress.get("message")).partition('"')[2].partition('"')[0]
    return quoted if progress.get("reason") == _COMPLETE else ""


def find_deadline_us(deployment: Workload) -> int | None:
    """Return when the rollout fails unless it makes progress, or None if none is under way."""
    progress = read_conditions(deployment.status).get("Progressing", {})
    if progress.get("reason") not in _UNDER_WAY or deployment.spec.paused or not _has_deadline(deployment):
        return None
    if (since_us := parse_time(progress.get("lastUpdateTime"))) is None:
        return None
    due_us = since_us + (get_deadline_seconds(deployment) + 1) * SECOND_US  # the stored time has lost its fraction
    return due_us if due_us <= LATEST_US else None


def get_deadline_seconds(deployment: Workload) -> int:
    stated = deployment.spec.progress_deadline_seconds
    return max(stated, 0) if isinstance(stated, int) else DEFAULT_DEADLINE_SECONDS


def _has_deadline(deployment: Workload) -> bool:
    return bool(deployment.spec.progress_deadline_seconds != _NO_DEADLINE)


def set_reason(conditions: _Conditions, reason: str, deployment: Workload, replica_set: str, now_us: int) -> None:
    """Set the condition that has this reason, and put it last. `replica_set` is the current one's name, or ""."""
    name, holds, message = _CONDITIONS[reason]
    old, now = conditions.pop(name, {}), format_second(now_us)
    conditions[name] = {
        "type": name,
        "status": holds,
        "reason": reason,
        "message": message.format(
            kind="ReplicaSet" if replica_set else "Deployment", name=replica_set or deployment.name
        ),
        "lastUpdateTime": now,
        "lastTransitionTime": old.get("lastTransitionTime", now) if old.get("status") == holds else now,
    }


def plan_conditions(
    deployment: Workload, counts: Manifest, replica_set: str, start: str, now_us: int
) -> list[Manifest]:
    """Return the conditions for these new counts. `start` is the reason of a rollout that begins now, or ""."""
    before = deployment.status or {}
    conditions = read_conditions(before)
    progress = conditions.get("Progressing", {}).get("reason")
    if progress not in _PROGRESS_REASONS:  # an anonymised dump hides most
        progress = None
    if not before or any(before.get(name, 0) != number for name, number in counts.items()):
        conditions.pop("ReplicaFailure", None)  # an imported one
        if reason := _judge_availability(deployment, counts, conditions):
            set_reason(conditions, reason, deployment, replica_set, now_us)
    elif not start and progress is None:  # a status that is right stays as it was given
        return list(conditions.values())
    if not _has_deadline(deployment):
        conditions.pop("Progressing", None)
    elif reason := _judge_progress(deployment, counts, progress, start):
        set_reason(conditions, reason, deployment, replica_set, now_us)
    return list(conditions.values())


def list_unwritten_reasons(deployment: Workload, status: Manifest) -> list[str]:
    """Return the reasons of the conditions that a status lacks, because no controller has had to rewrite it."""
    conditions = read_conditions(status)
    reasons = [_judge_availability(deployment, status, conditions)]
    if "Progressing" not in conditions and _has_deadline(deployment):
        reasons.append(_judge_progress(deployment, status, None, UPDATED))
    return list(filter(None, reasons))


def _judge_availability(deployment: Workload, counts: Manifest, conditions: _Conditions) -> str:
    """Return the new reason of the condition Available, or "" if it stays."""
    replicas = _get_replicas(deployment)
    least = replicas - resolve_rollout_limits(deployment.spec.strategy or {}, replicas).unavailable
    reason = _AVAILABLE if counts.get("availableReplicas", 0) >= least else _UNAVAILABLE
    return "" if conditions.get("Available", {}).get("reason") == reason else reason


def _judge_progress(deployment: Workload, counts: Manifest, reason: object, start: str) -> str:
    """Return the reason with which the condition Progressing is written anew, or "" if it stays."""
    if deployment.spec.paused:
        return "" if reason in (_PAUSED, DEADLINE_EXCEEDED) else _PAUSED
    old_pods = _count_old_pods(counts)
    if not old_pods and counts.get("replicas", 0) == counts.get("availableReplicas", 0) == _get_replicas(deployment):
        return _COMPLETE if start or reason != _COMPLETE else ""
    if start:
        return start
    if not old_pods and reason in (_COMPLETE, None):  # scaling and lost pods begin no rollout
        return ""
    if reason is None or _has_progressed(deployment.status or {}, counts):
        return UPDATED
    return _RESUMED if reason == _PAUSED else ""


def _has_progressed(status: Manifest, counts: Manifest) -> bool:
    before = {name: number for name, number in status.items() if isinstance(number, int)}
    rising = ("updatedReplicas", "readyReplicas", "availableReplicas")
    return any(counts[name] > before.get(name, 0) for name in rising) or _count_old_pods(counts) < _count_old_pods(
        before
    )


def _count_old_pods(counts: dict[str, int]) -> int:
    return counts.get("replicas", 0) - counts.get("updatedReplicas", 0)


def _get_replicas(deployment: Workload) -> int:
    return 1 if deployment.spec.replicas is None else deployment.spec.replicas
