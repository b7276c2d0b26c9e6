"""Counts cycles within their run, as pages do. The log's numbers go on after an undo, so that each names one cycle."""

from bisect import bisect_left
from typing import NamedTuple

from scheduler import store
from scheduler.store.cache import LRUCache


class _Gap(NamedTuple):
    """A jump in the log's cycle numbers, which an undo leaves."""

    seq: int  # of the `Reset`
    to_seq: int  # the event that it restored
    last_number: int  # the log's numbers go on from this one
    last_count: int  # the run's count goes on from this one


class CycleNumbers(NamedTuple):
    """Converts between a cycle's number in the log and its place in its run."""

    gaps: tuple[_Gap, ...] = ()

    def count(self, number: int) -> int:
        """Return the place in its run of the cycle that the log calls `number`."""
        place = bisect_left(self.gaps, number, key=lambda gap: gap.last_number)
        if not place:
            return number
        gap = self.gaps[place - 1]
        return gap.last_count + number - gap.last_number

    def find_number(self, place: int) -> int:
        """Return the log's number of the cycle at this place in the latest run."""
        seq = None
        for gap in reversed(self.gaps):
            if seq is not None and gap.seq > seq:
                continue
            if place > gap.last_count:
                return gap.last_number + place - gap.last_count
            seq = gap.to_seq
        return place


_numbers: LRUCache[tuple[store.Identity, int], CycleNumbers] = LRUCache(256)


def count_in_run(cluster_id: int, seq: int, number: int) -> int:
    """Return the number that pages give to the log's cycle `number`, as of event `seq`."""
    return load_cycle_numbers(cluster_id, seq).count(number)


def count_started_cycles(cluster_id: int, seq: int) -> int:
    """Return how many cycles the run has started by event `seq`."""
    return _count_cycles(cluster_id, load_cycle_numbers(cluster_id, seq), seq)


def load_cycle_numbers(cluster_id: int, seq: int) -> CycleNumbers:
    """Return the numbering of the cycles up to event `seq`, undone or not, and of those that would follow it."""
    reset = store.last_reset(cluster_id, 0, seq)
    if reset is None:
        return CycleNumbers()
    identity = store.get_identity(cluster_id)
    return _numbers.get_or_create((identity, reset[0]), lambda: _read_numbers(identity, reset[0]))


def _read_numbers(identity: store.Identity, seq: int) -> CycleNumbers:
    """Return the cycle numbering with a gap for each `Reset` up to event `seq`.

    It continues from the newest cached numbering, so that an undo costs the same however many precede it.
    """
    cluster_id, unread, numbers = identity[0], [], CycleNumbers()
    for reset in store.newest_of_kind(cluster_id, "Reset", 0, seq, limit=seq):
        if known := _numbers.get((identity, reset.seq)):
            numbers = known
            break
        unread.append(reset)
    for reset in reversed(unread):
        if last_number := reset.payload.get("cycle"):  # early releases reused the numbers of undone cycles
            to_seq = reset.payload["to_seq"]
            gap = _Gap(reset.seq, to_seq, last_number, _count_cycles(cluster_id, numbers, to_seq))
            numbers = CycleNumbers((*numbers.gaps, gap))
    return numbers


def _count_cycles(cluster_id: int, numbers: CycleNumbers, seq: int) -> int:
    """Return how many cycles the run has started by event `seq`, without undone ones, by the given numbering."""
    gap = next((gap for gap in reversed(numbers.gaps) if gap.seq <= seq), _Gap(0, 0, 0, 0))
    for kind, field in (("CycleStarted", "number"), ("HistoryPruned", "cycle")):
        for row in store.newest_of_kind(cluster_id, kind, gap.seq, seq):
            return numbers.count(row.payload[field])
    return gap.last_count
