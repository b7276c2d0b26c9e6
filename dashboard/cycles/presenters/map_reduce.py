"""One cycle's Map and Reduce tasks, their scores in the order in which the nodes were found, and the tie-break."""

from bisect import bisect_left

from dashboard.cycles.presenters.cycle import build_score_matrix, build_tie
from dashboard.cycles.presenters.phases import list_plugin_columns, list_tasks
from dashboard.cycles.presenters.scores import ScoreMatrix, pick_rows, row_order
from dashboard.cycles.presenters.today import compare_with_today
from dashboard.cycles.schemas import MapRange, MapReduceView, ScoreColumn, Task, TieBreak, TiedNode
from scheduler.engine.cycle.phases import PHASES
from scheduler.engine.cycle.scores import list_draws
from scheduler.engine.formatting import count
from scheduler.execution.ranges import split_ranges
from scheduler.execution.report import CORE
from scheduler.selectors.attempts import Attempt

NOT_RECORDED = "No tasks are on record for this cycle. Records are kept for an hour at most."
_LISTED_TIES = 4


def build_map_reduce(made: Attempt, places: list[int], unrecorded: str = NOT_RECORDED) -> MapReduceView | None:
    """Return the view with a column for each plugin that scores, or None if the cycle has no scores to show.

    `places` chooses the rows among the feasible nodes, besides the best two. `unrecorded` says why the cycle has no
    tasks, in case it has none.
    """
    scores = build_score_matrix(made)  # first, because a plugin may fail while it scores
    if not made.shows("PreScore") or not made.scored or made.lost:
        return None
    columns = _list_columns(made)
    shown = [at for at, column in enumerate(columns) if column["state"] != "skip"]
    tasks = [task for task in list_tasks(made) if task["kind"] != "phase"]
    maps = [task for task in tasks if task["kind"] == "map"]
    ranges = _list_ranges(maps, len(scores.names))
    picked = sorted({*places, *row_order(scores)[:2].tolist()})
    for span in ranges:
        span["shown"] = bisect_left(picked, span["last"]) - bisect_left(picked, span["first"])
    rows = pick_rows(scores.select_columns(shown), picked)
    behavior = made.cycle.profile.behavior
    return {
        "number": made.record.number,
        "phase": PHASES[made.reached],
        "version": behavior.minor_version,
        "is_classic": behavior.is_classic,
        "has_functions": behavior.has_priority_functions,
        "max_score": behavior.max_node_score,
        "algorithms": [columns[at] for at in shown],
        "rows": rows,
        "feasible": len(scores.names),
        "ranges": ranges,
        "execution": _describe_execution(made, maps, unrecorded),
        "map_heading": _summarize_execution(made, maps, unrecorded),
        "skipped": [column["name"] for column in columns if column["state"] == "skip"],
        "tasks": tasks,
        "winner": _get_winner(made, scores),
        "tie": build_tie(made),
        "is_choosable": made.scores is not None and len(made.scores.tied) > 1 and made.shows("Select"),
        "tie_break": _build_tie_break(made, picked),
        "today": compare_with_today(made),
    }


def _get_winner(attempt: Attempt, scores: ScoreMatrix) -> str:
    """Return the selected node, or "" if a mirrored scheduler chose none of the scored nodes."""
    name, record = "" if scores.winner is None else scores.names[scores.winner], attempt.record
    return "" if record.observation and record.decision and record.decision.node != name else name


def _build_tie_break(attempt: Attempt, picked: list[int]) -> TieBreak | None:
    cycle, scores, names = attempt.cycle, attempt.scores, attempt.feasible_names
    if scores is None or build_tie(attempt) is None:
        return None
    ordinals = {place: at for at, place in enumerate(scores.tied.tolist(), 1)}
    draws = list_draws(cycle, scores.totals) if cycle.draws_at_each_tie else []
    drawn = {draw.place: draw.value for draw in draws if draw.place in ordinals}
    values = _change_draws(drawn, scores.winner)
    listed = range(1, _LISTED_TIES + 1) if len(ordinals) <= _LISTED_TIES else (1, 2, scores.drawn + 1, len(ordinals))
    nodes: list[TiedNode] = []
    leader = ""
    for place, ordinal in ordinals.items():
        if ordinal in listed:
            nodes.append({"node": names[place], "ordinal": ordinal, "value": values.get(place), "leader": leader})
            if values.get(place) != drawn.get(place):
                nodes[-1]["old_value"] = drawn[place]
        if draws and not values.get(place):
            leader = names[place]
    return {
        "draws_at_each_tie": cycle.draws_at_each_tie,
        "nodes": nodes,
        "ordinals": [ordinals.get(place, 0) for place in picked],
        "earlier_draws": len(draws) - len(values),
        "has_equal_chances": cycle.profile.behavior.equal_tie_chances,
    }


def _change_draws(values: dict[int, int], winner: int) -> dict[int, int]:
    """Change the fewest draws so that the node at index `winner` takes the lead, and keeps it."""
    changes = {place: 1 for place, value in values.items() if place > winner and not value}
    return values | changes | ({winner: 0} if winner in values else {})


def _list_columns(made: Attempt) -> list[ScoreColumn]:
    normalizing = {plugin.name for plugin in made.scorers if plugin.implements("normalize")}
    return [{**column, "normalizes": column["name"] in normalizing} for column in list_plugin_columns(made)]


def _list_ranges(tasks: list[Task], feasible: int) -> list[MapRange]:
    """Return the ranges of the recorded tasks or, without any, those that a step would use."""
    workers = {(span[0], span[1]): task["worker"] for task in tasks if (span := task.get("span"))}
    if sum(last - first for first, last in workers) != feasible:
        workers = dict.fromkeys(split_ranges(feasible), "")
    return [
        {"first": first, "last": last, "worker": workers[first, last], "shown": 0} for first, last in sorted(workers)
    ]


def _explain_no_tasks(made: Attempt, unrecorded: str) -> str:
    if made.record.observation:
        return "Podium recomputed the real scheduler's cycle in process."
    if made.report.get("executor") == "in_process":
        return "This cycle was scored in process."
    return unrecorded


def _summarize_execution(made: Attempt, tasks: list[Task], unrecorded: str) -> str:
    if not made.shows("Map"):
        return "per node"
    if not tasks and _explain_no_tasks(made, unrecorded) == NOT_RECORDED:
        return "not on record"
    workers = {task["worker"] for task in tasks}
    if workers <= {CORE}:
        return "in process"
    if CORE in workers:
        return "partly in process"
    ranges = [task for task in tasks if "span" in task]
    if len(ranges) == len(made.feasible_names):
        return "one task per node"
    return f"in {count(len(ranges or tasks), 'task')}"


def _describe_execution(made: Attempt, tasks: list[Task], unrecorded: str) -> str:
    if not made.shows("Map"):
        return "Map has not run yet."
    if not tasks:
        return f"{_explain_no_tasks(made, unrecorded)} Dashed tasks are those that a step would send."
    workers = {task["worker"] for task in tasks} - {CORE}
    where = f"on {count(len(workers), 'Celery worker')}" if workers else "in process"
    lists = sum("span" not in task for task in tasks)
    whole = f", including {count(lists, 'task')} for the whole list" if lists else ""
    return f"Map ran as {count(len(tasks), 'task')} {where}{whole}. {made.report.get('note', '')}".strip()
