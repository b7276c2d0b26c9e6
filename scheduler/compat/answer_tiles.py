"""The tiles of a what-if result and of a diagnosis, derived from the pictures that have replaced them."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from scheduler.analysis.node_tiles import NodeTile, list_tiles
from scheduler.compat.node_map import WIDTH, MapLayout, arrange_maps
from scheduler.diagnosis.findings import Finding
from scheduler.diagnosis.problem_nodes import mark_problem_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.reports.result_picture import build_result_picture
from scheduler.what_if.result import Result

_MEANINGS = {"stuck": "affected", "moved": "moved here or new", "left": "gone from here", "plain": "stays"}


@dataclass(frozen=True)
class ResultMap:
    title: str
    changes: list[tuple[str, str]]
    legend: list[tuple[str, str]]
    layout: MapLayout


def build_result_map(result: Result) -> ResultMap | None:
    if not (picture := build_result_picture(result)):
        return None
    tiles = {tile.name: tile for tile in result.pictures.after}
    for node in picture.nodes:
        if tile := tiles.get(node.name):
            tiles[node.name] = replace(tile, label=node.label, note=node.note, detail=node.detail, badge="")
    states: set[str] = {group.state for tile in tiles.values() for group in tile.list_groups()}
    legend = [(state, meaning) for state, meaning in _MEANINGS.items() if state in states]
    (layout,) = arrange_maps(list(tiles.values()), folds_pools=len(tiles) > WIDTH)
    return ResultMap(picture.title, picture.changes, legend, layout)


def mark_findings(state: SimulationState, findings: Sequence[Finding]) -> list[NodeTile]:
    pods = (state.pods.get(key) for finding in findings if finding.status.is_problem for key in finding.pods)
    stuck = Counter(pod.node_name for pod in pods if pod)
    tiles = {tile.name: tile for tile in list_tiles(state)}
    for node in mark_problem_nodes(state, findings):
        tile = tiles[node.name]
        tile.badge, tile.detail, tile.stuck = node.note, node.detail, stuck[node.name]
        if node.mark:
            tile.state = "problem"
    return list(tiles.values())
