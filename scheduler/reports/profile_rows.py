"""Arranges the profiles that were compared over time as the rows of the page's table."""

from typing import NamedTuple

from scheduler.reports.charts.chart import Stroke
from scheduler.reports.charts.profiles import list_strokes
from scheduler.reports.profile_comparison import LABELS, describe_period, list_findings, list_main_metrics
from scheduler.what_if.over_time.recommendation import RISKS, get_range, is_worse
from scheduler.what_if.result import Result, Side

_MAX_SEGMENTS = 30
_NOTES = {
    "nodes_in_use": {"cores_in_use": "cores", "peak_nodes": "peak"},
    "nodes_after_consolidation": {"cores_after_consolidation": "cores", "pods_moved_by_consolidation": "pods moved"},
    "pods_waiting": {"mean_wait": "mean wait (s)"},
}
"""The metrics that are shown below another, instead of in a column."""


class _Cell(NamedTuple):
    column: str
    text: str
    notes: list[str]
    is_worse: bool


class _Row(NamedTuple):
    """`segments` picture the nodes, which are emptied `never`, `sometimes` or `always`."""

    side: Side
    stroke: Stroke
    is_recommended: bool
    segments: list[str]
    cells: list[_Cell]


class ProfileRows(NamedTuple):
    title: str
    rows: list[_Row]
    findings: list[str]


def arrange_profiles(result: Result) -> ProfileRows:
    assert result.over_time
    metrics, sides = list_main_metrics(result), result.sides
    columns = [name for name in metrics if not any(name in notes for notes in _NOTES.values())]
    most_nodes = max(get_range(side, "nodes_in_use").high for side in sides)
    rows = []
    for side, stroke in zip(sides, list_strokes(sides, result.over_time.recommended), strict=False):
        cells = [_build_cell(side, sides[0], name, metrics) for name in columns]
        is_recommended = side.name == result.over_time.recommended and any(other.finding for other in sides)
        rows.append(_Row(side, stroke, is_recommended, _list_segments(side, most_nodes), cells))
    return ProfileRows(describe_period(result), rows, list_findings(result))


def _build_cell(side: Side, current: Side, metric: str, shown: list[str]) -> _Cell:
    notes = [f"{label}: {get_range(side, name)}" for name, label in _NOTES.get(metric, {}).items() if name in shown]
    is_harmed = metric in RISKS and is_worse(side, current, metric)
    return _Cell(LABELS[metric], str(get_range(side, metric)), notes, is_harmed)


def _list_segments(side: Side, most_nodes: float) -> list[str]:
    total = min(round(most_nodes), _MAX_SEGMENTS)
    low, high = (round(total * nodes / (most_nodes or 1)) for nodes in get_range(side, "nodes_in_use"))
    return ["never"] * low + ["sometimes"] * (high - low) + ["always"] * (total - high)
