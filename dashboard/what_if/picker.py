"""The view model of the question picker."""

from typing import Any, NamedTuple


class _Choice(NamedTuple):
    label: str
    title: str


_CHOICES = {
    "outage": _Choice("Outage", "Do we survive an outage?"),
    "drain": _Choice("Drain", "Can we drain or upgrade these nodes?"),
    "apply": _Choice("Release", "Will this release fit?"),
    "scale-up": _Choice("Add nodes", "How many nodes must we add?"),
    "scale-down": _Choice("Remove nodes", "Which nodes can go?"),
    "profile": _Choice("Scheduler", "Which scheduler profile should we run?"),
    "compare": _Choice("Two states", "What differs between two branches or moments?"),
}


def build_picker(kind: str) -> dict[str, Any]:
    """Return the context for one kind of question, or for the first if there is no such kind."""
    kind = kind if kind in _CHOICES else next(iter(_CHOICES))
    return {"choices": _CHOICES, "kind": kind, "choice": _CHOICES[kind]}
