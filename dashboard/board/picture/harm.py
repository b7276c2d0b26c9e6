"""The workloads that a cluster's latest edit harms, with their counts at one event."""

from collections.abc import Sequence
from typing import NamedTuple

from dashboard.board.picture.workloads import recall_summaries
from scheduler import store
from scheduler.analysis.settling import Ending
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.reports.harmed_workloads import Moment, WorkloadGroup, recount_groups
from scheduler.selectors.edit_effects import read_effects
from scheduler.selectors.harm_at_end import load_groups_at_end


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
