"""The rows after an edit: each node now, and at the end of the run without the edit and with it."""

from collections import Counter
from collections.abc import Iterator
from functools import partial

from dashboard.cycles.schemas import RowsView
from dashboard.nodes.presenters.owner_styles import load_owner_styles
from dashboard.rows.bars import build_pod_bar, pair_resources
from dashboard.rows.nodes import Group, RowQuery, Selection, assemble_view, present_node, select_rows, sort_by_zone
from dashboard.rows.scale import measure_scale
from dashboard.rows.schemas import NodeRow
from dashboard.rows.zones import NodeChange
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.formatting import count
from scheduler.engine.simulation.simulation import Simulation
from scheduler.what_if.forecast.node_ends import NodeEnd, compare_node_ends, find_redrawn_owners
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.wording import list_affected_owners

_LEADING_ROWS, _MAX_NAMED = 7, 3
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
    redrawn, affected = find_redrawn_owners(pair), set(list_affected_owners(pair))

    def describe_chance(end: NodeEnd) -> str:
        owners = {*end.lost, *end.gained}
        if not owners or end.without is None or end.edited is None:
            return ""
        if owners <= redrawn:
            return "by chance"
        return "" if pair.has_keyed_draws or owners <= affected else "may be chance"

    def build_row(index: int) -> NodeRow:
        node, end = nodes[index], ends[nodes[index].name]
        row = present_node(node, build_bar(node))
        row["forecast"] = {
            "exists": node.name in present,
            "is_edited": node.name in edited,
            "ends": [build_bar(info) if info else None for info in (end.without, end.edited)],
            "difference": ", ".join(_list_differences(end)),
            "chance": describe_chance(end),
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


def _list_differences(end: NodeEnd) -> Iterator[str]:
    if end.without and end.without.pods and NodeChange("", end.without, end.edited).state == "lost":
        yield f"{count(len(end.without.pods), 'pod')} lost"
        return
    changed = end.lost & end.gained
    for sign, counts in (("+", end.gained - changed), ("−", end.lost - changed)):
        if len(counts) > _MAX_NAMED:
            yield f"{sign}{count(counts.total(), 'pod')}"
            continue
        for (kind, _, name), number in sorted(counts.items()):
            yield f"{sign}`{name}`" if kind == "Pod" else f"{sign}{number} `{name}`"
    for (_, _, name), number in sorted(changed.items()):
        yield f"{count(number, 'pod')} of `{name}` changed"
    if end.differs and not (end.lost or end.gained):
        yield "no pods"
