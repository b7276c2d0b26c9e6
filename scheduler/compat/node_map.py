"""Arranges node tiles as a map whose rows are zones and whose columns are pools. No page uses it."""

import math
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import NamedTuple

from scheduler.analysis.node_tiles import NodeTile, TileState
from scheduler.engine.formatting import count, join_sentences
from scheduler.reports.short_names import common_prefix, shorten_names
from scheduler.reports.tables import Table

WIDTH = 12
"""The tiles in one line of the map."""
MAX_TILES, MAX_ZONES, MAX_POOLS = 100, 6, 6
OTHERS = "others"
_OTHER_POOLS = "other pools"
_LETTERS_IN_LINE, _LEAST_WIDTH, _MAX_LINES, _ROOMY_LINES, _TABLE_ROWS = 120, 8, 8, 3, 100
_DOTS_IN_LINE, _LARGE_DOTS_IN_LINE = 12, 4
_DOT_CLASSES = {
    "stuck": "dot-stuck",
    "present": "dot-present",
    "new": "dot-new",
    "moved": "dot-moved",
    "left": "dot-left",
    "plain": "dot-plain",
}
_POD_NAMES = {"stuck": "affected", "present": "there before", "new": "new", "moved": "arrived", "left": "left"}
_STATE_NAMES = {
    "": "",
    "not-ready": "NotReady",
    "problem": "with a problem",
    "source": "giving",
    "receiver": "receiving",
}


@dataclass(frozen=True)
class PlacedTile:
    """`shade` is the opacity of its colour, on a map that is coloured by a resource."""

    tile: NodeTile
    label: str
    dots_in_line: int = _DOTS_IN_LINE
    shade: float = 0

    @property
    def dots(self) -> list[tuple[str, str]]:
        """The class and the SVG path of each group of pods. The path is empty once two lines are full."""
        start, paths = 0, []
        for group in self.tile.list_groups():
            shape = "h4v4h-4zm1 2h2m-1-1v2" if group.state == "new" else "h4v4h-4z"
            end = min(start + group.pods, 2 * self.dots_in_line)
            places = (divmod(place, self.dots_in_line) for place in range(start, end))
            paths.append((_DOT_CLASSES[group.state], "".join(f"M{5 * x} {5 * y}{shape}" for y, x in places)))
            start = end
        return paths

    @property
    def workload_dots(self) -> list[tuple[str, str, str]]:
        return [(group.workload, *dots) for group, dots in zip(self.tile.list_groups(), self.dots, strict=True)]

    @property
    def description(self) -> str:
        tile = self.tile
        load = [f"cpu {tile.cpu}%", f"memory {tile.memory}%"] if _is_running(tile) else []
        facts = [tile.name, _describe_state(tile), _describe_pods(tile), *load]
        return join_sentences(f"{', '.join(filter(None, facts))}.", tile.detail)


@dataclass
class Cell:
    """The nodes of a zone and a pool. `folded` has a state and a text, such as "12 lost", for those without a tile.

    `squares` counts the nodes that a script draws, and `note` stands above the nodes.
    """

    width: int
    tiles: list[PlacedTile] = field(default_factory=list)
    folded: list[tuple[TileState, str]] = field(default_factory=list)
    squares: int = 0
    note: str = ""


class MapGroup(NamedTuple):
    """The nodes of a row and a column."""

    names: list[str]
    note: str


@dataclass(frozen=True)
class MapLayout:
    """`pools` has each column's name and width in tiles, and `zones` each row's name and cells.

    `zone_prefix` is what the rows' names leave out. `dots_box` is the view box of a tile's pods. `is_roomy` is set if
    there are few enough lines for tall tiles. `table` says in text what the map shows.
    """

    nodes: int
    pools: list[tuple[str, int]]
    zones: list[tuple[str, list[Cell]]]
    zone_prefix: str = ""
    dots_box: str = "0 0 60 10"
    is_roomy: bool = False
    table: Table | None = None

    @property
    def rows(self) -> list[tuple[str, str, list[tuple[str, Cell]]]]:
        """Each zone's short and whole name, and its cells with their pools."""
        pools = [name for name, _ in self.pools]
        return [(zone, self.zone_prefix + zone, list(zip(pools, cells, strict=True))) for zone, cells in self.zones]

    @property
    def has_tiles(self) -> bool:
        return any(cell.tiles for _, cells in self.zones for cell in cells)


