"""Chooses the part of a run that a file holds, and refuses one that is too long."""

from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from config.installation import PROGRAM
from scheduler import store
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count
from scheduler.models import Cluster
from scheduler.selectors.history import History, Position
from scheduler.selectors.past import as_of
from scheduler.services.edits.history import is_in_lineage

_MAX_STEPS = 1_000
_MAX_NODE_STEPS = 100_000


class TooLong(Invalid):
    """Raised for more steps than a file holds. `limit` is the sentence on that, and a part may end at `last_seq`."""

    def __init__(self, limit: str, first_seq: int, last_seq: int) -> None:
        super().__init__(f"{limit} Save a part, such as from event {first_seq} to event {last_seq}.")
        self.limit, self.last_seq = limit, last_seq


class Extent(NamedTuple):
    """`cluster` is as it was at the end of the last of the `steps`, which follow the event `first_seq`.

    The lanes begin at `lanes_seq`, which is earlier if edits made the start.
    """

    cluster: Cluster
    first_seq: int
    steps: list[Position]
    lanes_seq: int

    def iterate_phases(self) -> Iterator[Position]:
        history = History(self.cluster, Position(self.first_seq), by_phase=True)
        return (step.end for step in history.iterate_next_steps())


def choose_extent(cluster: Cluster, first: int | None = None, last: int | None = None) -> Extent:
    """Return the steps after that of event `first`, up to that of `last`. The default is the whole run."""
    last_seq = cluster.seq if last is None else _find_step_end(cluster, last)
    ended = as_of(cluster, last_seq)
    history = History(ended, Position(last_seq))
    first_seq = history.find_restart().seq
    if first is not None:
        first_seq = _find_step_end(cluster, first)
        if first_seq > last_seq or not is_in_lineage(history.run.ranges, first_seq):
            raise Invalid(f"Event {first} does not lead to event {last or last_seq}: it is later, or was undone.")
    limit = _compute_step_limit(ended)
    later = History(ended, Position(first_seq)).iterate_next_steps()
    steps = [step.end for step in islice(later, limit + 1)]
    if not steps:
        raise Invalid(_describe_absence(cluster, first, last))
    if len(steps) > limit:
        raise TooLong(f"A file holds at most {count(limit, 'step')} of this cluster.", first_seq, steps[limit - 1].seq)
    is_whole = first is None and first_seq not in (cluster.start_seqs or ())
    return Extent(ended, first_seq, steps, history.start.seq if is_whole else first_seq)


def _find_step_end(cluster: Cluster, seq: int) -> int:
    oldest = max(1, store.pruned_seq(cluster.pk))
    if not oldest <= seq <= cluster.seq:
        raise Invalid(f"Event {seq} not found in {cluster.name}: expected {oldest} to {cluster.seq}.")
    history = History(cluster, Position(seq))
    behind = history.find_last_step()
    return behind[1].end.seq if behind else history.start.seq


def _compute_step_limit(cluster: Cluster) -> int:
    with store.reading(cluster.pk, cluster.seq) as state:
        nodes = len(list(state.cluster))
    return min(_MAX_STEPS, _MAX_NODE_STEPS // max(1, nodes))


def _describe_absence(cluster: Cluster, first: int | None, last: int | None) -> str:
    if first is not None or last is not None:
        return "No step lies between these events."
    return f"{cluster.name} has not run. Press Run on its board, or use `{PROGRAM} run {cluster.name}`."
