"""JSON shapes of the node tiles and the board's cluster pane."""

from typing import Any, Literal, NotRequired, TypedDict


class Tile(TypedDict):
    """The data of a node's tile on the board. `cpu`, `memory` and `extra` are requested/allocatable fractions."""

    name: str
    short: str
    cpu: float
    memory: float
    extra: float | None  # busiest extended resource, None without one
    extra_name: str
    pods: list[list[int]]  # [[look of the owner 1..24, count], …]
    pod_count: int
    state: Literal["ready", "cordoned", "not_ready"]
    taints: list[str]
    verdict: NotRequired[str]  # in the open cycle: "" feasible, else the short reason
    terminating: NotRequired[int]  # how many of the pods
    lead: NotRequired[bool]
    tie: NotRequired[bool]


class TileGroup(TypedDict):
    name: str  # zone; "" for nodes without one
    count: int
    cpu: float
    memory: float
    tiles: list[Tile]


class ClusterTotals(TypedDict):
    node_count: int
    pods_bound: int
    pods_waiting: int
    cpu: float
    memory: float
    extra: float | None
    extra_name: str
    largest_free: dict[str, Any]  # {"cpu": "116", "memory": "212Gi", "node": "node-015", "exact": words}


class ClusterView(ClusterTotals):
    groups: list[TileGroup]
