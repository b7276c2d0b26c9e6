"""A range of the snapshot's nodes."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from numpy.typing import NDArray

from scheduler.engine.objects import Node
from scheduler.engine.values.arrays import Int64Array

if TYPE_CHECKING:
    from scheduler.engine.cluster.columns import Columns


@dataclass(frozen=True, slots=True)
class Nodes:
    """A range of nodes: `rows` are row numbers of the columns (int64, any order, no repeats).

    `columns[key]` is a whole column; `nodes.take(column)` is the part that belongs to this range.
    """

    columns: Columns
    rows: Int64Array

    def __len__(self) -> int:
        return len(self.rows)

    def take(self, values: NDArray[Any]) -> NDArray[Any]:
        """The rows of this range of an array over all nodes."""
        return values if len(self.rows) == len(values) and self.is_all else values[self.rows]

    @property
    def objects(self) -> list[Node]:
        """The Node objects of this range: for a rule that looks at one node at a time, which is slow but simple."""
        return self.columns.node_objects(self.rows)

    @property
    def is_all(self) -> bool:
        """Whether this is the whole snapshot in its own order (the array that the columns keep for that)."""
        return self.rows is self.columns.all_rows
