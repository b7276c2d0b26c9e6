"""The released `edit-picture.json`: the nodes of a large cluster, and the workloads that the latest edit harms."""

from collections.abc import Sequence
from datetime import datetime
from heapq import nlargest

from django.template.loader import render_to_string
from msgspec import Struct

from dashboard.compat.picture_harm import load_harm
from dashboard.compat.zones import LineBuilder, NodeChange, NodeColumns, compare_nodes, measure_change
from dashboard.cycles.rows.nodes import MAX_UNGROUPED, describe_nodes
from scheduler import store
from scheduler.compat.latest_edits import find_last_edit
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.formatting import count
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.volumes.zones import get_zone
from scheduler.models import Cluster
from scheduler.reports.harmed_workloads import Moment, WorkloadGroup, arrange_groups, group_workloads
from scheduler.store.cache import LRUCache
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.shared_launches import align_launches

_MAX_ZONED, _MAX_CHANGED = 48, 8  # nodes
_nodes_before: LRUCache[tuple[int, datetime, int], dict[str, NodeInfo]] = LRUCache(
    4, lambda nodes: sum(1 + len(node.pods) for node in nodes.values())
)


class _EditPicture(Struct, omit_defaults=True):
    """`moment` is "" without an edit. `harmed` is HTML. With `is_awaited`, a forecast has yet to say who is harmed.

    A large cluster has `nodes`: all of them if it `is_zoned`, and else the most changed. Then `changed` has for each
    node that differs its state, or else "arrived" or "left" for its pods. `added` gives the zones of future nodes.
    """

    seq: int
    moment: Moment | str = ""
    title: str = ""
    nodes: NodeColumns | None = None
    is_zoned: bool = False
    changed: dict[str, str] = {}
    added: dict[str, str] = {}
    harmed: str = ""
    is_awaited: bool = False


def load_edit_picture(cluster: Cluster, seq: int, *, has_links: bool = True) -> _EditPicture:
    """Compare the state at event `seq` with that before its latest edit."""
    edit = find_last_edit(cluster, store.lineage(cluster.pk, seq))
    before = _load_nodes(cluster, edit.first_seq - 1) if edit else None
    picture = _EditPicture(seq)
    with store.reading(cluster.pk, seq) as state:
        now = _index_nodes(state)
        _add_nodes(picture, compare_nodes(now if before is None else before, now), len(now))
    if edit:
        harm = load_harm(cluster, edit, seq)
        picture.moment, picture.is_awaited = harm.moment, harm.is_awaited
        picture.harmed = _render_groups(harm.groups, harm.moment, cluster if has_links else None)
    return picture


def present_forecast_picture(cluster: Cluster, pair: RunPair, search: str = "") -> _EditPicture:
    """Compare the ends of the runs without and with the edit that ends at the cluster's event."""
    without = fork(pair.without.after)
    align_launches(without, pair.edited.after)
    with store.reading(cluster.pk, cluster.seq) as state:
        present = set(_index_nodes(state))
    picture = _EditPicture(cluster.seq, "forecast")
    changes = compare_nodes(_index_nodes(without), _index_nodes(pair.edited.after))
    _add_nodes(picture, changes, len(present), search)
    future = (change for change in changes if change.name in picture.changed and change.name not in present)
    picture.added = {change.name: get_zone(change.node) for change in future if change.state == "added"}
    picture.harmed = _render_groups(group_workloads(pair.result.workloads), "forecast", cluster)
    return picture


def _load_nodes(cluster: Cluster, seq: int) -> dict[str, NodeInfo]:
    def read_nodes() -> dict[str, NodeInfo]:
        with store.reading(cluster.pk, seq) as state:
            return _index_nodes(fork(state))  # the lent state changes its nodes in place

    return _nodes_before.get_or_create((cluster.pk, cluster.created, seq), read_nodes)


def _index_nodes(state: Simulation) -> dict[str, NodeInfo]:
    return {info.name: info for info in state.cluster}


def _add_nodes(picture: _EditPicture, changes: Sequence[NodeChange], present: int, search: str = "") -> None:
    if len(changes) <= MAX_UNGROUPED:
        return
    builder = LineBuilder(changes)
    picture.is_zoned = len(changes) <= _MAX_ZONED and not search
    if picture.is_zoned:
        zones = {get_zone(change.node) for change in changes}
        picture.title = describe_nodes(present, zones)
        picture.nodes = builder.arrange_zones(changes)
        return
    sizes = {change.name: measure_change(change) for change in changes}
    changed = [change for change in changes if any(sizes[change.name])]
    picture.changed = {change.name: _name_change(change) for change in changed}
    if search:
        matches = [change for change in changes if search.casefold() in change.name.casefold()]
        picture.title = f"Found {count(len(matches), 'node')}"
        picture.nodes = builder.arrange_list(sorted(matches, key=lambda change: len(change.name))[:_MAX_CHANGED])
    elif changed:
        listed = nlargest(_MAX_CHANGED, changed, key=lambda change: sizes[change.name])
        is_partial = len(listed) < len(changed)
        picture.title = f"{len(listed)} of " * is_partial + count(len(changed), "changed node")
        picture.nodes = builder.arrange_list(listed)


def _name_change(change: NodeChange) -> str:
    if change.has_new_state and change.state:
        return change.state
    left, arrived = change.list_moved_pods()
    return "arrived" if arrived else "left" if left else ""


def _render_groups(groups: Sequence[WorkloadGroup], moment: Moment, cluster: Cluster | None) -> str:
    if not groups:
        return ""
    context = {"columns": arrange_groups(groups, moment), "cluster": cluster}
    return " ".join(render_to_string("what_if/_harmed.html", context).split())
