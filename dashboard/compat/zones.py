"""Compares every node with another state of itself, and lays the nodes out by zone."""

from collections import Counter, defaultdict
from collections.abc import Hashable, Mapping, Sequence
from itertools import count as count_from
from math import ceil
from typing import Literal, NamedTuple

from msgspec import Struct

from dashboard.common.colours import get_owner_key
from dashboard.cycles.rows.bars import describe_oversize, get_request, pair_resources
from dashboard.cycles.rows.scale import measure_scale
from scheduler.analysis.pod_traits import identify_variant
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.objects import Node
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.values.requests import node_allocatable
from scheduler.engine.volumes.zones import get_zone
from scheduler.reports.short_names import shorten_names

_State = Literal["", "lost", "not ready", "cordoned", "added", "removed"]
_COLUMNS, _LETTERS = 3, 14
_MAX_UNSPLIT_LINES = 18  # of a column
_RESOURCES = pair_resources()


class NodeChange(NamedTuple):
    """A node before the edit and now or, in a forecast, without and with it. Either is None if it has no such node."""

    name: str
    old: NodeInfo | None
    new: NodeInfo | None

    @property
    def node(self) -> Node:
        info = self.new or self.old
        return info.node if info and info.node else Node()

    @property
    def state(self) -> _State:
        if self.old is None:
            return "added"
        if self.new is None:
            return "removed"
        if is_down(self.node):
            return "not ready" if self.old.node and is_down(self.old.node) else "lost"
        return "cordoned" if self.node.spec.unschedulable else ""

    @property
    def has_new_state(self) -> bool:
        return self.state != NodeChange(self.name, self.old, self.old).state or self.old is None

    def list_moved_pods(self) -> tuple[list[PodInfo], list[PodInfo]]:
        """Return the pods that only the old side has, and only the new. Pods that differ only in name are equal."""
        old, new = (list(info.pods) if info else [] for info in (self.old, self.new))
        if [info.pod for info in old] == [info.pod for info in new]:
            return [], []
        return _subtract_pods(old, new), _subtract_pods(new, old)


def _subtract_pods(pods: list[PodInfo], others: list[PodInfo]) -> list[PodInfo]:
    unmatched, rest = Counter(map(_identify_pod, others)), []
    for info in pods:
        identity = _identify_pod(info)
        unmatched[identity] -= 1
        if unmatched[identity] < 0:
            rest.append(info)
    return rest


def _identify_pod(info: PodInfo) -> Hashable:
    return get_owner_key(info.pod), identify_variant(info)


def compare_nodes(old: Mapping[str, NodeInfo], new: Mapping[str, NodeInfo]) -> list[NodeChange]:
    """Return the nodes of either side by name, with the added ones last."""
    names = sorted({*old, *new}, key=lambda name: (name not in old, name))
    return [NodeChange(name, old.get(name), new.get(name)) for name in names]


class _Line(Struct):
    """A node's amounts by resource: `kept` is on both sides, `arrived` only on the new, `left` only on the old.

    `old_percent` and `new_percent` are of its cpu, and None on a side that lacks the node.
    """

    name: str
    short: str
    state: _State
    allocatable: list[int]
    kept: list[int]
    arrived: list[int]
    left: list[int]
    old_percent: int | None
    new_percent: int | None
    oversize: str


class _Section(Struct):
    """A zone, or the part of it that one column has. `states` counts the nodes of the whole zone."""

    name: str
    states: dict[_State, int]
    is_continued: bool
    lines: list[_Line]


class NodeColumns(Struct):
    """`scale` is the amount of each resource that fills a bar's width."""

    scale: list[int]
    columns: list[list[_Section]]


class LineBuilder:
    """Gives the nodes of one cluster their short names and one scale."""

    def __init__(self, changes: Sequence[NodeChange]) -> None:
        self._short_names = shorten_names((change.name for change in changes), _LETTERS)
        self._scale = measure_scale(filter(None, (change.new or change.old for change in changes)), _RESOURCES)

    def arrange_zones(self, changes: Sequence[NodeChange]) -> NodeColumns:
        zones = defaultdict[str, list[_Line]](list)
        for change in changes:
            zones[get_zone(change.node)].append(self._build_line(change))
        sections = []
        for zone in sorted(zones, key=lambda zone: (not zone, zone)):
            name = zone or ("no zone" if len(zones) > 1 else "")
            sections.append(_Section(name, dict(Counter(line.state for line in zones[zone])), False, zones[zone]))
        return NodeColumns(self._scale, _fill_columns(sections))

    def arrange_list(self, changes: Sequence[NodeChange]) -> NodeColumns:
        lines = list(map(self._build_line, changes))
        return NodeColumns(self._scale, _fill_columns([_Section("", {}, False, lines)]) if lines else [])

    def _build_line(self, change: NodeChange) -> _Line:
        offered = node_allocatable(change.node)
        allocatable = [offered.get(resource, 0) for resource in _RESOURCES]
        left, arrived = map(_sum_requests, change.list_moved_pods())
        requested = _sum_requests(list(change.new.pods) if change.new else [])
        kept = [whole - part for whole, part in zip(requested, arrived, strict=True)]
        return _Line(
            change.name,
            self._short_names[change.name],
            change.state,
            allocatable,
            kept,
            arrived,
            left,
            _compute_percent(change.old),
            _compute_percent(change.new),
            describe_oversize(_RESOURCES, allocatable, self._scale),
        )


def _sum_requests(pods: Sequence[PodInfo]) -> list[int]:
    return [sum(get_request(pod, resource) for pod in pods) for resource in _RESOURCES]


def _compute_percent(info: NodeInfo | None) -> int | None:
    if info is None:
        return None
    offered = node_allocatable(info.node).get(_RESOURCES[0], 0) if info.node else 0
    return 100 * _sum_requests(list(info.pods))[0] // offered if offered else 0


def measure_change(change: NodeChange) -> tuple[float, int, bool]:
    """Return the share of a node's cpu that came or went, the number of those pods, and whether its state is new."""
    moved = [pod for pods in change.list_moved_pods() for pod in pods]
    offered = node_allocatable(change.node).get(_RESOURCES[0], 0) if moved else 0
    return _sum_requests(moved)[0] / max(offered, 1), len(moved), change.has_new_state


def _fill_columns(sections: list[_Section]) -> list[list[_Section]]:
    """Return the lowest columns that hold the sections. Zones stay whole if three or more of them then fit."""
    least = ceil(sum(len(section.lines) + 1 for section in sections) / _COLUMNS)
    if len(sections) >= _COLUMNS:
        for height in range(max(least, *(len(section.lines) + 1 for section in sections)), _MAX_UNSPLIT_LINES + 1):
            if len(columns := _pour_sections(sections, height)) <= _COLUMNS:
                return columns
    attempts = (_pour_sections(sections, height) for height in count_from(max(least, 2)))
    return next(columns for columns in attempts if len(columns) <= _COLUMNS)


def _pour_sections(sections: list[_Section], height: int) -> list[list[_Section]]:
    """Fill columns of `height` lines, of which each heading takes one. Only a section that no column holds is split."""
    columns: list[list[_Section]] = [[]]
    room = height
    for section in sections:
        lines = section.lines
        needed = len(lines) + 1 if len(lines) < height else 2
        while lines:
            if room < needed:
                columns.append([])
                room = height
            part, rest = lines[: room - 1], lines[room - 1 :]
            columns[-1].append(_Section(section.name, section.states, lines is not section.lines, part))
            room, lines = room - len(part) - 1, rest
    return columns
