"""Forecasts the edits of a stored cluster on copies of its state, as the current request may see it."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import NamedTuple

import msgspec
from django.db import DatabaseError

from scheduler import store
from scheduler.analysis.causes.known_conflicts import adopt_conflicts
from scheduler.engine.events import Event, TieWinnerChosen
from scheduler.engine.objects import ObjectKey
from scheduler.engine.simulation.fork import fork, fork_for_run
from scheduler.engine.simulation.masking import Masker
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.reports.harmed_workloads import WorkloadGroup, group_table
from scheduler.services.edits.edit_wording import EditsKey, identify_edits
from scheduler.services.edits.history import is_in_lineage
from scheduler.services.edits.purposes import list_targets, read_purpose
from scheduler.services.edits.reruns import list_skipped_edits, plan_later_edits
from scheduler.services.resources.coverage import list_unlogged_omissions
from scheduler.services.writing.edit_marks import group_commands, is_applied_fix
from scheduler.services.writing.remaining_steps import load_snapshot_facts
from scheduler.services.writing.settling import choose_max_steps
from scheduler.services.writing.snapshot_analyses import recall_unsimulated
from scheduler.store.cache import LRUCache
from scheduler.store.replay import count_objects
from scheduler.store.visibility import are_values_hidden
from scheduler.what_if.edit_assessment import Unsimulated
from scheduler.what_if.edit_outcome import EditOutcome
from scheduler.what_if.forecast.pairs import PlannedEdit, RunPair, forecast_edit
from scheduler.what_if.forecast.table import get_table
from scheduler.what_if.forecast.wording import describe_forecast, list_affected_owners
from scheduler.what_if.run import Progress


class Forecast(NamedTuple):
    """What is kept of a forecast's two runs."""

    outcome: EditOutcome
    has_work: bool
    end_us: int | None  # when Run ends, or None if that is unknown
    has_keyed_draws: bool
    skipped: Sequence[str]  # the later edits that no longer apply
    is_drawable: bool
    affected: Sequence[ObjectKey]
    end_seq: int = 0  # the event with which Run ends
    groups: Sequence[WorkloadGroup] = ()
    is_undecided: bool = False  # whether it leaves pods to the user's scheduler


MAX_SAVED_OWNERS = 60  # more than the lanes draw
_forecasts: LRUCache[EditsKey, Forecast] = LRUCache(256)
_unsimulated: LRUCache[tuple[int, datetime], Unsimulated] = LRUCache(32)


def _measure_pair(pair: RunPair) -> int:
    return sum(count_objects(run.after) + len(run.events) for run in (pair.without, pair.edited))


_pairs: LRUCache[EditsKey, RunPair] = LRUCache(2, _measure_pair)


def list_edits_since(cluster: Cluster, since: int, seq: int) -> list[Edit]:
    """Return the whole edits that the state at event `seq` has, from event `since` on."""
    lineage = store.lineage(cluster.pk, seq)
    rows = Edit.objects.filter(cluster_id=cluster.pk, first_seq__range=(since, seq))
    return [edit for edit in rows if is_in_lineage(lineage, edit.recorded_seq)]


def is_forecastable(cluster: Cluster, edit: Edit) -> bool:
    """Return whether it is a user's change alone. A settled edit or a replayed answer comes with a run of its own."""
    return not (edit.outcome or is_applied_fix(cluster, edit))


def peek_forecast(cluster: Cluster, edits: Sequence[Edit]) -> Forecast | None:
    return _forecasts.get(identify_edits(cluster, edits))


def peek_pair(cluster: Cluster, edits: Sequence[Edit]) -> RunPair | None:
    return _pairs.get(identify_edits(cluster, edits))


def reuse_conflicts(cluster: Cluster, edits: Sequence[Edit], seq: int) -> None:
    """Spare the state at event `seq` the search for its conflicts, if the edits' forecast has foreseen that state."""
    if edits and (pair := peek_pair(cluster, edits)) and pair.edited.after.seq == seq:
        with store.reading(cluster.pk, seq) as state:
            adopt_conflicts(state, fork(pair.edited.after))  # requests share the pair


def get_forecast(cluster: Cluster, edits: Sequence[Edit], progress: Progress | None = None) -> Forecast:
    """Return the forecast of consecutive edits."""
    key = identify_edits(cluster, edits)
    return _forecasts.get_or_create(key, lambda: summarize_pair(get_pair(cluster, edits, progress), edits[-1]))


def get_pair(cluster: Cluster, edits: Sequence[Edit], progress: Progress | None = None) -> RunPair:
    """Return the runs of `get_forecast`, for its picture. Do not modify them."""
    return _pairs.get_or_create(identify_edits(cluster, edits), lambda: play_edits(cluster, edits, progress))