def arrange_maps(
    *sides: Sequence[NodeTile], folds_pools: bool = False, pods: Mapping[str, Counter[str]] | None = None
) -> list[MapLayout]:
    """Return a map for each list of tiles, such as before and after a change, with each node in the same place.

    A cell that is too full shows the nodes that are marked on some side, and counts the rest. Beyond `MAX_TILES`
    nodes, it has one line. With `folds_pools`, the pools without a marked node are only counted, in one column.
    `pods` counts each node's pods by a noun, such as "old pod". A full cell then shows every mix of them, and counts
    those on the other nodes.
    """
    nodes: dict[str, NodeTile] = {}
    for tile in (tile for side in sides for tile in side):
        nodes[tile.name] = min(nodes.get(tile.name, tile), tile, key=_rank)
    marked_pools = {tile.pool for tile in nodes.values() if folds_pools and _is_marked(tile)}
    drawn = [tile for tile in nodes.values() if not marked_pools or tile.pool in marked_pools]
    zones = _limit_groups((tile.zone for tile in nodes.values()), MAX_ZONES)
    pools = _limit_groups((tile.pool for tile in drawn), MAX_POOLS)
    members = defaultdict[tuple[str, str], list[NodeTile]](list)
    for tile in sorted(nodes.values(), key=_order_tile):
        members[zones[tile.zone], pools.get(tile.pool, _OTHER_POOLS)].append(tile)
    zone_names, pool_names = (list(dict.fromkeys(groups.values())) for groups in (zones, pools))
    sizes = {pool: max(len(members[zone, pool]) for zone in zone_names) for pool in pool_names}
    widths = _share_width(sizes | ({_OTHER_POOLS: 0} if len(drawn) < len(nodes) else {}))
    lines = [max(math.ceil(len(members[zone, pool]) / widths[pool]) for pool in sizes) for zone in zone_names]
    most_lines = 1 if any(tile.nodes > 1 for tile in drawn) or len(drawn) > MAX_TILES else _limit_lines(lines)
    labels = _label_tiles(drawn, _LETTERS_IN_LINE // max(sum(widths.values()), 1))
    in_line, dots_box = _fit_dots(drawn)
    prefix = common_prefix(zone_names)

    def build_cell(side: dict[str, NodeTile], zone: str, pool: str) -> Cell:
        own = members[zone, pool]
        shown = [] if pool == _OTHER_POOLS else _choose_tiles(own, widths[pool] * most_lines, pods)
        names = {tile.name for tile in shown}
        hidden, hidden_pods = Counter[TileState](), Counter[str]()
        for tile in (side[tile.name] for tile in own if tile.name in side and tile.name not in names):
            hidden[tile.state] += tile.nodes
            hidden_pods.update((pods or {}).get(tile.name, ()))
        folded = [(state, _describe_folded(state, number, bool(shown))) for state, number in hidden.most_common()]
        folded += [("", count(number, noun)) for noun, number in sorted(hidden_pods.items())]
        return Cell(
            widths[pool],
            [PlacedTile(side[tile.name], labels[tile.name], in_line) for tile in shown if tile.name in side],
            folded,
        )

    return [
        MapLayout(
            _count_nodes(side.values()),
            list(widths.items()),
            [(zone[prefix:], [build_cell(side, zone, pool) for pool in widths]) for zone in zone_names],
            zone_names[0][:prefix] if zone_names else "",
            dots_box,
            sum(min(number, most_lines) for number in lines) <= _ROOMY_LINES,
            _build_table(list(side.values())),
        )
        for side in ({tile.name: tile for tile in tiles} for tiles in sides)
    ]


def arrange_groups(
    groups: Mapping[str, Mapping[str, MapGroup]], tiles: list[NodeTile], shades: Mapping[str, float]
) -> MapLayout:
    """Return a map of `groups`, by row and column, that folds and sorts nothing. Without `tiles`, it has squares.

    Every row has the same columns.
    """
    columns = next(iter(groups.values()), {})
    widths = _share_width({column: max(len(row[column].names) for row in groups.values()) for column in columns})
    labels = _label_tiles(tiles, _LETTERS_IN_LINE // max(sum(widths.values()), 1))
    in_line, dots_box = _fit_dots(tiles)
    placed = {tile.name: PlacedTile(tile, labels[tile.name], in_line, shades.get(tile.name, 0)) for tile in tiles}

    def build_cell(group: MapGroup, width: int) -> Cell:
        if tiles:
            return Cell(width, [placed[name] for name in group.names], note=group.note)
        return Cell(width, squares=len(group.names), note=group.note)

    rows = [(name, [build_cell(row[column], widths[column]) for column in widths]) for name, row in groups.items()]
    nodes = sum(len(group.names) for row in groups.values() for group in row.values())
    return MapLayout(nodes, list(widths.items()), rows, dots_box=dots_box)


def _fit_dots(tiles: list[NodeTile]) -> tuple[int, str]:
    """Return the pods in one line of a tile, and the view box of its lines."""
    most_pods = max((sum(group.pods for group in tile.list_groups()) for tile in tiles), default=0)
    in_line = min(max(math.ceil(most_pods / 2), _LARGE_DOTS_IN_LINE), _DOTS_IN_LINE)
    return in_line, f"0 0 {5 * in_line - 1} {4 if most_pods <= in_line else 9}"


def _count_nodes(tiles: Iterable[NodeTile]) -> int:
    return sum(tile.nodes for tile in tiles)


def _is_running(tile: NodeTile) -> bool:
    return tile.state not in ("lost", "removed")


def _is_marked(tile: NodeTile) -> bool:
    return bool(tile.state) or any(group.state != "plain" for group in tile.groups or ())


def _rank(tile: NodeTile) -> tuple[bool, int, bool]:
    """Return a sort key that puts first the tiles that an answer is about."""
    order = (
        "problem",
        "lost",
        "removed",
        "blocked",
        "added",
        "replaced",
        "not-ready",
        "source",
        "receiver",
        "cordoned",
        "",
    )
    return not _is_marked(tile), order.index(tile.state), not any(g.state == "stuck" for g in tile.groups or ())


def _order_tile(tile: NodeTile) -> tuple[bool, str]:
    """Return a sort key by name, in which numbers count by their value and added nodes come last."""
    return tile.state == "added", re.sub(r"\d+", lambda digits: digits[0].zfill(12), tile.label or tile.name)


def _limit_lines(lines: list[int]) -> int:
    """Return the most lines that a zone may have, given those that each needs."""
    limits = (most for most in range(_MAX_LINES, 1, -1) if sum(min(need, most) for need in lines) <= _MAX_LINES)
    return next(limits, 1)


def _choose_tiles(tiles: list[NodeTile], room: int, pods: Mapping[str, Counter[str]] | None) -> list[NodeTile]:
    if _count_nodes(tiles) == len(tiles) <= room:
        return tiles
    marked = [tile for tile in sorted(tiles, key=_rank) if _is_marked(tile) and tile.nodes == 1]
    if pods is None:
        return marked[: room - 1]
    kinds = defaultdict[tuple[str, ...], list[NodeTile]](list)
    for tile in marked:
        kinds[tile.state, *sorted(pods.get(tile.name, ())), *(group.state for group in tile.groups or ())].append(tile)
    in_turn = [tile for turn in zip_longest(*kinds.values()) for tile in turn if tile]
    return sorted(in_turn[: room - 1], key=_order_tile)


def _limit_groups(names: Iterable[str], most: int) -> dict[str, str]:
    """Return the row or column of each name, in order. If there are too many, the smallest groups share the last."""
    sizes = Counter(names)
    kept = {name for name, _ in sizes.most_common(most if len(sizes) <= most else most - 1)}
    return {name: name if name in kept else OTHERS for name in sorted(sizes, key=lambda name: (name not in kept, name))}


def _share_width(sizes: dict[str, int]) -> dict[str, int]:
    """Give each pool one tile of a line, and each further tile to the pool that would need the most lines."""
    widths = dict.fromkeys(sizes, 1)
    for _ in range(WIDTH - len(sizes) if sizes else 0):
        pool = max(sizes, key=lambda pool: sizes[pool] / widths[pool])
        if sizes[pool] <= widths[pool] and sum(widths.values()) >= _LEAST_WIDTH:
            break  # all fit in one line, and fewer tiles are wider
        widths[pool] += 1
    return widths


def _label_tiles(tiles: list[NodeTile], letters: int) -> dict[str, str]:
    short = shorten_names((tile.name for tile in tiles if not tile.label), letters)
    return {tile.name: tile.label or short[tile.name] for tile in tiles}


def _describe_state(tile: NodeTile) -> str:
    state = _STATE_NAMES.get(tile.state, tile.state)
    return f"{state}: {tile.note}" if tile.state == "blocked" and tile.note not in ("", state) else tile.note or state


def _describe_pods(tile: NodeTile) -> str:
    pods = Counter[str]()
    for group in tile.list_groups():
        pods[group.state] += group.pods
    marked = [f"{pods[state]:,} {name}" for state, name in _POD_NAMES.items() if pods[state]]
    total = count(tile.pods + tile.node_bound_pods, "pod")
    if tile.node_bound_pods:
        total += f" ({tile.node_bound_pods:,} DaemonSet or static)"
    return ", ".join([total] * _is_running(tile) + marked)


def _build_table(tiles: list[NodeTile]) -> Table:
    listed = sorted(tiles, key=_rank)[:_TABLE_ROWS]
    rows = [
        [
            f"{tile.name} ({tile.label})" if tile.label else tile.name,
            tile.zone,
            tile.pool,
            _describe_state(tile),
            _describe_pods(tile),
            *(f"{percent}%" if _is_running(tile) else "" for percent in (tile.cpu, tile.memory)),
        ]
        for tile in listed
    ]
    head = ("Node", "Zone", "Pool", "State", "Pods", "CPU requested", "Memory requested")
    return Table("Nodes", head, rows, (5, 6), _count_nodes(tiles) - len(rows))


def _describe_folded(state: TileState, number: int, is_rest: bool) -> str:
    if state:
        return f"{'+' * is_rest}{number:,} {_STATE_NAMES.get(state, state)}"
    return f"{number:,} other" if is_rest else count(number, "node")
