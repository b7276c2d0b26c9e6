"""JSON shapes of the stage. `static/js/rows/types.js` has them too."""

from typing import Literal, NotRequired, TypedDict

from dashboard.cycles.rows.schemas import BarPod, NodeRow


class StageWorkload(TypedDict):
    key: str  # KIND/NAMESPACE/NAME
    requests: str  # of each pod, or "" if they differ
    rules: str
    figure: str  # ready and desired replicas
    is_short: bool


class Difference(TypedDict):
    """A top-level owner at the ends of the runs without the latest edit and with it."""

    key: str
    ready_without: str
    ready_with: str
    is_harmed: bool
    pending: int
    moves: list[tuple[str, int]]  # pods gained or lost, by node
    reason: str
    explanation: str


class NodeForecast(TypedDict):
    arrivals: list[BarPod]
    departures: list[str]  # keys of present pods


class StageForecast(TypedDict):
    differences: list[Difference]
    nodes: dict[str, NodeForecast]
    added_nodes: list[str]
    removed_nodes: list[str]


class CoveredPod(TypedDict):
    key: str
    name: str  # shortened
    node: str
    problem: str  # "" if it counts as Ready
    refusal: str  # why its eviction was refused, or ""


class StageRefusal(TypedDict):
    """The status of the budget that refused an eviction. An imported one may lack figures."""

    heading: str
    budget: str
    selection: str
    ready: int | None
    needed: int | None
    rule: str
    allowed: int
    note: str
    pods: list[CoveredPod]  # the refused ones first


class StageRows(TypedDict, total=False):
    """The left part of a small cluster's rows. Their height is that for `start_count` nodes."""

    title: str
    resources: list[str]
    start_count: int
    nodes: list[NodeRow]
    workloads: list[StageWorkload]


class Stage(StageRows):
    layout: Literal["rows", "picture"]
    start_seq: int  # of the run
    is_earlier: bool  # whether the frame's cycle or reconcile is not the last step
    last_cycle: tuple[int, int] | None  # its number in the run, and its first event
    forecast: NotRequired[StageForecast]
    result: NotRequired[list[Difference]]  # of a change whose run had no cycle for the headline's workload
    refusal: NotRequired[StageRefusal]
