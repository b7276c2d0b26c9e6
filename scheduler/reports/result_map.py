"""Draws a result's one picture: the nodes after the change, with what became of each and of its pods."""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass

from msgspec.structs import replace

from scheduler.analysis.node_tiles import NodeTile
from scheduler.engine.formatting import join_sentences
from scheduler.reports.fit_errors import explain_fit_errors
from scheduler.reports.node_map import WIDTH, MapLayout, arrange_maps
from scheduler.what_if.result import Result

_COPY = re.compile(r"(.+)-new-\d+")
_NOTES = {"lost": "lost", "removed": "removed", "added": "added"}
_TONES = {"lost": "no", "blocked": "no", "removed": "", "drained": "ok", "replaced": "ok", "added": "ok"}


@dataclass(frozen=True)
class ResultMap:
    """`changes` has a tone and a count of nodes, such as "17 blocked". `legend` has the pods' states and meanings."""

    title: str
    changes: list[tuple[str, str]]
    legend: list[tuple[str, str]]
    layout: MapLayout


def build_result_map(result: Result) -> ResultMap | None:
    """Return the map, or None if nothing was simulated or the result was stored without one."""
    if not result.pictures.before:
        return None
    tiles = {
        tile.name: replace(
            tile, detail=explain_fit_errors(tile.detail), note=_NOTES.get(tile.state, tile.note), badge=""
        )
        for tile in result.pictures.after
    }
    _label_new_nodes(result, tiles)
    if all(tile.nodes == 1 for tile in tiles.values()):
        _merge_replacements(tiles)
    _note_obstacles(result, tiles)
    drawn = list(tiles.values())
    (layout,) = arrange_maps(drawn, folds_pools=len(drawn) > WIDTH)
    return ResultMap(_name_map(result), _count_changes(drawn), _build_legend(result, drawn), layout)


def _label_new_nodes(result: Result, tiles: dict[str, NodeTile]) -> None:
    """Number the nodes whose names the simulation made up."""
    earlier = set(result.baseline.nodes_added)
    launched = {launch.node for launch in result.launches} | earlier
    new = (t for t in tiles.values() if t.name in launched or (t.state == "added" and _COPY.fullmatch(t.name)))
    for number, tile in enumerate(sorted(new, key=lambda tile: (tile.zone, len(tile.name), tile.name)), 1):
        tile.label = f"new-{number}"
        notes = ["added before" if tile.name in earlier else "", "" if tile.state == "added" else tile.note]
        tile.note = ", ".join(filter(None, notes))


def _merge_replacements(tiles: dict[str, NodeTile]) -> None:
    """Draw each copy of a removed node in that node's place."""
    for copy in [tile for tile in tiles.values() if tile.state == "added"]:
        old = tiles.get(match[1]) if (match := _COPY.fullmatch(copy.name)) else None
        if old and old.state == "removed":
            note, detail = f"replaced by {copy.label}", join_sentences(f"{copy.label} is {copy.name}.", copy.detail)
            tiles[old.name] = replace(copy, name=old.name, state="replaced", label="", note=note, detail=detail)
            del tiles[copy.name]


def _note_obstacles(result: Result, tiles: dict[str, NodeTile]) -> None:
    """Name what blocks each node. One that a scale-down merely keeps is no obstacle, and fades."""
    names = defaultdict[str, Counter[str]](Counter)
    for blocker in result.blockers:
        names[blocker.node][result.pod_owners.get(f"{blocker.namespace}/{blocker.name}", blocker).name] += 1
    for tile in (tile for tile in tiles.values() if tile.state == "blocked"):
        if blockers := names.get(tile.name):
            tile.note = blockers.most_common(1)[0][0] + (f" +{len(blockers) - 1}" if len(blockers) > 1 else "")
        elif result.lower_bound is not None:
            tile.state, tile.note, tile.is_dimmed = "", "", True


def _name_map(result: Result) -> str:
    if result.domains:
        return f"After losing {result.pictures.domain}" if result.pictures.domain else "After the worst outage"
    if result.pictures.recovery:
        return "After the outage"
    return "After the drain" if result.nodes_affected and result.lower_bound is None else "After the change"


def _count_changes(tiles: list[NodeTile]) -> list[tuple[str, str]]:
    nodes = Counter[str]()
    for tile in tiles:
        nodes[tile.note if tile.state == "cordoned" else tile.state] += tile.nodes
    return [(tone, f"{nodes[change]:,} {change}") for change, tone in _TONES.items() if nodes[change]]


def _build_legend(result: Result, tiles: list[NodeTile]) -> list[tuple[str, str]]:
    troubles = ["blocks"] * any(blocker.kind == "Pod" and blocker.node for blocker in result.blockers)
    if any(not move.to for move in (*result.moves, *result.preempted)):
        troubles += ["not replaced", *["unknown"] * any(row.status == "unknown" for row in result.workloads)]
    meanings = {
        "stuck": " or ".join(troubles),
        "moved": "moved here or new",
        "left": "gone from here",
        "plain": "stays",
    }
    states = {group.state for tile in tiles for group in tile.list_groups()}
    return [(state, meaning) for state, meaning in meanings.items() if state in states]
