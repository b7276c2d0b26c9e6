"""A per-process cache of simulation states, each lent to one thread at a time. The event log stays authoritative."""

import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from scheduler.engine.simulation.simulation import Simulation
from scheduler.models.transactions import PendingWrite, find_pending_write, is_in_effect

Identity = tuple[int, Any]
"""A cluster's id and creation time. The time keeps a restored or recreated database from matching stale states."""

MAX_STATES_PER_SEQ = 2  # idle states per event number, so that a writer and a reader can each have one


@dataclass(frozen=True, slots=True, eq=False)
class _Idle:
    identity: Identity
    simulation: Simulation
    weight: int
    write: PendingWrite | None


class Pool:
    """An LRU cache of idle simulation states.

    `capacity` limits their total number of Kubernetes objects, but the two most recent states are never evicted.
    """

    def __init__(self, capacity: int, weigh: Callable[[Simulation], int]) -> None:
        self._capacity = capacity
        self._weigh = weigh
        self._idle: list[_Idle] = []
        self._mutex = threading.Lock()

    def take(self, identity: Identity, seq: int) -> Simulation | None:
        """Remove and return the cluster's newest idle state at or before event `seq`, or None."""
        with self._mutex:
            fitting = [idle for idle in self._idle if idle.identity == identity and idle.simulation.seq <= seq]
            fitting.sort(key=lambda idle: -idle.simulation.seq)
            nearest = next((idle for idle in fitting if is_in_effect(idle.write)), None)  # each may cost a query
            if nearest is None:
                return None
            self._idle.remove(nearest)
            return nearest.simulation

    def put(self, identity: Identity, simulation: Simulation) -> None:
        idle = _Idle(identity, simulation, self._weigh(simulation), find_pending_write())
        with self._mutex:
            alike = [other for other in self._idle if _same(other, idle)]
            if len(alike) >= MAX_STATES_PER_SEQ:
                self._idle.remove(alike[0])
            self._idle.append(idle)
            while len(self._idle) > 2 and sum(other.weight for other in self._idle) > self._capacity:
                self._idle.pop(0)

    def forget(self, cluster_id: int | None = None) -> None:
        """Drop the idle states of one cluster, or of all clusters if `cluster_id` is None."""
        with self._mutex:
            self._idle = [idle for idle in self._idle if cluster_id not in (None, idle.identity[0])]

    def __len__(self) -> int:
        return len(self._idle)


def _same(one: _Idle, other: _Idle) -> bool:
    return one.identity == other.identity and one.simulation.seq == other.simulation.seq
