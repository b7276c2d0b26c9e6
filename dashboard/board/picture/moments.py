"""Reads what the board's picture needs from one state, and keeps that for the events that are looked at."""

from collections.abc import Mapping
from functools import partial
from typing import NamedTuple

from dashboard.board.picture.workloads import (
    WorkloadIndex,
    build_workload_index,
    index_confined_workloads,
    recall_summaries,
)
from dashboard.common.colours import get_owner_key, get_style_colour
from dashboard.common.subset_colours import find_subset_styles
from scheduler import store
from scheduler.analysis.bar_resource import choose_bar_resource, count_waiting
from scheduler.analysis.board_nodes import NodeReader, Reading
from scheduler.analysis.node_bricks import PictureNode, mark_changes
from scheduler.engine.objects import Pod
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.reports.picture.plan import Plan, fits_cards
from scheduler.selectors.edit_effects import find_last_change
from scheduler.selectors.run_start import find_run_start
from scheduler.store.cache import LRUCache

_CACHED_MOMENTS = 6  # of large clusters, as for the board's state
_CACHED_READINGS = 2  # of large clusters; each keeps the pods of one state alive
_PODS_PER_NODE = 10  # a guess, by which to size a reading


class ClusterMoment(NamedTuple):
    nodes: list[PictureNode]
    workloads: WorkloadIndex
    confined: dict[str, WorkloadIndex]


class Start(NamedTuple):
    """What holds for a whole run. `before` has the nodes before its edit, or else at its start."""

    plan: Plan
    before: list[PictureNode]
    is_edited: bool


def _count_objects(nodes: list[PictureNode]) -> int:
    return len(nodes) + sum(map(len, [node.bricks for node in nodes if node.bricks]))


_Key = tuple[object, ...]
_moments: LRUCache[_Key, tuple[_Key, ClusterMoment]] = LRUCache(
    _CACHED_MOMENTS, lambda kept: _count_objects(kept[1].nodes)
)
_starts: LRUCache[_Key, Start] = LRUCache(_CACHED_MOMENTS, lambda start: _count_objects(start.before))
_readings: LRUCache[int | None, Reading] = LRUCache(
    _CACHED_READINGS, lambda reading: _PODS_PER_NODE * len(reading.nodes)
)


def _get_colour(styles: Mapping[str, int], pod: Pod) -> int:
    return get_style_colour(styles.get(get_owner_key(pod), 0))


def read_coloured_nodes(state: SimulationState) -> list[PictureNode]:
    """Return the nodes, with the colours that the UnitedDeployments' pages give their subsets."""
    nodes = read_board_nodes(None, state, CPU, has_bricks=fits_cards(0, len(list_nodes(state))))
    return [node for node in nodes if not node.joins_us]


def read_board_nodes(
    cluster_id: int | None, state: SimulationState, resource: str, *, has_bricks: bool
) -> list[PictureNode]:
    """Return the nodes of a state. Those that are as in the last call with this `cluster_id` are not read again."""
    styles = find_subset_styles(state) if has_bricks else {}
    reader = NodeReader(state, resource, partial(_get_colour, styles), styles, has_bricks=has_bricks)
    return _readings.put(cluster_id, reader.read(_readings.get(cluster_id))).nodes


def has_moment(cluster: Cluster, seq: int) -> bool:
    return _moments.get((cluster.pk, cluster.created, seq)) is not None


def load_moment(cluster: Cluster, seq: int, plan: Plan | None = None) -> ClusterMoment:
    key, form = (cluster.pk, cluster.created, seq), (plan.resource, plan.layout) if plan else ()
    if (kept := _moments.get(key)) and kept[0] == form:
        return kept[1]
    with store.reading(cluster.pk, seq) as state:
        if plan:
            nodes = read_board_nodes(cluster.pk, state, plan.resource, has_bricks=plan.layout == "cards")
        else:
            nodes = read_coloured_nodes(state)
        workloads = build_workload_index(state, recall_summaries(cluster, state))
        moment = ClusterMoment(nodes, workloads, index_confined_workloads(state, nodes))
    _moments.put(key, (form, moment))
    return moment


def load_start(cluster: Cluster, seq: int, edit: Edit | None) -> Start:
    """Return the start of the run that event `seq` is in, after its latest `edit`. A mirror has no runs."""
    if hasattr(cluster, "mirror"):
        return _read_start(cluster, seq, None)
    first_seq = find_run_start(cluster, seq).last_seq
    key = cluster.pk, cluster.created, first_seq, edit and (edit.is_inert, edit.session)
    return _starts.get_or_create(key, lambda: _read_start(cluster, first_seq, edit))


def _read_start(cluster: Cluster, seq: int, edit: Edit | None) -> Start:
    change_seq = find_last_change(cluster, store.lineage(cluster.pk, seq)) if edit else None
    if change_seq and change_seq <= store.pruned_seq(cluster.pk):
        change_seq = None

    def read_joined(state: SimulationState) -> list[PictureNode]:
        return [
            node for node in read_board_nodes(cluster.pk, state, resource, has_bricks=has_bricks) if not node.joins_us
        ]

    with store.reading(cluster.pk, seq) as state:
        resource, count = choose_bar_resource(state), len(list_nodes(state))
        has_bricks = fits_cards(0 if change_seq else count, count)
        shapes = count_waiting(state).elements() if has_bricks else ()
        waiting = [shape.requests.get(resource, 0) for shape in shapes]
        nodes = before = read_joined(state)
    if change_seq:
        with store.reading(cluster.pk, change_seq - 1) as state:
            before = read_joined(state)
        nodes = mark_changes(before, nodes)
    return Start(Plan(nodes, is_board=True, resource=resource, waiting=waiting), before, bool(change_seq))
