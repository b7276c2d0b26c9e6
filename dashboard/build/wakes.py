"""What wakes a pod that waits in Unschedulable, in words."""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from scheduler.engine.explain.causes import named
from scheduler.engine.hints.table import events_of
from scheduler.engine.settings import Settings


class Wakes(NamedTuple):
    """`short` follows "wakes on"; `whole` names every event."""

    short: str
    whole: str


def wakes(settings: Settings, plugins: Sequence[str], listed: int) -> Wakes:
    """The events that the `plugins` which refused a pod listen to, the first `listed` of them by name."""
    return _heard(listed, *plugins) if settings.queueing_hints and plugins else Wakes("any event", "")


@lru_cache
def _heard(listed: int, *plugins: str) -> Wakes:
    events = events_of(*plugins)
    more = f" and {len(events) - listed} more" if len(events) > listed else ""
    return Wakes(", ".join(events[:listed]) + more or "no event", "; ".join(map(named, events)))
