"""Keeps states that never change, so that a past state is a copy and a short replay instead of a decoded checkpoint.

A state is used only if it lies on the replay path and the log was not pruned since, so no process has to tell another.
"""

import threading
from dataclasses import dataclass

from scheduler.engine.simulation.fork import copy_frozen
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models.transactions import PendingWrite, find_pending_write, is_in_effect
from scheduler.store import replay
from scheduler.store.log import EventRange, check_retained, clip_ranges, events_in, find_replay_path, pruned_seq
from scheduler.store.pool import Identity

_GAPS = (32, 256, 2_048)  # events between a new base and the state asked for, as Back asks for earlier ones next
_MIN_BASES = 3
_MAX_BASES = 24  # of one cluster
_EMPTY_WEIGHT = 250  # added to each base, which bounds the number of small ones
_OBJECTS_PER_INDEX = 16  # a copy shares the objects, and its indexes take about a sixteenth of their memory
_OBJECTS_PER_EVENT = 4  # decoded in the time that one event takes to replay


@dataclass(frozen=True, slots=True, eq=False)
class _Origin:
    """One decoding of a checkpoint. All the bases that follow from it share its `objects`."""

    identity: Identity
    pruned_seq: int
    objects: int


@dataclass(frozen=True, slots=True, eq=False)
class _Base:
    origin: _Origin
    state: Simulation
    replayed: int  # events since the origin
    write: PendingWrite | None

    @property
    def weight(self) -> int:
        objects = replay.count_objects(self.state)
        return _EMPTY_WEIGHT + objects // _OBJECTS_PER_INDEX + min(objects, self.replayed)


class Bases:
    """An LRU cache of the states that others are copied from.

    `capacity` limits their memory, counted in Kubernetes objects, but the three most recent ones are never evicted.
    """

    def __init__(self, capacity: int) -> None:
        self._capacity = capacity
        self._bases: list[_Base] = []
        self._mutex = threading.Lock()

    def load(self, identity: Identity, seq: int) -> Simulation:
        """Return what `replay.load` would, for the caller's exclusive use."""
        cluster_id = identity[0]
        oldest = pruned_seq(cluster_id)
        check_retained(cluster_id, seq)
        path = find_replay_path(cluster_id, seq)
        base = self._find_nearest(identity, oldest, path)
        if base is None or _has_nearer_checkpoint(cluster_id, base.state, path):
            state = replay.load_checkpoint(cluster_id, path)
            origin, replayed = _Origin(identity, oldest, replay.count_objects(state)), 0
            state = self._keep(origin, state, replayed)
        else:
            origin, replayed, state = base.origin, base.replayed, copy_frozen(base.state)
        remaining = clip_ranges(path, state.seq)
        left = _count_events(remaining)
        gaps = [gap for gap in _GAPS if left > 2 * gap]
        for number, event in enumerate(events_in(cluster_id, remaining), 1):
            replay.replay_event(state, event)
            if gaps and left - number <= gaps[-1] and state.open_cycle is None:
                gaps.pop()
                state = self._keep(origin, state, replayed + number)
        return state if pruned_seq(cluster_id) == oldest else self.load(identity, seq)

    def has_shortcut(self, identity: Identity, after: int, seq: int) -> bool:
        """Return whether a base is much nearer to event `seq` than event `after` is."""
        with self._mutex:
            numbers = [base.state.seq for base in self._bases if base.origin.identity == identity]
        return any(after + _GAPS[1] < number <= seq for number in numbers)

    def has_cluster(self, identity: Identity) -> bool:
        with self._mutex:
            return any(base.origin.identity == identity for base in self._bases)

    def forget(self, cluster_id: int | None = None) -> None:
        with self._mutex:
            self._bases = [base for base in self._bases if cluster_id not in (None, base.origin.identity[0])]

    def measure(self) -> int:
        origins = {base.origin for base in self._bases}
        return sum(origin.objects for origin in origins) + sum(base.weight for base in self._bases)

    def _find_nearest(self, identity: Identity, oldest: int, path: list[EventRange]) -> _Base | None:
        with self._mutex:
            usable = []
            for base in [base for base in self._bases if base.origin.identity == identity]:
                if base.origin.pruned_seq != oldest:
                    self._bases.remove(base)
                elif any(after < base.state.seq <= last for after, last in path) and is_in_effect(base.write):
                    usable.append(base)
            if not usable:
                return None
            nearest = max(usable, key=lambda base: base.state.seq)
            self._bases.remove(nearest)
            self._bases.append(nearest)
            return nearest

    def _keep(self, origin: _Origin, state: Simulation, replayed: int) -> Simulation:
        """Make the state a base if it can be one, and return the state to go on with."""
        if not state.seq or state.open_cycle is not None:  # copies would share that cycle's snapshot
            return state
        state.take_changes()
        state.cluster.share_first_columns()
        with self._mutex:
            self._bases.append(_Base(origin, state, replayed, find_pending_write()))
            for oldest in [base for base in self._bases if base.origin.identity == origin.identity][:-_MAX_BASES]:
                self._bases.remove(oldest)
            while len(self._bases) > _MIN_BASES and self.measure() > self._capacity:
                del self._bases[0]
        return copy_frozen(state)


def _has_nearer_checkpoint(cluster_id: int, state: Simulation, path: list[EventRange]) -> bool:
    checkpoint = next(replay.iterate_checkpoints(cluster_id, path), 0)
    spared = _count_events(clip_ranges(path, state.seq)) - _count_events(clip_ranges(path, checkpoint))
    return spared > replay.count_objects(state) // _OBJECTS_PER_EVENT


def _count_events(ranges: list[EventRange]) -> int:
    return sum(last - after for after, last in ranges)
