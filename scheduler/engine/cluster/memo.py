"""Answers kept from one pod to the next of the same shape; only rows that changed since are asked again.

What is kept is invisible in results: a test runs the same workload with and without it.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Generic, TypeAlias, TypeVar

import numpy as np
from numpy.typing import NDArray

from scheduler.engine.cluster.nodes import Nodes
from scheduler.engine.objects import Pod
from scheduler.engine.values.arrays import Reads

if TYPE_CHECKING:
    from scheduler.engine.cluster.change_log import ChangeLog
    from scheduler.engine.cluster.columns import Columns


T = TypeVar("T")
Waiting: TypeAlias = tuple[Pod, ...]
"""Pods that wait for a node and count as if they were there."""

_ARRAYS = 64
"""The room that facts take, about, in arrays over all rows."""

KEPT_BYTES = 64 * 2**20


@dataclass(slots=True)
class _Kept:
    values: NDArray[Any]
    position: int


class Memo:
    """Room for arrays over all rows, about `KEPT_BYTES` of them, the least recently used given up first.

    Whoever brings something up to date takes it out and puts it back. Threads that read one snapshot at the same time
    may do the same work twice, with the same result.
    """

    def __init__(self, columns: Columns) -> None:
        self._columns = columns
        self._kept: dict[Hashable, tuple[Any, int]] = {}
        self._arrays = 0
        self._limit = max(64, KEPT_BYTES // (8 * max(1, columns.size)))

    def take(self, key: Hashable) -> Any:
        """What was put there last, None if it is gone."""
        found = self._kept.pop(key, None)
        if found is None:
            return None
        self._arrays -= found[1]
        return found[0]

    def put(self, key: Hashable, value: Any, arrays: int) -> None:
        """Keep `value`, which holds so many arrays over all rows."""
        self._kept[key] = value, arrays
        self._arrays += arrays
        while self._arrays > self._limit and len(self._kept) > 1:
            self.take(next(iter(self._kept)))

    def scores(self, key: Hashable, reads: Reads, compute: Callable[[Nodes], NDArray[Any]]) -> NDArray[Any]:
        """An answer per row. Valid until the columns change."""
        log = self._columns.node_log if reads == "node" else self._columns.pod_log
        kept: _Kept | None = self.take(key)
        if kept is None or not self._renewed(kept, log, compute):
            position = log.position
            kept = _Kept(compute(self._columns.all_nodes), position)
        self.put(key, kept, 1)
        return kept.values

    def _renewed(self, kept: _Kept, log: ChangeLog, compute: Callable[[Nodes], NDArray[Any]]) -> bool:
        """Ask the changed rows again; False if they are too many."""
        position, rows = log.position, log.since(kept.position)
        if rows is None or len(rows) * 4 > self._columns.size:
            return False
        if rows:
            changed = np.array(list(dict.fromkeys(rows)), np.int64)
            kept.values[changed] = compute(Nodes(self._columns, changed))
            kept.position = position
        return True


def facts(
    columns: Columns, key: Hashable, rows: Mapping[int, Waiting], find: Callable[[list[int]], Mapping[int, T]]
) -> dict[int, T]:
    """Row → fact, in the order of `rows`. `find(some rows)` is asked for those that are not known.

    A fact is one of the row and of the pods that wait for its node, for all who have the same `key`.
    """
    if columns.memo is None:
        return dict(find(list(rows)))
    known: _Facts[T] = columns.memo.take(key) or _Facts()
    found = known.renewed(columns.pod_log, rows, find)
    columns.memo.put(key, known, _ARRAYS)
    return found


class _Facts(Generic[T]):
    def __init__(self) -> None:
        self._known: dict[int, tuple[Waiting, T]] = {}
        self._position = 0

    def renewed(
        self, log: ChangeLog, rows: Mapping[int, Waiting], find: Callable[[list[int]], Mapping[int, T]]
    ) -> dict[int, T]:
        self._forget(log)
        known = self._known
        missing = [row for row, waiting in rows.items() if row not in known or known[row][0] != waiting]
        if missing:
            fresh = find(missing)
            known.update({row: (rows[row], fresh[row]) for row in missing})
        return {row: known[row][1] for row in rows}

    def _forget(self, log: ChangeLog) -> None:
        changed = log.since(self._position)
        if changed is None:
            self._known.clear()
        else:
            for row in changed:
                self._known.pop(row, None)
        self._position = log.position
