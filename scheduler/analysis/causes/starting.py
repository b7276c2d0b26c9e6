"""Tells a real cluster's pod that is starting from one that fails to start."""

from collections.abc import Iterable

from scheduler.analysis.causes.evidence import MINUTE_US, OPERATION_US, STARTUP_US, Evidence, find_start_us
from scheduler.analysis.causes.reasons import CONTAINER_REASONS, Meaning, classify_event
from scheduler.analysis.causes.reported import BEFORE_BINDING, ReportedReason, is_pending, list_waiting_containers
from scheduler.engine.objects import Pod, PodStatus
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.pods import ContainerExit, ContainerState, ContainerStatus
from scheduler.engine.signatures import match_signature


def list_kubelet_events(evidence: Evidence, pod: Pod) -> list[ReportedReason]:
    """Return the pod's Events, without those from before it had a node."""
    return [event for event in evidence.reports.list_events("Pod", pod) if event.reason not in BEFORE_BINDING]


def find_failure_event(evidence: Evidence, pod: Pod, events: Iterable[ReportedReason]) -> ReportedReason | None:
    """Return the Event that says why the pod does not start. A retried failure counts once it has had time to start."""
    is_young = evidence.is_recent(find_start_us(pod), STARTUP_US)
    failures = [
        event
        for event in sorted(events, key=lambda event: -(event.at_us or 0))
        if classify_event(event.reason).meaning in (Meaning.FAULT, Meaning.RETRY)
        and (event.is_warning or classify_event(event.reason).advice)
        and (is_pending(pod) or not event.reason.startswith(("FailedMount", "FailedAttach", "FailedCreate", "Network")))
    ]
    for event in sorted(failures, key=lambda event: match_signature(event.message) is None):
        if (
            match_signature(event.message)
            or classify_event(event.reason).meaning is Meaning.FAULT
            or not is_young
            or (is_pending(pod) and _is_late(pod, event))
        ):
            return event
    return None


def find_pull_event(pod: Pod, events: Iterable[ReportedReason]) -> ReportedReason | None:
    """Return the Event of an image pull that a Pending pod may be waiting for."""
    return next((event for event in events if event.reason == "Pulling"), None) if is_pending(pod) else None


def has_time_to_start(evidence: Evidence, pod: Pod, events: Iterable[ReportedReason]) -> bool:
    """Return whether the pod got its node so recently that it need not be ready yet."""
    return evidence.is_recent(find_start_us(pod), OPERATION_US if find_pull_event(pod, events) else STARTUP_US)


def has_failing_container(pod: Pod) -> bool:
    """Return whether one of the pod's containers waits after a failure, has failed, or has been restarted."""
    status = pod.status or PodStatus()
    reasons = (CONTAINER_REASONS.get(report.reason) for report in list_waiting_containers(pod))
    if any(known is None or known.meaning is not Meaning.PROGRESS for known in reasons):
        return True
    return any(map(_has_failed, (*(status.init_container_statuses or ()), *(status.container_statuses or ()))))


def _has_failed(container: ContainerStatus) -> bool:
    ended = container.state.terminated if isinstance(container.state, ContainerState) else None
    if isinstance(ended, ContainerExit):
        return bool(read_field(ended.exit_code, int, 0))
    return bool(read_field(container.restart_count, int, 0))


def is_starting(evidence: Evidence, pod: Pod) -> bool:
    """Return whether an unready pod on a working node is young, and reports no lasting failure."""
    events = list_kubelet_events(evidence, pod)
    if not has_time_to_start(evidence, pod, events):
        return False
    if has_failing_container(pod) or find_failure_event(evidence, pod, events):
        return False
    return not any(event.reason == "Unhealthy" and _is_late(pod, event) for event in events)


def _is_late(pod: Pod, event: ReportedReason) -> bool:
    """Return whether the Event came after the first minute, in which failures are common."""
    since_us = find_start_us(pod)
    return event.at_us is not None and since_us is not None and event.at_us - since_us > MINUTE_US
