"""Starts and pauses simulation runs and sets their speed. These requests go on the cluster's row, not in its log."""

import logging

from django.db import DatabaseError
from django.db.models import F, Q, QuerySet

from scheduler import store
from scheduler.engine.errors import Invalid
from scheduler.engine.simulation import until as stopping
from scheduler.models import Cluster
from scheduler.services.writing.commit import check_writable
from scheduler.services.writing.notifications import publish
from scheduler.services.writing.write_failures import clear_stopped
from scheduler.store.log import read_cluster_column

FASTEST = 1_000_000.0
PAUSE_CHECKPOINT = 200  # minimum number of new events for which pausing saves a checkpoint
_log = logging.getLogger(__name__)


def run_start(
    cluster_id: int, speed: float | None = None, until: str = stopping.DONE, *, steps_per_second: int | None = None
) -> str:
    """Ask the runner to run the simulation, and return the stop conditions in normalized form.

    `speed` is in virtual seconds per real second; 0 is the maximum and None keeps the current speed. `until` lists
    conditions, any of which stops the run (see `engine.simulation.until`). Without any, it ends when idle, or at a set
    speed waits for new pods. With `steps_per_second`, this run skips waits and ignores the speed; 0 is at once.
    Raises `Invalid`.
    """
    with store.reading(cluster_id) as simulation:
        seq, conditions = simulation.seq, stopping.parse(until, simulation)
    understood = ",".join(map(str, conditions))
    columns: dict[str, object] = {"wanted": Cluster.Wanted.RUNNING, "wanted_reason": "", "is_live": False}
    columns |= {"until": understood, "until_seq": seq, "steps_per_second": _validate_pace(steps_per_second)}
    if speed is not None:
        columns["speed"] = _validate_speed(speed)
    _update_run_request(cluster_id, **columns)
    return understood


def run_live(cluster_id: int) -> None:
    """Call this after a write to run until nothing is left to step, unless a run is under way.

    The run goes in real time, but hurries while a pod stops or a node launches. The speed of later runs stays as it is.
    """
    columns = {"wanted": Cluster.Wanted.RUNNING, "wanted_reason": "", "until": stopping.DONE, "until_seq": F("seq")}
    _update_run_request(cluster_id, Q(wanted=Cluster.Wanted.PAUSED), is_live=True, **columns)


def resume_run(cluster_id: int, ended_seq: int) -> bool:
    """Do `run_live` only if a run has ended by itself at this event, so that a Pause, a Step or an edit holds."""
    if has_ended := _select_ended(cluster_id, ended_seq).exists():
        run_live(cluster_id)
    return has_ended


def move_run_end(cluster_id: int, ended_seq: int, seq: int) -> None:
    """Let `resume_run` pass over the events up to `seq`, which leave nothing to run."""
    _select_ended(cluster_id, ended_seq).update(until_seq=seq)


def _select_ended(cluster_id: int, ended_seq: int) -> QuerySet[Cluster]:
    return Cluster.objects.filter(pk=cluster_id, wanted=Cluster.Wanted.PAUSED, is_live=True, until_seq=ended_seq)


def set_run_pace(cluster_id: int, steps_per_second: int) -> None:
    """Change the pace of the run that is under way."""
    _update_run_request(cluster_id, steps_per_second=_validate_pace(steps_per_second), is_live=False)


def run_speed(cluster_id: int, speed: float) -> None:
    """Set the simulation's speed without starting or pausing it."""
    _update_run_request(cluster_id, speed=_validate_speed(speed), steps_per_second=None, is_live=False)


def run_pause(cluster_id: int, reason: str = "", *, is_settled: bool = False, at_seq: int | None = None) -> bool:
    """Ask the runner to pause. `reason` says why the run ended by itself, and is empty if a user paused it.

    `is_settled` says that it left pods that cannot be scheduled. That condition is kept, so that pages offer retries.
    With `at_seq`, return False and let the run go on if anything has been written after that event.
    """
    until = stopping.SETTLED if is_settled else ""
    condition = None if at_seq is None else Q(seq=at_seq)
    columns: dict[str, object] = {"wanted": Cluster.Wanted.PAUSED, "wanted_reason": reason[:200], "until": until}
    columns |= {"is_live": False} if at_seq is None else {"is_live": True, "until_seq": at_seq}  # see `resume_run`
    if not _update_run_request(cluster_id, condition, **columns):
        return False
    try:
        store.checkpoint(cluster_id, every=PAUSE_CHECKPOINT)
    except DatabaseError:
        _log.exception("Cluster %s is paused, but has no new checkpoint.", cluster_id)
    return True


def _validate_speed(speed: float) -> float:
    if not 0 <= speed <= FASTEST:
        raise Invalid(f"must be 0 (maximum speed) or a number up to {FASTEST:.0f}", "speed")
    return speed


def _validate_pace(steps_per_second: int | None) -> int | None:
    if steps_per_second is not None and not 0 <= steps_per_second <= FASTEST:
        raise Invalid(f"must be 0 (at once) or a number up to {FASTEST:.0f}", "steps_per_second")
    return steps_per_second


def _update_run_request(cluster_id: int, condition: Q | None = None, /, **columns: object) -> bool:
    """Update the cluster's row and notify the runner, or return False if the row does not meet `condition`.

    Raises `ReadOnly`, `Cluster.DoesNotExist`.
    """
    check_writable(cluster_id)
    row = Cluster.objects.filter(pk=cluster_id)
    if not row.filter(condition or Q()).update(**columns):
        if row.exists():
            return False
        raise Cluster.DoesNotExist(f"Cluster {cluster_id} not found.")
    if "wanted" in columns:
        clear_stopped(cluster_id)
    publish(cluster_id, read_cluster_column(cluster_id, "seq"), ())
    return True
