"""Lays out a Sankey diagram of pods, such as from node to node, or from a workload over zones to nodes."""

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from scheduler.engine.formatting import count
from scheduler.reports.charts.chart import LINE, Box, Chart, Label, Mark, Trace
from scheduler.reports.short_names import shorten_names
from scheduler.reports.tables import Name, Table

MAX_STOPS, MAX_ROWS = 10, 100
"""The most stops in a column, and rows in the table."""
_LEFT, _RIGHT, _THICKNESS, _GAP = 35.0, 64.0, 1.5, 4
_POD_HEIGHT, _ALL_PODS_HEIGHT = 28, 170


class Stop(NamedTuple):
    """A place that pods come from or go to. A `Name` becomes a link. `is_problem` marks one such as "Pending"."""

    name: str
    is_problem: bool = False
    is_merged: bool = False


Route = tuple[Stop, ...]
_Place = tuple[int, Stop]
_Links = Counter[tuple[_Place, _Place]]


def build_pod_flow(routes: Mapping[Route, int], head: Sequence[str], max_stops: int = MAX_STOPS) -> Chart:
    """Return the diagram of the number of pods on each route, of which there must be at least one.

    `head` names the two or more columns. A route has a stop in the first two, and may then end. Bands have the colour
    of the stop that they reach. The smallest stops of a column are merged.
    """
    shown = _merge_small_stops(routes, len(head), max_stops)
    sizes, links = Counter[_Place](), _Links()
    for route, pods in shown.items():
        sizes.update(dict.fromkeys(enumerate(route), pods))
        links.update(dict.fromkeys(pairwise(enumerate(route)), pods))
    unit = min(_POD_HEIGHT, _ALL_PODS_HEIGHT / shown.total())
    blocks, height = _stack_blocks(_order_places(shown, len(head)), sizes, unit)
    chart = Chart(height, _build_table(routes, head))
    colours = [blocks[target].colour for _, target in links]
    chart.marks = [*_draw_bands(links, colours, blocks, unit), *(box.mark for box in blocks.values())]
    chart.traces = [_build_trace(links, colours, blocks, unit * shown.total(), height)]
    chart.labels = _list_labels(blocks, sizes, len(head))
    return chart


def _merge_small_stops(routes: Mapping[Route, int], columns: int, most: int) -> Counter[Route]:
    replacements: dict[_Place, Stop] = {}
    for column in range(columns):
        sizes = Counter[Stop]()
        for route, pods in routes.items():
            sizes.update(dict.fromkeys(route[column : column + 1], pods))
        if len(sizes) > most:
            rest = sorted(sizes, key=lambda stop: (not stop.is_problem, -sizes[stop], stop))[most - 1 :]
            replacements |= {(column, stop): Stop(count(len(rest), "other"), is_merged=True) for stop in rest}
    merged = Counter[Route]()
    for route, pods in sorted(routes.items()):
        merged[tuple(replacements.get(place, place[1]) for place in enumerate(route))] += pods
    return merged


def _order_places(routes: Counter[Route], columns: int) -> list[list[_Place]]:
    """Order each column by the mean position of its pods in the previous one, so that few bands cross."""
    ordered, positions = [], dict[Stop, int]()
    for column in range(columns):
        sums, sizes = Counter[Stop](), Counter[Stop]()
        for route, pods in routes.items():
            if column < len(route):
                sums[route[column]] += pods * (positions[route[column - 1]] if column else route[-1].is_problem)
                sizes[route[column]] += pods
        stops = sorted(sizes, key=lambda stop: (stop.is_problem, stop.is_merged, sums[stop] / sizes[stop], stop))
        positions = {stop: position for position, stop in enumerate(stops)}
        ordered.append([(column, stop) for stop in stops])
    return ordered


