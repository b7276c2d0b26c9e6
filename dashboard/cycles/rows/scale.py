"""The amount of each resource that fills the width of a bar, so that the bars of a cluster can be compared."""

from collections.abc import Iterable, Sequence

from numpy.typing import ArrayLike

from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.values.requests import node_allocatable
from scheduler.reports.picture.scale import find_scale


def compute_scale(allocatable: Iterable[ArrayLike]) -> list[int]:
    """Return the amount of each resource that fills a bar: the most that a node offers, apart from outliers.

    `allocatable` has one array for each resource, with what every node offers.
    """
    return [find_scale(amounts).largest for amounts in allocatable]


def measure_scale(nodes: Iterable[NodeInfo], resources: Sequence[str]) -> list[int]:
    """Return `compute_scale` for these nodes and resources. It reads every node, which is too slow for each frame."""
    offers = [node_allocatable(info.node) for info in nodes if info.node]
    return compute_scale([offer.get(resource, 0) for offer in offers] for resource in resources)
