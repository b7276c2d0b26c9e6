"""The data of the former tile view of the node list."""

from typing import TypedDict

from dashboard.compat.node_map import Block, _build_block
from dashboard.compat.tile_schemas import Tile
from dashboard.compat.tiles import build_uncached_tiles
from dashboard.nodes.presenters.columns import Fleet
from dashboard.nodes.presenters.groups import Group, flatten_rows
from scheduler.selectors.usage import extra_resource

TILES = 600


class TilePicture(TypedDict):
    blocks: list[Block]
    tiles: list[Tile]
    left_out: int


def build_tile_view(fleet: Fleet, groups: list[Group]) -> TilePicture:
    """Return the groups and board-style tiles for the first `TILES` nodes, and the number of nodes left out."""
    rows = flatten_rows(groups)
    made = build_uncached_tiles(fleet.used, fleet.rows, extra_resource(fleet.used), rows[:TILES].tolist())
    return {"blocks": [_build_block(one) for one in groups], "tiles": made, "left_out": max(0, len(rows) - TILES)}
