"""What the latest edit would change on a small cluster: a table by workload, and the bricks that come and go."""

from collections.abc import Sequence

from dashboard.board.stage.schemas import Difference, NodeForecast, StageForecast
from dashboard.cycles.rows.bars import Resources, present_pod
from dashboard.cycles.rows.schemas import BarPod
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import list_nodes
from scheduler.what_if.forecast.clauses import describe_effects
from scheduler.what_if.forecast.differences import Fate
from scheduler.what_if.forecast.marks import NodeMarks, mark_pods
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.table import Rank, Row, get_table
from scheduler.what_if.tense import Tense


def present_stage_forecast(pair: RunPair, state: Simulation, resources: Resources) -> StageForecast:
    """`state` is the present."""
    ends, marks = get_table(pair).ends, mark_pods(pair, state)
    present = [node.name for node in list_nodes(state)]
    changed = [name for name in present if name in ends]
    return {
        "differences": present_differences(get_table(pair).rows),
        "nodes": {name: _present_marks(marks[name], resources) for name in changed if name in marks},
        "added_nodes": sorted(name for name, end in ends.items() if not end.without and name not in present),
        "removed_nodes": [name for name in changed if not ends[name].edited],
    }


def present_differences(rows: Sequence[Row], tense: Tense = Tense.CONDITIONAL) -> list[Difference]:
    return [
        {
            "key": "/".join(row.owner),
            "ready_without": row.ready_without,
            "ready_with": row.ready_with,
            "is_harmed": row.is_harmed or row.rank is Rank.BLOCKED,
            "pending": row.pending,
            "moves": row.moves,
            "reason": row.reason or _describe_unmarked_effect(row, tense),
            "explanation": row.explanation,
        }
        for row in rows
    ]


def _describe_unmarked_effect(row: Row, tense: Tense) -> str:
    """Return a sentence for what the row's numbers do not tell."""
    if not row.effects or row.rank is Rank.DELETED:
        return ""
    is_shown = row.moves and row.effects[0].fate in (Fate.PLACED, Fate.DELETED, Fate.ELSEWHERE)
    return "" if is_shown else f"{describe_effects(row.effects[:1], tense)}."


def _present_marks(marks: NodeMarks, resources: Resources) -> NodeForecast:
    arrivals: list[BarPod] = [
        {**present_pod(info, resources), "workload": "/".join(owner), "label": owner[2], "state": "arriving"}
        for info, owner, _ in marks.arrivals
    ]
    return {"arrivals": arrivals, "departures": [pod.info.key for pod in marks.departures]}
