"""One cycle's raw, normalized and weighted scores side by side, in the order in which the Map tasks scored them."""

import numpy as np

from dashboard.cycles.presenters.cycle import scores_of, tie
from dashboard.cycles.presenters.explain import explain_cell
from dashboard.cycles.presenters.phases import list_plugin_columns
from dashboard.cycles.presenters.scores import ScoreMatrix, pick_rows, row_order
from dashboard.cycles.schemas import MapRange, MapReduceView, ScoreColumn, Task
from scheduler.engine.formatting import count
from scheduler.execution.ranges import parse_range, split_ranges
from scheduler.execution.report import CORE
from scheduler.selectors.attempts import Attempt

SAMPLED_ROWS = 16
NOT_RECORDED = "No tasks were recorded: fast runs score in process, and records are kept for an hour at most."


def build_map_reduce(made: Attempt, limit: int = SAMPLED_ROWS, unrecorded: str = NOT_RECORDED) -> MapReduceView | None:
    """Return the view with about `limit` rows, or None if the cycle has no complete scores to show.

    `unrecorded` says why the cycle has no tasks, in case it has none.
    """
    scores = scores_of(made)  # first, because a plugin may fail while it scores
    if not made.shows("PreScore") or not made.scored or made.cycle.error or made.errors:
        return None
    columns = _list_columns(made)
    scored = [at for at, column in enumerate(columns) if column["state"] != "skip"]
    shown = [at for at in scored if not _is_constant(scores, at)] or scored
    tasks = [task for task in made.report.get("tasks", []) if task["kind"] == "map" and made.shows("Map")]
    ranges = _list_ranges(tasks, len(scores.names))
    picked = _sample_rows(scores, shown, ranges, limit)
    for span in ranges:
        span["shown"] = sum(span["first"] <= row < span["last"] for row in picked)
    rows = pick_rows(scores.select_columns(shown), picked)
    example = scores.names[row_order(scores)[0]]
    return {
        "number": made.record.number,
        "algorithms": [columns[at] for at in shown],
        "rows": rows,
        "feasible": len(scores.names),
        "ranges": ranges,
        "execution": _describe_execution(made, tasks, unrecorded),
        "skipped": [column["name"] for column in columns if column["state"] == "skip"],
        "constant": [
            {"name": columns[at]["name"], "points": None if (row := scores.weighted[at]) is None else int(row[0])}
            for at in scored
            if at not in shown
        ],
        "examples": [
            explain_cell(made, example, columns[at]["name"], with_filters=False) for at in shown if made.shows("Map")
        ],
        "winner": "" if scores.winner is None else scores.names[scores.winner],
        "tie": tie(made),
    }


def _list_columns(made: Attempt) -> list[ScoreColumn]:
    raw = made.raw if made.shows("Map") else {}
    return [
        {**column, "raw_range": None if (row := raw.get(column["name"])) is None else [int(row.min()), int(row.max())]}
        for column in list_plugin_columns(made)
    ]


def _is_constant(scores: ScoreMatrix, at: int) -> bool:
    rows = [row for row in (scores.raw[at], scores.normalized[at]) if row is not None]
    return bool(rows) and all(row.min() == row.max() for row in rows)


def _list_ranges(tasks: list[Task], feasible: int) -> list[MapRange]:
    """Return the ranges of the recorded tasks or, without any, those that a step would use."""
    workers = {span: task["worker"] for task in tasks if (span := parse_range(task["label"]))}
    if sum(last - first for first, last in workers) != feasible:
        workers = dict.fromkeys(split_ranges(feasible), "")
    return [
        {"first": first, "last": last, "worker": workers[first, last], "shown": 0} for first, last in sorted(workers)
    ]


def _sample_rows(scores: ScoreMatrix, columns: list[int], ranges: list[MapRange], limit: int) -> list[int]:
    """Pick the two best nodes, each column's extremes, on which Reduce depends, and the best nodes of each range."""
    order = row_order(scores)
    if len(order) <= limit:
        return list(range(len(order)))
    picked = set(order[:2].tolist()) | ({scores.winner} if scores.winner is not None else set())
    for row in (row for at in columns if (row := scores.raw[at]) is not None):
        for extreme in (row.min(), row.max()):
            if extreme not in row[list(picked)]:
                picked.add(int(order[np.argmax(row[order] == extreme)]))
    for span in ranges:
        own = order[(order >= span["first"]) & (order < span["last"])].tolist()
        own.sort(key=lambda row: row not in picked)
        picked.update(own[: max(1, limit // len(ranges) - 1)])  # the extremes need room too
    return sorted(picked)


def _describe_execution(made: Attempt, tasks: list[Task], unrecorded: str) -> str:
    if not made.shows("Map"):
        return "Map has not run yet."
    if not tasks:
        reason = "Podium recomputed the real scheduler's cycle in process." if made.record.observation else unrecorded
        return f"{reason} The brackets show how a step divides the nodes."
    workers = {task["worker"] for task in tasks} - {CORE}
    where = f"on {count(len(workers), 'Celery worker')}" if workers else "in process"
    lists = sum(parse_range(task["label"]) is None for task in tasks)
    whole = f", {lists} of them for a plugin that scores all nodes at once" if lists else ""
    return f"Map ran as {count(len(tasks), 'task')} {where}{whole}. {made.report.get('note', '')}".strip()
