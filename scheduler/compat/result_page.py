"""The layout of a what-if page and its charts, as earlier releases offered them. No page uses these."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from scheduler.compat.answer_tiles import build_result_map
from scheduler.compat.node_map import MapLayout, arrange_maps
from scheduler.engine.objects import ObjectKey
from scheduler.engine.values.requests import CPU, MEMORY
from scheduler.reports.charts.chart import LINE, Box, Chart, Label
from scheduler.reports.charts.what_if import MAX_WORKLOADS
from scheduler.reports.controls import word_for_page
from scheduler.reports.tables import Table
from scheduler.reports.what_if import build_tables, format_percent, list_facts, name_briefly, name_subject
from scheduler.reports.what_if_page import FixRow, Panel, ResultPage, build_result_page, unlink_names
from scheduler.what_if.result import Allocation, Result, WorkloadResult

MAX_GROUPS, _NAMES, _ROW, _SEGMENTS = 8, 46, 26, 24


class Figure(NamedTuple):
    number: str
    label: str
    note: str = ""
    tone: str = ""


@dataclass
class Answer:
    heading: str
    details: str
    caveat: str
    lead: list[str]
    figures: list[Figure]
    panels: list[Panel]
    allocation: list[Panel]
    maps: list[tuple[str, MapLayout]]
    map_note: str
    map_legend: list[tuple[str, str]]
    warnings: Table | None
    tables: list[Table]
    folded: list[Table]

    def unlink(self, is_absent: Callable[[ObjectKey], bool]) -> None:
        tables = [Table("", (), [self.lead]), *filter(None, [self.warnings]), *self.tables, *self.folded]
        unlink_absent(self.panels, tables, [layout for _, layout in self.maps], is_absent)


def unlink_absent(
    panels: list[Panel], tables: list[Table], maps: list[MapLayout], is_absent: Callable[[ObjectKey], bool]
) -> None:
    unlink_names(panels, tables, is_absent)
    cells = (cell for layout in maps for _, row in layout.zones for cell in row)
    for placed in (placed for cell in cells for placed in cell.tiles):
        placed.tile.has_page = not is_absent(("Node", "", placed.tile.name))


def arrange_result(result: Result, max_rows: int) -> ResultPage:
    """Return the page with a map of tiles in place of its picture."""
    tile_map: Any = build_result_map(result)
    return replace(build_result_page(result, max_rows), map=tile_map)


def arrange_answer(result: Result, max_rows: int, *, has_controls: bool) -> dict[str, Any]:
    result = word_for_page(result) if has_controls else result
    page, tables, pictures = build_result_page(result, max_rows), build_tables(result, max_rows), result.pictures
    groups, maps = page.short.groups, arrange_maps(pictures.before, pictures.after) if pictures.before else []
    by_label = {
        row.label: [other for other in result.allocation if other.label == row.label] for row in result.allocation
    }
    answer = Answer(
        page.short.heading,
        page.short.details,
        result.caveat,
        next(([group.members[0].name, group.cause] for group in groups if group.cause and group.members), []),
        [Figure(group.label.partition(" ")[0], group.label.partition(" ")[2], "", group.tone) for group in groups],
        page.panels,
        [Panel("Requested", f"by {label}", build_allocation(label, rows)) for label, rows in by_label.items()],
        list(zip(("Before", "After"), maps, strict=False)),
        ", ".join(text for _, text in page.map.changes) if page.map else "",
        sorted({(tile.state, tile.state) for tile in pictures.after if tile.state}),
        next((table for table in tables if table.code == "warnings"), None),
        [table for table in tables if table.code not in ("warnings", "removed", "detail")],
        [table for table in tables if table.code in ("removed", "detail")],
    )
    return {"result": result, "facts": list_facts(result), "answer": answer}


def build_replica_bars(workloads: Sequence[WorkloadResult]) -> Chart:
    """Return a bar of each workload's desired replicas, with those that are ready afterwards."""
    shown, length = workloads[:MAX_WORKLOADS], (86 if max(row.desired for row in workloads) < 100 else 76) - _NAMES
    head = ("Workload", "Status", "Before", "After", "Desired")
    chart = Chart(len(shown) * _ROW, Table("Replicas", head, [], (2, 3, 4), len(workloads) - len(shown)))
    boxes, labels = [], name_briefly(shown)
    for row, workload in enumerate(shown):
        y, counts = (row + 0.5) * _ROW, (workload.before, workload.after, workload.desired)
        unit, is_sure = length / max(*counts, 1), workload.status != "unknown"
        parts = (
            (max(counts), "bar-2"),
            (workload.desired, "no-mark" if is_sure else "warn-line"),
            (workload.after, "ok-mark" if is_sure else "warn-line"),
            (min(workload.before, workload.after), "bar" if is_sure else "warn-line"),
        )
        boxes += [Box(_NAMES, y - 7, pods * unit, 14, colour) for pods, colour in parts]
        if max(counts) <= 20:  # so few can be counted
            boxes += [Box(_NAMES + pod * unit - 0.2, y - 7, 0.4, 14, "surface") for pod in range(1, max(counts))]
        chart.labels += [
            Label(labels[workload.key], 0, _NAMES - 1, y),
            Label("", 76, 24, y, "end", f"{workload.after:,}/{workload.desired:,}"),
        ]
        chart.table.rows.append([name_subject(workload), workload.status, *(f"{number:,}" for number in counts)])
    chart.add_bars(boxes)
    meanings = {
        "bar": ("ready, as before", lambda row: row.before and row.after),
        "ok-mark": ("added", lambda row: row.after > row.before),
        "no-mark": ("missing", lambda row: row.after < row.desired),
        "bar-2": ("removed", lambda row: row.before > max(row.desired, row.after)),
    }
    sure = [workload for workload in shown if workload.status != "unknown"]
    chart.legend = [(colour, text) for colour, (text, applies) in meanings.items() if any(map(applies, sure))]
    chart.legend += [("warn-line", "unknown")] if len(sure) < len(shown) else []
    return chart


