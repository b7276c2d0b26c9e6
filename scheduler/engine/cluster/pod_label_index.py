"""Computes the initial values of a per-node pod counter, using a label index to skip nodes without matching pods."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

import numpy as np

from scheduler.engine.labels import EVERYTHING, Selector
from scheduler.engine.labels.index import find_candidates
from scheduler.engine.values.arrays import Int64Array

if TYPE_CHECKING:
    from scheduler.engine.cluster.columns import Columns
    from scheduler.engine.cluster.keys import Key
    from scheduler.engine.cluster.pod_info import PodInfo


MAX_VALUES = 200_000


@dataclass(slots=True)
class _LabelIndex:
    """Node names by the value of one label. It lacks the changes of `unread` nodes, and those after `position`."""

    position: int = -1
    nodes: dict[str, set[str]] = field(default_factory=dict)
    unread: set[str] = field(default_factory=set)
    removed_nodes: int = 0


class PodLabelIndex:
    """An index from pod labels to the nodes that have, or once had, such a pod.

    Keys are indexed on first use.
    """

    def __init__(self) -> None:
        self._indexes: dict[str, _LabelIndex] = {}

    def count(
        self, columns: Columns, key: Key, pods: Callable[[int], Iterable[PodInfo]], selector: Selector = EVERYTHING
    ) -> Int64Array:
        """Return the sum of the counter `key` over `pods(row)` for each node.

        It must be 0 for pods outside the selector.
        """
        names = find_candidates(selector, lambda label: self._update_index(columns, label, pods))
        of, counted = columns.counters.of, np.zeros(columns.size, np.int64)
        for row in range(columns.size) if names is None else _find_rows(columns, names):
            counted[row] = sum([amounts.get(key, 0) for pod in pods(row) if (amounts := of(pod))])
        return counted

    def hand_over(self, old: Columns, new: Columns) -> PodLabelIndex:
        """Move the entries to a new index for `new`, which has been made from `old` by adding or removing nodes."""
        other = PodLabelIndex()
        indexes, self._indexes = self._indexes, {}
        removed = len(old.row_of.keys() - new.row_of.keys()) if indexes else 0
        for label, index in indexes.items():
            changed = old.pod_log.since(index.position)
            index.removed_nodes += removed
            if changed is not None and index.removed_nodes <= new.size:
                index.unread.update([old.nodes[row].name for row in changed])
                index.position, other._indexes[label] = 0, index
        return other

    def _update_index(
        self, columns: Columns, label: str, pods: Callable[[int], Iterable[PodInfo]]
    ) -> dict[str, set[str]]:
        index = self._indexes.get(label) or _LabelIndex()
        changed = columns.pod_log.since(index.position)
        if changed is None or len(index.nodes) > MAX_VALUES:
            changed, index = list(range(columns.size)), _LabelIndex()
        for row in _find_rows(columns, index.unread).union(changed):
            name = columns.nodes[row].name
            for pod in pods(row):
                if (value := pod.labels.get(label)) is not None:
                    index.nodes.setdefault(value, set()).add(name)
        index.position, index.unread, self._indexes[label] = columns.pod_log.position, set(), index
        return index.nodes


def _find_rows(columns: Columns, names: Iterable[str]) -> set[int]:
    row_of = columns.row_of
    return {row_of[name] for name in names if name in row_of}
