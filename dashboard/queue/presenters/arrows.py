"""The arrows of the queue diagram: which moves each stands for, and what it says under a cluster's settings."""

from collections import Counter

from dashboard.common.formatting import age
from dashboard.queue.schemas import Arrow, Box
from scheduler.engine.framework.cluster_event import BACKOFF_COMPLETE, FORCE_ACTIVATE, UNSCHEDULABLE_TIMEOUT
from scheduler.engine.queue.entry import ACTIVE, BACKOFF, ERROR_BACKOFF, GATED, IN_FLIGHT, NOWHERE, UNSCHEDULABLE
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.moves import BOUND, GONE, OBSERVED, Move

BOXES: dict[str, Box] = {
    NOWHERE: "new",
    ACTIVE: "active",
    BACKOFF: "backoff",
    ERROR_BACKOFF: "backoff",
    UNSCHEDULABLE: "unschedulable",
    GATED: "unschedulable",
    IN_FLIGHT: "in_flight",
    BOUND: "bound",
    GONE: "gone",
}
"""The box of each source and target of a move."""

_ARROWS: dict[str, tuple[Box, Box, str, str]] = {
    "add": ("new", "active", "Add", "new pods"),
    "gate": ("new", "unschedulable", "Add", "gated"),
    "pop": ("active", "in_flight", "Pop", ""),
    "bind": ("in_flight", "bound", "Bind", ""),
    "failure": ("in_flight", "unschedulable", "Failure", ""),
    "error": ("in_flight", "backoff", "Error", ""),
    "retry": ("in_flight", "backoff", "Failure", ""),
    "event": ("unschedulable", "active", "Cluster event", ""),
    "flush": ("unschedulable", "active", "Flush", ""),
    "wait": ("unschedulable", "backoff", "Cluster event", "while still backing off"),
    "expired": ("backoff", "active", "Backoff expired", ""),
    "early": ("backoff", "in_flight", "Early Pop", ""),
    "other": ("new", "gone", "Other moves", ""),
}
_BY_ENDS = {(source, target): name for name, (source, target, *_) in reversed(_ARROWS.items())}


def choose_arrow(move: Move, *, is_mirror: bool) -> str:
    """Return the name of the arrow that counts a move."""
    name = _BY_ENDS.get((BOXES[move.source], BOXES[move.target]), "other")
    if move.cause == UNSCHEDULABLE_TIMEOUT.label:
        return "flush" if name == "event" else "other"
    if name == "event" and (move.cause == FORCE_ACTIVATE.label or (move.cause == OBSERVED and not is_mirror)):
        return "other"
    if name == "expired" and move.cause != BACKOFF_COMPLETE:
        return "other"
    return "retry" if name == "error" and move.target == BACKOFF else name


def list_arrows(simulation: Simulation, *, is_mirror: bool) -> list[Arrow]:
    """Return the arrows that are usual under the cluster's settings, and the rare ones that a pod has taken."""
    settings, counts = simulation.settings, Counter[str]()
    for move, times in simulation.tally.moves.items():
        counts[choose_arrow(move, is_mirror=is_mirror)] += times
    has_flush = bool(settings.leftover_flush_us)
    usual = {
        **dict.fromkeys(("add", "pop", "bind", "failure", "event"), True),
        "wait": not is_mirror,
        "flush": has_flush and not is_mirror,
        "expired": bool(settings.backoff_flush_us) and not is_mirror,
        "error": not settings.single_backoff_queue,
    }
    labels = {"event": "Retry"} if is_mirror else {}
    notes = {"flush": f"after {age(settings.max_unschedulable_us)}" if has_flush else "now off"}
    return [
        {
            "name": name,
            "source": source,
            "target": target,
            "label": labels.get(name, label),
            "note": notes.get(name, note),
            "count": counts[name],
        }
        for name, (source, target, label, note) in _ARROWS.items()
        if counts[name] or usual.get(name)
    ]
