"""The workloads that an edit harms, for the released routes of the picture."""

from collections.abc import Sequence
from typing import NamedTuple

from dashboard.board.picture.moments import Start, load_change_start
from dashboard.board.picture.presenters import BoardPicture
from dashboard.compat.picture_differences import render_groups, render_table
from dashboard.compat.picture_lists import recall_summaries
from scheduler import store
from scheduler.analysis.settling import Ending
from scheduler.compat.harm_at_end import load_groups_at_end
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.reports.harmed_workloads import Moment, WorkloadGroup, recount_groups
from scheduler.selectors.edit_effects import read_effects
from scheduler.services.edits.latest_change import find_latest_change
from scheduler.what_if.forecast.pairs import RunPair
from scheduler.what_if.forecast.table import get_table
from scheduler.what_if.tense import Tense


class Harm(NamedTuple):
    """With `is_awaited`, a forecast has yet to say who is harmed."""

    moment: Moment
    groups: Sequence[WorkloadGroup]
    is_awaited: bool = False


def load_harm(cluster: Cluster, edit: Edit, seq: int) -> Harm:
    effects = read_effects(cluster, edit)
    is_foreseen = effects.end_us is not None
    with store.reading(cluster.pk, seq) as state:
        has_ended = effects.has_ended(state.recorded_us, seq) if is_foreseen else _has_run_out(state, edit)
        summaries = recall_summaries(cluster, state) if effects.groups else {}
    groups = recount_groups(effects.groups, summaries, has_ended=has_ended)
    if has_ended and not is_foreseen:
        groups = load_groups_at_end(cluster, edit.first_seq, seq)
    is_awaited = not edit.outcome and "groups" not in (edit.forecast or ())
    return Harm("ended" if has_ended else "running", groups, is_awaited)


def _has_run_out(state: Simulation, edit: Edit) -> bool:
    return state.seq > edit.last_seq and state.open_cycle is None and Ending(state).is_reached(state)


def add_harm(self: BoardPicture, harm: Harm) -> None:
    self.moment, self.is_awaited = harm.moment, harm.is_awaited
    if harm.groups:
        self.harmed = render_groups(harm.groups, harm.moment)


def load_start(cluster: Cluster, seq: int, edit: Edit | None) -> Start:
    return load_change_start(cluster, find_latest_change(cluster, seq, None if edit else ()), seq)


def render_differences(pair: RunPair) -> str:
    return render_table(get_table(pair), Tense.CONDITIONAL)
