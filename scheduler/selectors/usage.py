"""Node utilization: the allocatable and requested amount of each resource, as arrays over the current nodes."""

from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.values.requests import is_extended_resource, node_allocatable

CPU, MEMORY = "cpu", "memory"


@dataclass(frozen=True, slots=True)
class Usage:
    """The nodes' allocatable and requested amounts by resource name, as int64 arrays parallel to `infos`."""

    infos: list[NodeInfo]
    allocatable: dict[str, NDArray[np.int64]]
    requested: dict[str, NDArray[np.int64]]

    def share(self, resource: str) -> NDArray[np.float64]:
        """Return each node's ratio of requested to allocatable `resource`, or 0 where the node has none."""
        whole = self.allocatable[resource]
        return np.divide(self.requested[resource], whole, out=np.zeros(len(whole)), where=whole > 0)

    def total(self, resource: str, rows: Any = slice(None)) -> float:
        """Return the combined ratio of requested to allocatable `resource` over the nodes at `rows` (default: all)."""
        whole = int(self.allocatable[resource][rows].sum())
        return float(self.requested[resource][rows].sum() / whole) if whole else 0.0


def usage(simulation: Simulation) -> Usage:
    """Return the resource usage of the current nodes, in node tree order, without modifying the simulation."""
    infos = list(simulation.cluster)
    columns = simulation.cluster.columns
    rows = np.array([columns.row_of.get(info.name, -1) for info in infos], np.int64)
    fresh = np.flatnonzero(rows < 0)  # added since the last snapshot, so not in the columns yet
    allocatable, requested = {}, {}
    for name in columns.resources():
        allocatable[name] = _select_rows(columns[("allocatable", name)], rows)
        requested[name] = _select_rows(columns[("requested", name)], rows)
    for at in fresh.tolist():
        _add_node_usage(infos[at], at, len(infos), allocatable, requested)
    return Usage(infos, allocatable, requested)


def _select_rows(column: NDArray[np.int64], rows: NDArray[np.int64]) -> NDArray[np.int64]:
    """Return a copy of the column's values at `rows`, or zeros if the column is empty."""
    return column[rows].copy() if len(column) else np.zeros(len(rows), np.int64)


def _add_node_usage(info: NodeInfo, at: int, size: int, allocatable: dict[str, Any], requested: dict[str, Any]) -> None:
    """Write a node's allocatable and requested amounts at index `at` of the arrays in the two dicts.

    A resource that only this node offers gets new arrays of length `size`.
    """
    offered = node_allocatable(info.node) if info.node else {}
    for name in {*allocatable, *(offered.keys() - {"pods"})}:
        allocatable.setdefault(name, np.zeros(size, np.int64))[at] = offered.get(name, 0)
        requested.setdefault(name, np.zeros(size, np.int64))[at] = 0
    for pod in info.pods:
        for name, amount in pod.requested:
            if name in requested:
                requested[name][at] += amount


def extra_resource(used: Usage) -> str:
    """Return the extended resource (such as a GPU) that the most nodes offer, or "" if there is none."""
    offers = {name: int((column > 0).sum()) for name, column in used.allocatable.items() if is_extended_resource(name)}
    return max(sorted(offers), key=lambda name: offers[name]) if any(offers.values()) else ""
