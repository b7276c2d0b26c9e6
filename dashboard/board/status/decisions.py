"""Gives the status line the sentence of a cycle. One that is not the last step is named by its number."""

from dashboard.board.status.schemas import Moment
from dashboard.cycles.presenters.loading import load_latest_cycle
from dashboard.cycles.schemas import CycleView
from scheduler.store.visibility import reveal_values


def load_last_decision(moment: Moment) -> CycleView | None:
    with reveal_values():  # no cycle reads a sensitive value
        cycle = load_latest_cycle(moment.cluster, moment.position.seq)
    return cycle.view if cycle else None


def describe_decision(moment: Moment, cycle: CycleView) -> str:
    if moment.steps and moment.steps.cycle == cycle["number"]:
        return moment.line.details["Last step"]
    return f"Cycle {cycle['run_number']:,} · {cycle.get('headline') or cycle['sentence']}"
