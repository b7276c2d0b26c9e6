"""Finds a Pending pod's cause when the input omits an object that it needs."""

from dataclasses import replace

from scheduler.analysis.causes import Progress, RootCause, format_key
from scheduler.analysis.evidence import REACTION_US, Evidence, get_created_us
from scheduler.analysis.reported import Report
from scheduler.diagnosis.disputes import list_reasons
from scheduler.diagnosis.pending import trace_report
from scheduler.engine.explain.pending.conflict import Conflict
from scheduler.engine.framework.reasons import decode_fit_error
from scheduler.engine.objects import Pod


def trace_omission(evidence: Evidence, pod: Pod, conflict: Conflict, failure: Report | None) -> RootCause:
    """Return the cause for a conflict about an `omitted` object. No fix can be tried without that object."""
    assert conflict.omitted is not None
    kind = conflict.omitted[0]
    advice = f"Add the {kind} objects to the input."
    owner = format_key(evidence.find_owner(pod))
    cause = trace_report(evidence, pod, failure, conflict.text, advice)
    if failure and conflict.rest and _is_reported(conflict.rest, failure):
        return replace(cause, title=f"{owner} cannot be scheduled: {conflict.rest.summary}", progress=Progress.STUCK)
    awaits_binding = failure is not None and "unbound immediate" in failure.message
    if awaits_binding and evidence.is_recent(get_created_us(pod), REACTION_US):
        cause = replace(cause, progress=Progress.WAITING)
    return replace(cause, title=f"{owner} is Pending, and {conflict.summary}")


def _is_reported(conflict: Conflict, failure: Report) -> bool:
    reported = {(reason.code, reason.resource) for reason in list_reasons(decode_fit_error(failure.message))}
    return (conflict.blocker.reason.code, conflict.blocker.reason.resource) in reported
