"""The data of the former map view of the node list."""

from typing import Any, TypedDict

import numpy as np

from dashboard.common.formatting import count, format_percent
from dashboard.nodes.presenters.columns import Fleet
from dashboard.nodes.presenters.groups import Group, flatten_rows
from dashboard.nodes.presenters.query import shorten_resource
from scheduler.analysis.node_tiles import NodeTile, list_tiles
from scheduler.compat.node_map import MAX_POOLS, MAX_TILES, MapGroup, arrange_groups
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, MEMORY

_NO_LABEL = "no label"
_LIGHTEST_SHADE = 0.12


class Block(TypedDict):
    """A group of `count` consecutive nodes on the map, with its subgroups.

    `percent` is how much of the selected resource is requested, or "" if the group offers none.
    """

    name: str
    count: int
    percent: str
    blocks: list["Block"]


class Picture(TypedDict):
    """The node map's data, as parallel per-node lists.

    `share` is requested/allocatable of the resource `shade` in thousandths, or -1 if the node offers none. `state` has
    one digit per node.
    """

    shade: str
    names: list[str]
    share: list[int]
    state: str
    pods: list[int]
    blocks: list[Block]


def present_map(state: SimulationState, fleet: Fleet, groups: list[Group], shade: str) -> dict[str, Any]:
    """Return the `map`, and above `MAX_TILES` nodes the `picture` of its squares."""
    table, rows = _tabulate_groups(fleet, groups, shorten_resource(shade)), flatten_rows(groups).tolist()
    if len(rows) > MAX_TILES:
        return {"map": arrange_groups(table, [], {}), "picture": build_map(fleet, groups, shade)}
    places = {fleet.names[row]: row for row in rows}
    tiles, shades = list_tiles(state, places), {}
    for tile in tiles:
        tile.pool = ""  # labels keep the pool's name, because the columns may not be pools
        if tile.state == "added":  # a node that is starting exists, so it can be opened
            tile.state = ""
        requested, allocatable = (
            int(of[shade][places[tile.name]]) for of in (fleet.used.requested, fleet.used.allocatable)
        )
        _note_share(tile, shade, requested, allocatable)
        if allocatable and not tile.state:
            shades[tile.name] = _LIGHTEST_SHADE + (1 - _LIGHTEST_SHADE) * min(requested / allocatable, 1)
    return {"map": arrange_groups(table, tiles, shades)}


def _note_share(tile: NodeTile, resource: str, requested: int, allocatable: int) -> None:
    """Say what the tile's bars do not show of the resource."""
    name = shorten_resource(resource)
    if not allocatable:
        tile.is_dimmed, tile.detail = True, f"It has no {name}."
    elif resource not in (CPU, MEMORY) or requested > allocatable:
        tile.note = ", ".join(filter(None, (tile.note, _describe_share(name, requested, allocatable))))


def _describe_share(resource: str, requested: int, allocatable: int) -> str:
    return f"{resource} {format_percent(requested, allocatable)}" if allocatable else f"no {resource}"


def _tabulate_groups(fleet: Fleet, groups: list[Group], resource: str) -> dict[str, dict[str, MapGroup]]:
    """The first label's values are rows. The second's are columns or, if there are too many, rows too."""

    def present_group(group: Group | None) -> MapGroup:
        if group is None:
            return MapGroup([], "")
        note = f"{count(len(group.rows), 'node')} · {_describe_share(resource, group.requested, group.allocatable)}"
        return MapGroup([fleet.names[row] for row in group.rows.tolist()], note)

    columns = sorted({one.name for outer in groups for one in outer.inner}, key=lambda name: (not name, name))
    table, heading = {}, f"{resource} requested"
    for outer in groups:
        name, inner = outer.name or (_NO_LABEL if len(groups) > 1 else "all"), {one.name: one for one in outer.inner}
        counted = f"{name} ({len(outer.rows):,})"
        if not inner:
            table[name] = {heading: present_group(outer)}
        elif len(columns) <= MAX_POOLS:
            table[counted] = {column or _NO_LABEL: present_group(inner.get(column)) for column in columns}
        else:
            table |= {f"{counted}: {one.name or _NO_LABEL}": {heading: present_group(one)} for one in outer.inner}
    return table


def build_map(fleet: Fleet, groups: list[Group], shade: str) -> Picture:
    rows = flatten_rows(groups)
    share = np.where(fleet.used.allocatable[shade] > 0, np.round(fleet.used.share(shade) * 1000), -1)
    return {
        "shade": shade,
        "names": [fleet.names[row] for row in rows.tolist()],
        "share": share[rows].astype(np.int64).tolist(),
        "state": "".join(map(str, fleet.states[rows].tolist())),
        "pods": fleet.used.requested["pods"][rows].tolist(),
        "blocks": [_build_block(one) for one in groups],
    }


def _build_block(group: Group) -> Block:
    return {
        "name": group.name,
        "count": len(group.rows),
        "percent": format_percent(group.requested, group.allocatable),
        "blocks": [_build_block(one) for one in group.inner],
    }
