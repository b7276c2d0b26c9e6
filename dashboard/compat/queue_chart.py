"""A timeline chart of a pod's time in the scheduling queues, with one row per queue and one bar per stay.

Attempts take milliseconds and waits take minutes, so bar widths are logarithmic in the duration.
"""

from itertools import groupby
from math import log10
from typing import NamedTuple

from django.db.models import Q

from dashboard.common.formatting import SECOND_US, age, format_clock
from dashboard.queue.presenters.chart import TITLES
from scheduler.engine.queue.entry import ACTIVE, BACKOFF, ERROR_BACKOFF, GATED, IN_FLIGHT, UNSCHEDULABLE
from scheduler.engine.state.moves import BOUND, GONE
from scheduler.models import Cluster, Event
from scheduler.selectors.cycles import build_lineage_filter

STAYS = 24  # the newest are drawn
ENDS = {BOUND: "Scheduled", GONE: "Removed from the queue"}
ROWS = {place: TITLES[place] for place in (GATED, UNSCHEDULABLE, BACKOFF, ACTIVE, IN_FLIGHT)} | ENDS


class Stay(NamedTuple):
    place: str
    seq: int
    at_us: int
    length_us: int


class Bar(NamedTuple):
    """A bar for one stay in a queue. `left` and `width` are percentages of the chart's width."""

    seq: int
    clock: str
    length: str
    left: float
    width: float

    @property
    def middle(self) -> float:
        return self.left + self.width / 2


class Row(NamedTuple):
    """The chart row of one queue. `times` and `total` are the number and duration of all
    stays, even those not drawn.
    """

    place: str
    name: str
    times: int
    total: str
    bars: list[Bar]

    @property
    def is_end(self) -> bool:
        return self.place in ENDS


class QueueTimeline(NamedTuple):
    """A pod's queue timeline. `first` and `last` are the clock times at its ends. `earlier` counts omitted stays."""

    rows: list[Row]
    first: str
    last: str
    earlier: int


def load_stays(cluster: Cluster, key: str) -> list[Stay]:
    """Return the periods that the pod `key` (namespace/name) spent in each queue, oldest first."""
    events = Event.objects.filter(cluster=cluster, object_key=f"Pod/{key}")
    events = events.filter(build_lineage_filter(cluster.pk, cluster.seq), ~Q(target="") | Q(kind="ObjectAdded"))
    moves: list[Stay] = []
    for source, target, seq, at_us in events.order_by("seq").values_list("source", "target", "seq", "at_us"):
        if source == IN_FLIGHT and not (moves and moves[-1].place == IN_FLIGHT):
            continue  # the end of an attempt that an earlier pod of this name began
        if target:
            moves.append(Stay(BACKOFF if target == ERROR_BACKOFF else target, seq, at_us, 0))
        else:
            moves.clear()  # they were those of an earlier pod of this name
    stays = [next(same) for _, same in groupby(moves, key=lambda one: one.place)]
    ends = [*(one.at_us for one in stays), cluster.now_us][1:]
    return [
        one if one.place in ENDS else one._replace(length_us=max(0, end - one.at_us))
        for one, end in zip(stays, ends, strict=True)
    ]


def build_queue_timeline(stays: list[Stay], start_us: int) -> QueueTimeline | None:
    """Lay out a pod's stays in the queues as a timeline chart. Return None if the pod was never queued."""
    if not stays:
        return None
    drawn = stays[-STAYS:]
    weights = [1 + log10(1 + one.length_us / 1000) if one.place not in ENDS else 0.01 for one in drawn]
    bars: dict[str, list[Bar]] = {place: [] for place in ROWS}
    left = 0.0
    for one, weight in zip(drawn, weights, strict=True):
        width = 100 * weight / sum(weights)
        bars[one.place].append(
            Bar(one.seq, format_clock(one.at_us, start_us), _format_length(one.length_us), left, width)
        )
        left += width
    rows = [
        Row(place, name, len(lengths), _format_length(sum(lengths)), bars[place])
        for place, name in ROWS.items()
        if (lengths := [one.length_us for one in stays if one.place == place])
    ]
    end_us = drawn[-1].at_us + drawn[-1].length_us
    return QueueTimeline(
        rows, format_clock(drawn[0].at_us, start_us), format_clock(end_us, start_us), len(stays) - len(drawn)
    )


def _format_length(length_us: int) -> str:
    if 50 < length_us < SECOND_US:
        return f"{round(length_us / 1000, 1):g}ms"
    return f"{round(length_us / SECOND_US, 1):g}s" if length_us < 10 * SECOND_US else age(length_us)


# The specimen that /patterns/ drew.
PLACES = ("gated", "active", "in_flight", "unschedulable", "backoff", "active", "in_flight", "bound")
LENGTHS_US = (20_000_000, 120_000, 10_000, 400_000, 1_500_000, 30_000, 10_000, 0)
