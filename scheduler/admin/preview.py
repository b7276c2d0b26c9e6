"""Forecasts an unsaved change to a workload, as a saved one is."""

import time
from collections.abc import Sequence
from functools import partial
from typing import Any

from scheduler import store
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.events import Event, ResetDone
from scheduler.engine.formatting import strip_markup
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.fork import fork_for_run
from scheduler.engine.simulation.masking import Masker
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.writes import Verb, identify_write, write_manifests
from scheduler.models import Cluster
from scheduler.services.accounts.withholding import WITHHELD_OUTCOME, outcome_reads_values
from scheduler.services.trials.forecasts import load_unsimulated
from scheduler.services.writing.projection.tables import load_manifest
from scheduler.services.writing.remaining_steps import load_snapshot_facts
from scheduler.services.writing.settling import MAX_STEPS
from scheduler.store.visibility import are_values_hidden, reveal_values
from scheduler.what_if.edit_outcome import EditOutcome
from scheduler.what_if.forecast.pairs import PlannedEdit, forecast_edit
from scheduler.what_if.forecast.wording import describe_forecast

_MAX_SECONDS = 5.0


def preview_update(
    cluster_id: int,
    old: Manifest,
    manifest: Manifest,
    prerequisites: Sequence[Manifest] = (),
    past: Cluster | None = None,
) -> dict[str, Any]:
    """Return the line for the drawer's footer. Nothing is written.

    With `past`, a view of the cluster at an earlier event, the change is made there.
    """
    try:
        outcome = _simulate_update(cluster_id, old, manifest, prerequisites, past)
    except PodiumError as error:
        return {"text": "No forecast.", "note": str(error), "is_warning": False}
    text, note = (strip_markup(part) for part in (f"If saved: {outcome.heading}", outcome.details))
    return {"text": text, "note": note, "is_warning": outcome.verdict != "ok"}


def _simulate_update(
    cluster_id: int, old: Manifest, manifest: Manifest, prerequisites: Sequence[Manifest], past: Cluster | None
) -> EditOutcome:
    deadline = time.monotonic() + _MAX_SECONDS

    def check_time(stage: str, done: int, total: int) -> None:
        if time.monotonic() > deadline:
            raise Refused("The simulation takes too long.")

    is_screened = are_values_hidden()
    unsimulated = load_unsimulated(cluster_id, check_time)
    with reveal_values(), store.reading(cluster_id, past.seq if past else None) as stored:
        simulation = _fork_after_reset(stored, past) if past else stored
        trial = fork_for_run(simulation)
        with trial.use_manifests(lambda key: old if key == identify_write(old) else load_manifest(cluster_id, key)):
            events = write_manifests(trial, [*prerequisites, manifest], Verb.EDIT)
        planned = PlannedEdit(simulation, events, partial(load_snapshot_facts, cluster_id), unsimulated, events)
        runs = forecast_edit(planned, MAX_STEPS, check_time)
        outcome = describe_forecast(runs)
        if is_screened and outcome_reads_values(Masker().mask_state(runs.edited.after)):
            return WITHHELD_OUTCOME
    return outcome


def _fork_after_reset(earlier: Simulation, past: Cluster) -> Simulation:
    """Number events and cycles as saving will, because draws that are not keyed follow those numbers."""
    fork = fork_for_run(earlier)
    fork.apply(Event(vars(past)["head_seq"] + 1, earlier.now_us, ResetDone(earlier.seq, past.cycle)))
    return fork