def build_allocation(label: str, rows: Sequence[Allocation]) -> Chart:
    """Return the requested cpu and memory of each zone or pool, before and after. Changed ones are preferred."""
    shown = sorted(sorted(rows, key=lambda row: row.before == row.after)[:MAX_GROUPS], key=lambda row: row.value)
    table = Table(f"Requested, by {label}", ("Value", "CPU", "Memory"), [], (1, 2), len(rows) - len(shown))
    chart, boxes = Chart(LINE + len(shown) * 36, table, legend=[("bar", "before"), ("ok-mark", "after")]), []
    columns = ((CPU, 27), (MEMORY, 65))
    chart.labels += [Label(resource, left, 35, LINE / 2, colour="ink-3") for resource, left in columns]
    for number, row in enumerate(shown):
        y, cells = LINE + number * 36, [row.value or "(none)"]
        chart.labels.append(Label(cells[0], 0, 26, y + 14))
        for resource, left in columns:
            percents = [side.get_percent(resource) for side in (row.before, row.after)]
            for top, percent, colour in zip((y + 18, y + 24), percents, ("bar", "ok-mark"), strict=True):
                boxes += [Box(left, top, 35, 5, "bar-2"), Box(left, top, 0.35 * min(percent or 0, 100), 5, colour)]
            cells.append(" → ".join(map(format_percent, percents)))
            chart.labels.append(Label(cells[-1], left, 35, y + 9))
        table.rows.append(cells)
    chart.add_bars(boxes)
    return chart


def _list_segments(row: FixRow) -> list[bool]:
    """Return whether each part of the tally's bar is reached. It is full or empty only if the tally is."""
    if not (tally := row.fix.tally) or not tally.total:
        return []
    parts = min(tally.total, _SEGMENTS)
    done = max(tally.done * parts // tally.total, tally.done > 0)
    return [part < done for part in range(parts)]


segments = property(_list_segments)