def _stack_blocks(columns: list[list[_Place]], sizes: Counter[_Place], unit: float) -> tuple[dict[_Place, Box], int]:
    """Return the block of each stop, with room for its label, and the chart's height."""
    slots = {place: max(pods * unit + _GAP, LINE) for place, pods in sizes.items()}
    heights = [sum(map(slots.__getitem__, places)) for places in columns]
    blocks, height = {}, int(max(heights)) + 1
    for column, places in enumerate(columns):
        x, y = _locate_column(column, len(columns)), (height - heights[column]) / 2
        colour = "ok-mark" if column == len(columns) - 1 else "bar"
        for place in places:
            size = sizes[place] * unit
            top = y + (slots[place] - size) / 2
            blocks[place] = Box(x, top, _THICKNESS, size, "no-mark" if place[1].is_problem else colour)
            y += slots[place]
    return blocks, height


def _locate_column(column: int, columns: int) -> float:
    """With more than two columns, the first gives up room for the labels of those in between."""
    left = _LEFT if columns == 2 else _LEFT / 3
    return left + (_RIGHT - left) * column / (columns - 1)


def _draw_bands(links: _Links, colours: list[str], blocks: dict[_Place, Box], unit: float) -> list[Mark]:
    leaving, arriving = ({place: box.y for place, box in blocks.items()} for _ in range(2))
    bands = []
    by_position = sorted(zip(links, colours, strict=True), key=lambda band: [blocks[place].y for place in band[0]])
    for (source, target), colour in by_position:
        size, start, end = links[source, target] * unit, leaving[source], arriving[target]
        leaving[source], arriving[target] = start + size, end + size
        left, right = blocks[source].x + _THICKNESS, blocks[target].x
        middle = (left + right) / 2
        path = (
            f"M{left} {start:.1f}C{middle} {start:.1f} {middle} {end:.1f} {right} {end:.1f}v{size:.1f}"
            f"C{middle} {end + size:.1f} {middle} {start + size:.1f} {left} {start + size:.1f}z"
        )
        bands.append(Mark(path, colour, is_faint=True))
    return bands


def _build_trace(links: _Links, colours: list[str], blocks: dict[_Place, Box], span: float, height: int) -> Trace:
    """Return Plotly's trace. Plotly scales all pods to the domain, so that is only `span`, their height, tall."""
    numbers = {place: number for number, place in enumerate(blocks)}
    return {
        "type": "sankey",
        "arrangement": "fixed",
        "domain": {"y": [1 - span / height, 1]},
        "node": {
            "align": "left",  # or the band of a route that ends early crosses the others
            "pad": 0,
            "thickness": 8,
            "line": {"width": 0},
            "x": [(box.x + box.width / 2) / 100 for box in blocks.values()],
            "y": [round((box.y + box.height / 2) / span, 4) for box in blocks.values()],
            "color": [f"--{box.colour}" for box in blocks.values()],
        },
        "link": {
            "source": [numbers[source] for source, _ in links],
            "target": [numbers[target] for _, target in links],
            "value": list(links.values()),
            "color": [f"--{colour} faint" for colour in colours],
        },
    }


def _list_labels(blocks: dict[_Place, Box], sizes: Counter[_Place], columns: int) -> list[Label]:
    """Label the last column on its right and the others on their left."""
    nodes = [stop.name for _, stop in blocks if (getattr(stop.name, "key", None) or ("",))[0] == "Node"]
    short = shorten_names(nodes)
    labels = []
    for (column, stop), box in blocks.items():
        text = Name(short.get(stop.name, stop.name), getattr(stop.name, "key", None))
        start = _locate_column(column - 1, columns) + _THICKNESS if column else 0
        label = Label(text, start, box.x - start - 1, box.y + box.height / 2, "end", f"{sizes[column, stop]:,}")
        if column == columns - 1:
            label = label._replace(x=box.x + _THICKNESS + 1, width=99 - box.x - _THICKNESS, align="start")
        labels.append(label._replace(colour="no" if stop.is_problem else ""))
    return labels


def _build_table(routes: Mapping[Route, int], head: Sequence[str]) -> Table:
    ordered = sorted(routes, key=lambda route: (not route[-1].is_problem, route))
    rows = [
        [*(stop.name for stop in route), *[""] * (len(head) - len(route)), f"{routes[route]:,}"]
        for route in ordered[:MAX_ROWS]
    ]
    return Table("Pod flow", (*head, "Pods"), rows, (len(head),), len(ordered) - len(rows))
