"""The events of the log that concern a pod without moving it, one line each, newest first."""

from typing import NamedTuple

from scheduler.engine.formatting import age
from scheduler.models import Event
from scheduler.selectors.cycles import build_lineage_filter
from scheduler.services.writing.actors import ActorFinder

LINES = 200


class Line(NamedTuple):
    """An entry in a pod's history."""

    seq: int
    at_us: int
    text: str
    detail: str = ""


def load_notes(cluster_id: int, key: str, after: int, up_to: int) -> list[Line]:
    """Return the latest of what happened to a pod without moving it: edits, warnings and planned evictions."""
    rows = Event.objects.filter(build_lineage_filter(cluster_id, up_to, after=after), cluster_id=cluster_id)
    rows = rows.filter(object_key=f"Pod/{key}", kind__in=("ObjectUpdated", "EvictionPlanned", "EventRecorded"))
    actors = ActorFinder(cluster_id)
    return [_describe_event(row, actors) for row in rows.order_by("-seq")[:LINES]]


def _describe_event(row: Event, actors: ActorFinder) -> Line:
    payload = row.payload
    if row.kind == "EvictionPlanned":
        due_us = payload.get("due_us")
        fate = "deleted, because its node is gone," if payload.get("is_orphaned") else "evicted for a NoExecute taint"
        text = f"To be {fate} in {age(due_us - row.at_us)}" if due_us else "No longer to be removed"
        return Line(row.seq, row.at_us, text)
    if row.kind == "EventRecorded":
        return Line(row.seq, row.at_us, payload["reason"], payload["message"])
    return Line(row.seq, row.at_us, "Changed", f"by {actors.find(row)}" if row.actor else "")
