"""A node's bars as they were drawn before the rows' bar: one for each resource, with a segment for each pod."""

from collections.abc import Iterable
from dataclasses import dataclass

from dashboard.common.colours import OwnerStyles, get_owner_key
from dashboard.common.formatting import format_cores, quantity
from dashboard.cycles.rows.bars import get_request
from dashboard.nodes.presenters.bars import UsageFigures, list_usage
from scheduler.compat.text import format_readable
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.formatting import format_memory
from scheduler.engine.values.requests import CPU, EPHEMERAL_STORAGE, MEMORY, PODS, node_allocatable

FEW, OWNERS, LEGEND_OWNERS = 12, 8, 16
SEGMENTS = 60
GAP = 0.3


@dataclass(frozen=True)
class Segment:
    """One pod's part of a resource bar. `x` and `width` are percentages, and `look` is its owner's style number."""

    x: float
    width: float
    look: int
    title: str

    @property
    def end(self) -> float:
        return self.x + self.width


@dataclass(frozen=True)
class Bar(UsageFigures):
    """A bar that shows how much of one resource is requested on a node."""

    segments: list[Segment]
    exact: str

    @property
    def description(self) -> str:
        return f"{self.short}: {self.requested} of {self.allocatable} requested"


def build_bars(info: NodeInfo, looks: OwnerStyles, resources: Iterable[str] | None = None) -> list[Bar]:
    offered = node_allocatable(info.node) if info.node else {}
    bars = []
    for one in list_usage(info, resources):
        allocatable = offered.get(one.name, 0)
        requested = sum(get_request(pod, one.name) for pod in info.pods)
        whole = max(allocatable, requested)
        segments = [] if one.name == PODS else build_segments(info.pods, looks, one.name, whole)
        used, size, free = (
            format_readable(one.name, part) for part in (requested, allocatable, allocatable - requested)
        )
        bars.append(Bar(one.name, used, size, free, one.percent, one.width, one.over, segments, one.exact))
    return bars


def build_segments(pods: Iterable[PodInfo], looks: OwnerStyles, resource: str, whole: int) -> list[Segment]:
    """Return a resource bar's segment for each pod, grouped by owner, largest first, up to `SEGMENTS` pods."""
    pods = list(pods)
    styles = looks.on_node(pods)
    parts = [(get_owner_key(pod.pod), dict(pod.requested).get(resource, 0), pod) for pod in pods]
    sums: dict[str, int] = {}
    for name, amount, _ in parts:
        sums[name] = sums.get(name, 0) + amount
    parts.sort(key=lambda part: (-sums[part[0]], part[0], -part[1], part[2].key))
    made, at = [], 0
    for name, amount, pod in parts[:SEGMENTS]:
        if amount and whole:
            width = 100 * amount / whole
            title = f"{pod.pod.key}: {quantity(resource, amount)}"
            made.append(Segment(round(100 * at / whole, 2), round(max(0.2, width - GAP), 2), styles[name], title))
            at += amount
    return made


def format_rounded(name: str, amount: int, *, is_sum: bool) -> str:
    """Format a resource amount compactly: bytes in the largest unit with two digits, and summed CPU in cores."""
    if name == CPU and is_sum:
        return format_cores(amount)
    return format_memory(amount) if name in (MEMORY, EPHEMERAL_STORAGE) else quantity(name, amount)
