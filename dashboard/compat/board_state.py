"""Builds `state.json`: a frame's snapshot, with the node tiles and the timeline's marks."""

from typing import Any, NamedTuple, cast

from dashboard.board.presenters.state import (
    CACHE_SIZE,
    FrameSnapshot,
    build_snapshot_key,
    cluster_state,
    load_frame_snapshot,
    reload_own_cycle,
)
from dashboard.board.schemas import ClusterState, IncomingNodes, LeavingPods, OtherSchedulerPods
from dashboard.compat.board_schemas import BoardState
from dashboard.compat.cluster_view import build_cluster_view
from dashboard.compat.tile_schemas import ClusterView
from dashboard.compat.timeline_marks import list_marks
from dashboard.cycles.rows.step import mark_ending
from dashboard.cycles.schemas import CycleView, RowsView
from dashboard.queue.schemas import Lane
from scheduler import store
from scheduler.engine.settings import Settings
from scheduler.models import Cluster
from scheduler.store.cache import LRUCache
from scheduler.store.visibility import reveal_values


class BoardSnapshot(NamedTuple):
    """The part of the board's state that depends only on the event log. Shared between requests, so do not
    modify it.
    """

    seq: int
    now_us: int
    next_timer_us: int | None
    waits: bool
    settings: Settings
    profiles: list[str]
    pod_count: int
    foreign: list[OtherSchedulerPods]
    incoming: IncomingNodes
    lanes: list[Lane]
    cycle: CycleView | None
    map: ClusterView
    terminating: LeavingPods = LeavingPods(count=0, pods=[])
    tolerating: LeavingPods = LeavingPods(count=0, pods=[])
    weights: dict[str, dict[str, int]] | None = None
    step_rows: RowsView | None = None
    hurry_end_us: int | None = None
    is_at_rest: bool = False

    @property
    def node_count(self) -> int:
        return self.map["node_count"]


def _count_objects(snapshot: BoardSnapshot) -> int:
    return snapshot.node_count + snapshot.pod_count


def describe_cluster(cluster: Cluster, seen: BoardSnapshot, *, can_write: bool = False) -> ClusterState:
    """Return `cluster_state`, which reads only the fields that both kinds of snapshot have."""
    return cluster_state(cluster, cast(FrameSnapshot, seen), can_write=can_write)


_cache: LRUCache[tuple[Any, ...], BoardSnapshot] = LRUCache(CACHE_SIZE, _count_objects)
_past: LRUCache[tuple[Any, ...], BoardSnapshot] = LRUCache(CACHE_SIZE, _count_objects)


def build_snapshot(cluster: Cluster, seq: int, *, is_past: bool = False, phase: str = "") -> BoardSnapshot:
    """Do `load_frame_snapshot`, and add what only `state.json` has."""
    with reveal_values():
        if not phase and (found := get_cached_snapshot(cluster, seq)):
            cycle = reload_own_cycle(cluster, seq, found.cycle) if is_past else None
            return found._replace(cycle=cycle.view) if cycle else found
        seen = load_frame_snapshot(cluster, seq, is_past=is_past, phase=phase)
        fields = {name: getattr(seen, name) for name in BoardSnapshot._fields if name != "map"}
        with store.reading(cluster.pk, seq) as simulation:
            fields["step_rows"] = mark_ending(seen.step_rows, cluster.pk, simulation, seen.cycle)
            found = BoardSnapshot(map=build_cluster_view(simulation, cluster.pk, seen.marks), **fields)
        return found if phase else (_past if is_past else _cache).put(build_snapshot_key(cluster, seq), found)


def get_cached_snapshot(cluster: Cluster, seq: int) -> BoardSnapshot | None:
    """Return the cached board snapshot at event `seq`, or None."""
    key = build_snapshot_key(cluster, seq)
    return _cache.get(key) or _past.get(key)


def board_state(cluster: Cluster, at: int | None = None, *, can_write: bool = False, phase: str = "") -> BoardState:
    """Return the full state of the board at the cluster's latest event, or at the earlier event `at`."""
    seen = build_snapshot(cluster, cluster.seq if at is None else at, is_past=at is not None, phase=phase)
    return {
        "cluster": describe_cluster(cluster, seen, can_write=can_write and at is None),
        "lanes": seen.lanes,
        "cycle": seen.cycle,
        "step_rows": seen.step_rows,
        "map": seen.map,
        "marks": list_marks(cluster.pk, cluster.seq),
    }
