"""Builds a pod's history, as readable sentences, from the event log."""

from collections.abc import Iterable

import msgspec

from scheduler.engine import events
from scheduler.engine.events import Event, EventPayload
from scheduler.engine.explain.history import describe_deletion
from scheduler.engine.queue.entry import ACTIVE, BACKOFF, ERROR_BACKOFF, GATED, UNSCHEDULABLE

_PLACES = {
    ACTIVE: "activeQ",
    BACKOFF: "backoffQ",
    ERROR_BACKOFF: "the error backoffQ",
    UNSCHEDULABLE: "unschedulablePods",
    GATED: "unschedulablePods, gated",
}


class HistoryEntry(msgspec.Struct, frozen=True):
    """An entry in a pod's history. `sentence` is shown to the user. `cycle` is its scheduling cycle, if any."""

    seq: int
    at_us: int
    kind: str
    sentence: str
    cycle: int | None = None


def build_pod_history(log: Iterable[Event], pod: str) -> list[HistoryEntry]:
    """Return the history of the pod `namespace/name` from these events, oldest first."""
    chapters = []
    for event in log:
        sentence = _describe_event(event.happening, pod)
        if sentence:
            cycle = getattr(event.happening, "number", None)
            chapters.append(HistoryEntry(event.seq, event.at_us, event.kind, sentence, cycle))
    return chapters


def _describe_event(happening: EventPayload, pod: str) -> str:
    """Describe what the event did to the pod, or return "" if it does not concern the pod."""
    if isinstance(happening, (events.ObjectAdded, events.ObjectUpdated, events.ObjectDeleted)):
        return _describe_object_event(happening, pod)
    if isinstance(happening, events.ObjectPatched) and events.get_subject_key(happening) == f"Pod/{pod}":
        if phase := events.read_final_phase(happening.patch):
            reason = happening.patch["status"].get("reason")
            return f"{phase}: {reason}." if reason else f"{phase}."
        termination = events.read_termination(happening.patch)
        return f"Terminating: {describe_deletion(*termination)}." if termination else ""
    if getattr(happening, "pod", None) != pod:
        return ""
    if isinstance(happening, events.PodMoved):
        return _describe_move(happening)
    if isinstance(happening, events.CycleStarted) and not happening.source:
        return f"Attempt {happening.attempt} by another scheduler."
    if isinstance(happening, events.CycleStarted):
        return f"Popped from {_PLACES[happening.source]} for attempt {happening.attempt}."
    if isinstance(happening, events.CycleFinished):
        return _describe_decision(happening)
    if isinstance(happening, events.PodNominated):
        return f"Nominated to node {happening.node}." if happening.node else "Nomination cleared."
    return "Removed from the queue." if isinstance(happening, events.PodUnqueued) else ""


def _describe_object_event(
    happening: events.ObjectAdded | events.ObjectUpdated | events.ObjectDeleted, pod: str
) -> str:
    if events.get_subject_key(happening) != f"Pod/{pod}":
        return ""
    if isinstance(happening, events.ObjectAdded):
        return "Created."
    if isinstance(happening, events.ObjectUpdated):
        return "Updated."
    if happening.has_stopped:
        return "Stopped."
    if happening.cause == "preempted":
        return f"Preempted by {happening.by}." if happening.by else "Preempted."
    return "Completed at the end of its lifetime." if happening.cause == "completed" else "Deleted."


def _describe_move(move: events.PodMoved) -> str:
    hint = f", queueing hint from {move.hint}" if move.hint else ""
    gate = f" by {move.entry.gating_plugin}" if move.entry.gating_plugin else ""
    return f"Moved to {_PLACES[move.target]}{gate} ({move.cause}{hint})."


def _describe_decision(cycle: events.CycleFinished) -> str:
    decision = cycle.decision
    if decision["outcome"] == "bound":
        return f"Scheduled to {decision['node']}."
    return decision.get("message") or "The attempt failed."
