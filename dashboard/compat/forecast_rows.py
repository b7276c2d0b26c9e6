"""The rows after an edit: each node now, and at the end of the run without the edit and with it."""

from collections import Counter
from functools import partial

from dashboard.common.owner_styles import load_owner_styles
from dashboard.compat.picture_notes import ChanceJudge, describe_difference
from dashboard.cycles.rows.bars import build_pod_bar, pair_resources
from dashboard.cycles.rows.nodes import (
    Group,
    RowQuery,
    Selection,
    assemble_view,
    present_node,
    select_rows,
    sort_by_zone,
)
from dashboard.cycles.rows.scale import measure_scale
from dashboard.cycles.rows.schemas import NodeRow
from dashboard.cycles.schemas import RowsView
from scheduler.compat.forecast_ends import compare_node_ends
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.formatting import count
from scheduler.engine.simulation.simulation import Simulation
from scheduler.what_if.forecast.node_ends import NodeEnd
from scheduler.what_if.forecast.pairs import RunPair

_LEADING_ROWS = 7
_ABSENT = NodeEnd(None, None, Counter(), Counter())


def present_forecast_rows(cluster_id: int, state: Simulation, pair: RunPair, query: RowQuery) -> RowsView:
    """`state` is the one just after the edit. A node that only a run's end has gets a row too."""
    present = {info.name: info for info in state.cluster}
    ends = dict.fromkeys(present, _ABSENT) | compare_node_ends(pair)
    nodes = [present.get(name) or end.edited or end.without or NodeInfo(name) for name, end in ends.items()]
    resources, styles = pair_resources(), load_owner_styles(cluster_id, state)
    scale = measure_scale(present.values() or nodes, resources)  # as in the steps before and after the forecast
    build_bar = partial(build_pod_bar, resources=resources, styles=styles, scale=scale)
    edited = {key[2] for key in pair.assessment.edited if key[0] == "Node"}
    chance = ChanceJudge(pair)

    def build_row(index: int) -> NodeRow:
        node, end = nodes[index], ends[nodes[index].name]
        row = present_node(node, build_bar(node))
        row["forecast"] = {
            "exists": node.name in present,
            "is_edited": node.name in edited,
            "ends": [build_bar(info) if info else None for info in (end.without, end.edited)],
            "difference": describe_difference(end),
            "chance": chance.describe(end),
        }
        return row

    selection = select_rows(nodes, query, lambda: _select_differing(nodes, ends, edited))
    if len(nodes) > len(present) and not query.search:
        selection = selection._replace(title=f"{count(len(present), 'node')} now")
    view = assemble_view(nodes, selection, query, resources, state.settings.behavior, build_row)
    view["differing_nodes"] = sum(end.differs for end in ends.values())
    return view


def _select_differing(nodes: list[NodeInfo], ends: dict[str, NodeEnd], edited: set[str]) -> Selection:
    order = sorted(sort_by_zone(nodes), key=lambda row: nodes[row].name not in edited)
    order.sort(key=lambda row: not ends[nodes[row].name].differs and nodes[row].name not in edited)
    rest = order[_LEADING_ROWS:]
    groups = [
        Group("differing", "", [row for row in rest if ends[nodes[row].name].differs], "more with a difference"),
        Group("rest", "", [row for row in rest if not ends[nodes[row].name].differs], "more with no difference"),
    ]
    return Selection(f"{_LEADING_ROWS} of {count(len(nodes), 'node')}", order[:_LEADING_ROWS], groups)
