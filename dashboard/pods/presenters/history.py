"""A pod's queue moves and scheduling attempts from the event log, one line per event, newest first."""

from typing import NamedTuple

from dashboard.clusters.presenters.timeline import QUEUES
from scheduler.engine.events import read_final_phase, read_termination
from scheduler.engine.explain.causes import format_cause
from scheduler.engine.explain.history import describe_deletion
from scheduler.engine.formatting import age
from scheduler.engine.workloads.in_place import is_in_place_patch
from scheduler.models import Event
from scheduler.selectors.cycles import build_lineage_filter
from scheduler.services.writing.actors import ActorFinder

LINES = 200
SIGNS = {"bound": "tick", "unschedulable": "cross", "error": "warn"}

POPPED = {
    "": "by another scheduler",
    "active": "popped from ActiveQ",
    "backoff": "popped from BackoffQ before its backoff ended, because ActiveQ was empty",
}


class Line(NamedTuple):
    """An entry in a pod's history. `sign` names its icon, and `cycle` is the number of the cycle to link to, if any."""

    seq: int
    at_us: int
    sign: str
    text: str
    detail: str = ""
    cycle: int | None = None


def load_notes(cluster_id: int, key: str, after: int, up_to: int) -> list[Line]:
    """Return the latest of what happened to a pod without moving it: edits, warnings and planned evictions."""
    rows = Event.objects.filter(build_lineage_filter(cluster_id, up_to, after=after), cluster_id=cluster_id)
    rows = rows.filter(object_key=f"Pod/{key}", kind__in=("ObjectUpdated", "EvictionPlanned", "EventRecorded"))
    actors = ActorFinder(cluster_id)
    return [_describe_event(row, actors) for row in rows.order_by("-seq")[:LINES]]


def _describe_event(row: Event, actors: ActorFinder) -> Line:
    payload = row.payload
    if row.kind == "PodMoved":
        return _describe_move(row)
    if row.kind == "CycleStarted":
        text, popped = f"Attempt {payload['attempt']} started", POPPED[payload["source"]]
        return Line(row.seq, row.at_us, "run", text, popped, row.cycle)
    if row.kind == "CycleFinished":
        return _describe_decision(row)
    if row.kind == "PodNominated":
        node = payload["node"]
        return Line(row.seq, row.at_us, "bolt", f"Nominated to {node}" if node else "Nomination cleared")
    if termination := read_termination(payload.get("patch")):
        return Line(row.seq, row.at_us, "out", "Terminating", describe_deletion(*termination))
    if phase := read_final_phase(payload.get("patch")):
        return Line(row.seq, row.at_us, "cross" if phase == "Failed" else "tick", phase)
    if is_in_place_patch(payload.get("patch") or {}):
        return Line(row.seq, row.at_us, "pen", "Updated in place")
    if payload.get("has_stopped"):
        return Line(row.seq, row.at_us, "minus", "Stopped")
    if row.kind == "EvictionPlanned":
        due_us = payload.get("due_us")
        fate = "deleted, because its node is gone," if payload.get("is_orphaned") else "evicted for a NoExecute taint"
        text = f"To be {fate} in {age(due_us - row.at_us)}" if due_us else "No longer to be removed"
        return Line(row.seq, row.at_us, "wait", text)
    if row.kind == "EventRecorded":
        return Line(row.seq, row.at_us, "bolt", payload["reason"], payload["message"])
    texts = {
        "ObjectAdded": ("plus", "Created"),
        "ObjectUpdated": ("pen", "Changed"),
        "ObjectPatched": ("pen", "Changed"),
        "ObjectDeleted": ("minus", "Deleted"),
    }
    sign, text = texts.get(row.kind, ("out", "Removed from the queue"))
    if payload.get("cause") == "evicted":
        text = f"Evicted from {payload['by']}"
    return Line(row.seq, row.at_us, sign, text, f"by {actors.find(row)}" if row.actor else "")


def _describe_move(row: Event) -> Line:
    payload = row.payload
    target, source = (QUEUES.get(payload[end], payload[end]) for end in ("target", "source"))
    detail = format_cause(payload["cause"]) + (f" · hint {payload['hint']}" if payload.get("hint") else "")
    text = f"Moved to {target}" if payload["source"] in ("", "in_flight") else f"{source} → {target}"
    return Line(row.seq, row.at_us, "right", text, detail)


def _describe_decision(row: Event) -> Line:
    decision = row.payload["decision"]
    outcome = decision["outcome"]
    text = (
        f"Scheduled to {decision['node']}"
        if outcome == "bound"
        else "Unschedulable"
        if outcome == "unschedulable"
        else "Error"
    )
    return Line(row.seq, row.at_us, SIGNS[outcome], text, decision.get("message", ""), row.cycle)
