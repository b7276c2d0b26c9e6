"""Finds the pods that were taken from their nodes during a run."""

from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple

from scheduler.analysis.lives.records import STRANDED, UNSTARTED, Family, Life, Stretch
from scheduler.engine.state.moves import BOUND


class Departure(NamedTuple):
    """`stretch` is the pod's first on its way out. It has the node and the cause."""

    life: Life
    stretch: Stretch


def list_family_lives(families: Iterable[Family]) -> list[Life]:
    return [life for family in families for group in family.groups.values() for life in group.lives]


def list_departures(families: Iterable[Family], seq: int) -> list[Departure]:
    """Return those up to an event, oldest first. A pod that ends by itself is not among them."""
    departures = []
    for life in list_family_lives(families):
        for before, stretch in pairwise(life.list_stretches(seq)):
            if before.place in (BOUND, UNSTARTED, STRANDED) and stretch.ending in ("deleted", "evicted", "preempted"):
                departures.append(Departure(life, stretch))
    return sorted(departures, key=lambda departure: departure.stretch.seq)
