"""Gives the status line the sentence of a cycle. One that is not the last step is named by its number."""

from django.urls import reverse

from dashboard.board.stage.cycles import find_telling_cycle, is_stepped_by_user
from dashboard.board.status.schemas import Moment
from dashboard.cycles.presenters.loading import FaultyCycle, load_cycle_view, load_latest_cycle
from dashboard.cycles.schemas import CycleView
from scheduler.selectors.cycles import cycle_record
from scheduler.store.visibility import reveal_values


def load_last_decision(moment: Moment) -> CycleView | None:
    with reveal_values():  # no cycle reads a sensitive value
        cycle = load_latest_cycle(moment.cluster, moment.position.seq)
    return cycle.view if cycle else None


def load_resting_decision(moment: Moment) -> CycleView | None:
    """Return the cycle on which the board ends a run. A UnitedDeployment's page tells only of the last step."""
    cluster, line, _, position, steps = moment
    if line.page.kind != "lanes" or steps is None or hasattr(cluster, "mirror"):
        return None
    last = load_last_decision(moment) if steps.cycle is not None else None
    is_on_queue = line.page.path == reverse("queue", args=(cluster.name,))  # a saved run has one line for both
    if not (moment.is_on_board or is_on_queue) or not line.log.is_stepped:
        return last
    if last and is_stepped_by_user(cluster, last["finished_seq"] or 0):
        return last
    number = find_telling_cycle(cluster, position.seq)
    record = cycle_record(cluster.pk, number, position.seq) if number else None
    try:
        with reveal_values():
            return load_cycle_view(cluster, record).view if record else None
    except FaultyCycle:
        return None


def describe_decision(moment: Moment, cycle: CycleView) -> str:
    if moment.steps and moment.steps.cycle == cycle["number"]:
        return moment.line.details["Last step"]
    return f"Cycle {cycle['run_number']:,} · {cycle.get('headline') or cycle['sentence']}"
