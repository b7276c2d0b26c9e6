"""Changes to the board between two events, computed once and shared by all WebSockets of the process."""

from dataclasses import replace
from threading import Lock
from typing import Any

import msgspec

from dashboard.compat.board_schemas import GroupUpdate, MapUpdate, StateUpdate
from dashboard.compat.board_state import build_snapshot, describe_cluster, get_cached_snapshot
from dashboard.compat.tile_schemas import ClusterView, Tile
from dashboard.compat.timeline_marks import list_marks
from dashboard.cycles.presenters.loading import load_cycle_view
from dashboard.cycles.schemas import CycleView
from scheduler.models import Cluster
from scheduler.selectors.cycles import cycle_record
from scheduler.services.writing.write_failures import correct_run_state
from scheduler.store.cache import LRUCache

CACHE_SIZE = 16

_sent: LRUCache[tuple[Any, ...], str] = LRUCache(CACHE_SIZE)
_building: dict[int, Lock] = {}
_mutex = Lock()


def encode_update(cluster_id: int, from_seq: int, seq: int, with_marks: bool = True) -> str:
    """Return the JSON of the WebSocket update from event `from_seq` to `seq`. May raise `Cluster.DoesNotExist`."""
    cluster = correct_run_state(Cluster.objects.get(pk=cluster_id))
    key = (
        cluster_id,
        cluster.created,
        from_seq,
        seq,
        with_marks,
        cluster.wanted,
        cluster.wanted_reason,
        cluster.speed,
        cluster.steps_per_second,
        cluster.is_live,
        cluster.until,
    )

    def encode() -> str:
        state = diff_state(cluster, from_seq, seq, with_marks)
        return msgspec.json.encode({"type": "news", "from_seq": from_seq, "seq": seq, "state": state}).decode()

    with _get_lock(cluster_id):  # sockets that need the same update wait for the first to build it
        return _sent.get_or_create(key, encode)


def load_unscored_view(cluster_id: int, number: int) -> CycleView | None:
    """Return an open cycle as it stands before Map, for progress messages to fill in, or None if it is not open."""
    cluster = Cluster.objects.get(pk=cluster_id)
    record = cycle_record(cluster_id, number, cluster.seq)
    if record is None or record.decision is not None:
        return None
    return load_cycle_view(cluster, replace(record, phase="PreScore")).view


def diff_state(cluster: Cluster, from_seq: int, seq: int, with_marks: bool = True) -> StateUpdate:
    """Return the parts of the board that changed between two events, or all parts if the old state is not cached."""
    old, new = get_cached_snapshot(cluster, from_seq), build_snapshot(cluster, seq)
    news: StateUpdate = {"cluster": describe_cluster(cluster, new)}
    if from_seq == seq:
        return news
    if with_marks and (fresh := list_marks(cluster.pk, seq, after=from_seq)):
        news["marks"] = fresh
    if changed := [lane for lane in new.lanes if old is None or lane not in old.lanes]:
        news["lanes"] = changed
    if old is None or old.cycle is not new.cycle:
        news["cycle"] = new.cycle
    news["step_rows"] = new.step_rows
    if change := diff_map(old.map if old else None, new.map):
        news["map"] = change
    return news


def diff_map(old: ClusterView | None, new: ClusterView) -> MapUpdate | None:
    if old is new:
        return None
    differing = _pair_rebuilt_tiles(old, new) if old else None
    renewed = differing is None
    tiles, verdicts = _split_tile_changes(differing or [])
    return {
        "node_count": new["node_count"],
        "pods_bound": new["pods_bound"],
        "pods_waiting": new["pods_waiting"],
        "cpu": new["cpu"],
        "memory": new["memory"],
        "extra": new["extra"],
        "extra_name": new["extra_name"],
        "largest_free": new["largest_free"],
        "groups": [_build_group_update(group, whole=renewed) for group in new["groups"]],
        "tiles": tiles,
        "verdicts": verdicts,
    }


def _pair_rebuilt_tiles(old: ClusterView, new: ClusterView) -> list[tuple[Tile, Tile]] | None:
    """Return (old, new) for each node tile that was rebuilt, or None if nodes were added, removed or changed zone."""
    if [(group["name"], group["count"]) for group in old["groups"]] != [
        (group["name"], group["count"]) for group in new["groups"]
    ]:
        return None
    pairs = [
        (past, tile)
        for before, after in zip(old["groups"], new["groups"], strict=True)
        for past, tile in zip(before["tiles"], after["tiles"], strict=True)
        if past is not tile
    ]
    return pairs if all(past["name"] == tile["name"] for past, tile in pairs) else None


def _split_tile_changes(pairs: list[tuple[Tile, Tile]]) -> tuple[list[Tile], list[list[str | None]]]:
    """Split (old, new) tile pairs into tiles whose node changed, and compact rows where only the cycle result did."""
    tiles: list[Tile] = []
    verdicts: list[list[str | None]] = []
    for past, tile in pairs:
        if past == tile:
            continue
        if _strip_cycle_result(past) != _strip_cycle_result(tile):
            tiles.append(tile)
        else:
            mark = "lead" if tile.get("lead") else "tie" if tile.get("tie") else ""
            verdicts.append([tile["name"], tile.get("verdict"), mark])
    return tiles, verdicts


def _strip_cycle_result(tile: Tile) -> dict[str, Any]:
    return {key: value for key, value in tile.items() if key not in ("verdict", "lead", "tie")}


def _build_group_update(group: Any, *, whole: bool) -> GroupUpdate:
    news: GroupUpdate = {key: group[key] for key in ("name", "count", "cpu", "memory")}  # type: ignore[assignment]
    if whole:
        news["tiles"] = group["tiles"]
    return news


def _get_lock(cluster_id: int) -> Lock:
    with _mutex:
        return _building.setdefault(cluster_id, Lock())
