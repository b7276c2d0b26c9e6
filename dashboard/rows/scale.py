"""The amount of each resource that fills the width of a bar, so that the bars of a cluster can be compared."""

from collections.abc import Iterable, Sequence

import numpy as np
from numpy.typing import ArrayLike

from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.values.requests import node_allocatable

_MOST_MEDIANS = 3


def compute_scale(allocatable: Iterable[ArrayLike]) -> list[int]:
    """Return the scale from one array for each resource, with what every node offers."""
    return [_find_largest_usual(amounts) for amounts in allocatable]


def measure_scale(nodes: Iterable[NodeInfo], resources: Sequence[str]) -> list[int]:
    """Return the scale of these nodes. It reads each of them, so a frame of the board uses `compute_scale`."""
    offers = [node_allocatable(info.node) for info in nodes if info.node]
    return compute_scale([offer.get(resource, 0) for offer in offers] for resource in resources)


def _find_largest_usual(amounts: ArrayLike) -> int:
    """Return the largest amount within three times the median. Nodes without the resource do not count."""
    offered = np.asarray(amounts)
    offered = offered[offered > 0]
    if not len(offered):
        return 0
    return int(offered[offered <= _MOST_MEDIANS * np.median(offered)].max())