def save_forecast(edit: Edit, forecast: Forecast, earlier: Sequence[Edit] = ()) -> None:
    """Keep the outcome with the edit, so that its doubts outlast Run. A masked one replaces no other.

    `earlier` are the other edits that the forecast covers.
    """
    if edit.forecast is None or not are_values_hidden():
        with suppress(DatabaseError):  # the user still gets the answer
            stored = msgspec.to_builtins(forecast.outcome) | {"affected": forecast.affected[:MAX_SAVED_OWNERS]}
            stored |= {"end_us": forecast.end_us, "end_seq": forecast.end_seq, "skipped": len(forecast.skipped)}
            stored["groups"] = msgspec.to_builtins(forecast.groups)
            if earlier:
                stored |= {"first_seq": earlier[0].first_seq, "is_joint": len(group_commands([*earlier, edit])) > 1}
            Edit.objects.filter(pk=edit.pk, last_seq=edit.last_seq).update(forecast=stored)


def has_reached_end(end_us: int | None, end_seq: int, now_us: int, seq: int) -> bool:
    """Return whether a run is where its forecast ends. The clock alone can be moved there, and may stand still."""
    return end_us is not None and now_us >= end_us and seq >= end_seq


def summarize_pair(pair: RunPair, last: Edit) -> Forecast:
    run = pair.edited
    return Forecast(
        describe_forecast(pair),
        has_work=run.is_exhausted or run.last_seq > last.recorded_seq,
        end_us=None if run.is_exhausted else run.end_us,
        end_seq=run.last_seq,
        has_keyed_draws=bool(run.after.settings.keyed_draws),
        is_undecided=bool(pair.undecided),
        is_drawable=pair.has_outcome,
        affected=list_affected_owners(pair),
        groups=group_table(get_table(pair)) if pair.has_outcome else [],
        skipped=list_skipped_edits(last, (event for event in run.events if event.seq > last.last_seq)),
    )


def play_edits(
    cluster: Cluster, edits: Sequence[Edit], progress: Progress | None = None, *, shares_later: bool = True
) -> RunPair:
    """Play the cluster to its end with these consecutive edits and the steps between them, and without them.

    With `shares_later`, both runs play the later edits that the first has carried from an old run.
    """
    first, stuck = edits[0], load_unsimulated(cluster.pk, progress)
    _, before = store.borrow(cluster.pk, first.first_seq - 1)  # not given back, as the forecast goes on reading it
    ranges = store.clip_ranges(store.lineage(cluster.pk, edits[-1].recorded_seq), first.first_seq - 1)
    history = list(store.events_in(cluster.pk, ranges))
    shared = _list_shared_events(first, history[0], before, shares_later=shares_later) if first.replaced_seq else []
    if are_values_hidden():
        before, history, shared = _mask_inputs(before, history, shared)
    by_seq = {event.seq: event for event in history}
    changes = [[by_seq[seq] for seq in range(edit.first_seq, edit.last_seq + 1)] for edit in edits]
    fixed = read_purpose(edits[-1]).fixed
    planned = PlannedEdit(
        before,
        history,
        partial(load_snapshot_facts, cluster.pk),
        stuck,
        changes=[event for change in changes for event in change],
        drains=[event for edit, change in zip(edits, changes, strict=True) if edit.is_drain for event in change],
        shared=shared,
        targets=list_targets(edits),
        fixed=[fixed] if fixed else [],
    )
    return forecast_edit(planned, choose_max_steps(before), progress, group_commands(edits)[-1][0].first_seq)


def _list_shared_events(edit: Edit, first: Event, before: Simulation, *, shares_later: bool) -> list[Event]:
    """Return how the run without an edit in the past begins. Without a choice, a tie is drawn as it was."""
    state = fork_for_run(before)
    if isinstance(first.happening, TieWinnerChosen):
        state.emit(msgspec.structs.replace(first.happening, node=""))
    return plan_later_edits(edit, state) if shares_later else state.take_emitted()


def _mask_inputs(
    before: Simulation, history: list[Event], shared: list[Event]
) -> tuple[Simulation, list[Event], list[Event]]:
    """Mask all three with one set of placeholders, so that an unchanged value stays unchanged."""
    masker = Masker()
    masked = masker.mask_state(before)
    hidden = [masker.mask_event(before, event) for event in history]
    masked.is_masked |= hidden != history
    return masked, hidden, [masker.mask_event(before, event) for event in shared]


def load_unsimulated(cluster_id: int, progress: Progress | None = None) -> Unsimulated:
    """Return what every run must leave as it is in the cluster's snapshot."""

    def load() -> Unsimulated:
        cluster = Cluster.objects.get(pk=cluster_id)
        omissions = store.read_with(
            cluster_id, cluster.seq, lambda state: list_unlogged_omissions(cluster, state.settings)
        )
        return msgspec.structs.replace(recall_unsimulated(cluster_id, progress), omissions=omissions)

    return _unsimulated.get_or_create(store.get_identity(cluster_id), load)
