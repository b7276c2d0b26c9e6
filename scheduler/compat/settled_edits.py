"""Runs a cluster after an edit until it settles, and stores the run and its outcome together."""

import time
from collections.abc import Sequence
from functools import partial

import msgspec

from scheduler import store
from scheduler.compat.edit_run import simulate_edit
from scheduler.compat.edit_run_outcome import describe_edit
from scheduler.engine.errors import Refused
from scheduler.engine.events import Event
from scheduler.engine.formatting import count
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models.edit import Edit
from scheduler.models.transactions import write_atomically
from scheduler.services.edits.undo import check_paused
from scheduler.services.trials.forecasts import load_unsimulated
from scheduler.services.writing.commit import apply_events, check_writable, write
from scheduler.services.writing.projection.tables import load_manifest
from scheduler.services.writing.settling import MAX_STEPS

_CHANGED = "The cluster changed during the run, so its result was not kept."


class RunTooLong(Refused):
    """Raised when a run outlasts the time that its caller waits. Nothing was written."""


def request_run(cluster_id: int, actor: str = "") -> int:
    """Return the last event of an edit to settle: the latest if nothing follows it, or one that enables controllers."""
    head = store.identity_of(cluster_id)[1]
    if Edit.objects.filter(cluster_id=cluster_id, last_seq=head).exists():
        return head
    return write(cluster_id, lambda state: state.switch_controllers(on=True), actor).last_seq


def settle_edit(cluster_id: int, head: int, actor: str = "", seconds: float | None = None) -> None:
    """Enable controllers and run the cluster from event `head`, as part of the edit that ends there.

    Nothing is written before the end, so any other write, such as an undo, cancels the run. Raises `Refused`.
    """
    check_writable(cluster_id)
    check_paused(cluster_id)
    pending, began = Edit.objects.filter(cluster_id=cluster_id, last_seq=head), time.monotonic()
    if (edit := pending.first()) is None:
        raise Refused(_CHANGED)

    def report(stage: str, done: int, total: int) -> None:
        _check_head(store.identity_of(cluster_id)[1], head)
        if seconds is None:
            pending.update(progress=f"{count(done, 'pod')} scheduled")
        elif time.monotonic() - began > seconds:
            raise RunTooLong("The run takes longer.")

    def append(state: Simulation) -> Sequence[Event]:
        _check_head(state.seq, head)
        return apply_events(events, state)

    report("", 0, 0)
    change = list(store.events_between(cluster_id, edit.first_seq - 1, head))
    _, before = store.borrow(cluster_id, edit.first_seq - 1)
    stuck = load_unsimulated(cluster_id, report)
    run, result = simulate_edit(
        before, change, partial(load_manifest, cluster_id), MAX_STEPS, report, stuck, is_drain=edit.is_drain
    )
    events, outcome = run.events[len(change) :], describe_edit(run, result)
    with write_atomically():
        edit.end_seq = write(cluster_id, append, actor, is_step=True).last_seq
        edit.outcome, edit.progress = msgspec.to_builtins(outcome), ""
        edit.save()


def _check_head(seq: int, head: int) -> None:
    if seq != head:
        raise Refused(_CHANGED)
