"""Simulate an unsaved change to a workload, with the run that follows a saved one."""

import time
from collections.abc import Sequence
from typing import Any

from scheduler import store
from scheduler.engine.commands import CreateObject, UpdateObject
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.formatting import strip_markup
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.masking import Masker
from scheduler.services.admit import Admission
from scheduler.services.edit_runs import load_unsimulated
from scheduler.services.projection.tables import load_manifest
from scheduler.services.settling import MAX_STEPS
from scheduler.services.withholding import WITHHELD_OUTCOME, outcome_reads_values
from scheduler.store.visibility import are_values_hidden, reveal_values
from scheduler.what_if.edit_outcome import EditOutcome, describe_edit
from scheduler.what_if.edits import simulate_edit

_MAX_SECONDS = 5.0


def preview_update(cluster_id: int, manifest: Manifest, prerequisites: Sequence[Manifest] = ()) -> dict[str, Any]:
    """Return the line for the drawer's footer. Nothing is written."""
    try:
        outcome = _simulate_update(cluster_id, manifest, prerequisites)
    except PodiumError as error:
        return {"text": "No preview.", "note": str(error), "is_warning": False}
    text, note = (strip_markup(part) for part in (f"If saved: {outcome.heading}", outcome.details))
    return {"text": text, "note": note, "is_warning": outcome.verdict != "ok"}


def _simulate_update(cluster_id: int, manifest: Manifest, prerequisites: Sequence[Manifest]) -> EditOutcome:
    deadline = time.monotonic() + _MAX_SECONDS

    def check_time(stage: str, done: int, total: int) -> None:
        if time.monotonic() > deadline:
            raise Refused("The simulation takes too long.")

    def load(key: ObjectKey) -> Manifest | None:
        return unsaved.get(key) or load_manifest(cluster_id, key)

    is_screened = are_values_hidden()
    unsimulated = load_unsimulated(cluster_id, check_time)
    with reveal_values(), store.reading(cluster_id) as simulation:
        kind, admitted, _ = Admission(simulation).apply(manifest)
        created = [Admission(simulation).create(prerequisite) for prerequisite in prerequisites]
        unsaved = {key_of(*pair): pair[1] for pair in (*created, (kind, admitted))}
        trial = fork(simulation, autoscalers=True)
        events = [event for pair in created for event in trial.handle(CreateObject(*pair))]
        events += trial.handle(UpdateObject(kind, admitted))
        run, result = simulate_edit(simulation, events, load, MAX_STEPS, check_time, unsimulated)
        outcome = describe_edit(run, result)
        if is_screened and outcome_reads_values(Masker().mask_state(run.after), outcome):
            return WITHHELD_OUTCOME
    return outcome
