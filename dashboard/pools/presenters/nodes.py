"""The nodes of a small pool, each with a bar that shows whether a waiting pod's request has room."""

from dataclasses import dataclass

from dashboard.common.colours import OwnerStyles
from dashboard.rows.bars import build_pod_bar, pair_resources, present_pod
from dashboard.rows.schemas import BarPod, PodBar
from scheduler.analysis.node_tiles import NodeTile
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.formatting import format_readable
from scheduler.engine.objects import Pod
from scheduler.engine.state.state import SimulationState

MAX_CARDS = 12
"""A larger pool is drawn as the node map."""


@dataclass(frozen=True)
class _NodeRow:
    """`free` has, for cpu and memory: the name, the amount, and whether the waiting pod's request fits in it."""

    tile: NodeTile
    bar: PodBar
    incoming: BarPod | None
    free: list[tuple[str, str, bool]]


def list_node_rows(
    state: SimulationState, tiles: list[NodeTile], pod: Pod | None, styles: OwnerStyles
) -> list[_NodeRow]:
    resources = pair_resources()
    incoming = present_pod(PodInfo(pod), resources) if pod else None
    rows = []
    for tile in sorted(tiles, key=lambda tile: (tile.zone, tile.name)):
        bar, free = build_pod_bar(state.cluster.infos[tile.name], resources, styles), []
        for index, name in enumerate(resources):
            left = max(bar["allocatable"][index] - sum(own["amounts"][index] for own in bar["pods"]), 0)
            free.append((name, format_readable(name, left), not incoming or incoming["amounts"][index] <= left))
        rows.append(_NodeRow(tile, bar, incoming, free))
    return rows
