"""Failed writes, recorded in Redis because the database cannot record them."""

from contextlib import suppress
from typing import cast

from scheduler.execution.redis import Unavailable, client
from scheduler.models import Cluster

STOP_REASON = "Stopped because writing to the database failed. See the server log, then run again."
TTL_SECONDS = 60
_FAILURE_KEY = "podium:write-failure"
_STOPPED_KEY = "podium:stopped:{}"
_ANY_FAILURE_KEY = "podium:any-write-failure"
_DISK_FAILURE_KEY = "podium:disk-failure"


def record_failure(cluster_id: int, seq: int) -> None:
    """Record in Redis that a database write failed while the cluster's log was at event `seq`."""
    with suppress(*Unavailable):
        client().set(_FAILURE_KEY, f"{cluster_id} {seq}", ex=TTL_SECONDS)


def record_any_failure() -> None:
    """Record in Redis that a write to any table failed."""
    _record_until_success(_ANY_FAILURE_KEY)


def _record_until_success(key: str) -> None:
    with suppress(*Unavailable):
        client().set(key, 1, ex=TTL_SECONDS)


def report_disk_failure(error: OSError) -> str:
    """Record in Redis that a file could not be written, and return a sentence for the user."""
    _record_until_success(_DISK_FAILURE_KEY)
    return f"The server cannot write to its disk: {error.strerror}."


def has_disk_failure() -> bool:
    """Return True if a file could not be written recently, and no log has grown since."""
    return bool(_read_key(_DISK_FAILURE_KEY))


def record_success() -> None:
    """Record that a log has grown. Other writes do not count, because a full disk can still update a row."""
    with suppress(*Unavailable):
        client().delete(_ANY_FAILURE_KEY, _DISK_FAILURE_KEY)


def has_recent_failure() -> bool:
    """Return True if a write failed recently and no log has grown since, or not the log that it was for."""
    if _read_key(_ANY_FAILURE_KEY):
        return True
    failure = _read_key(_FAILURE_KEY)
    if failure is None:
        return False
    cluster_id, seq = map(int, failure.split())
    return Cluster.objects.filter(pk=cluster_id, seq=seq).exists()


def mark_stopped(cluster_id: int) -> None:
    """Record that a run has stopped although its row still says "running"."""
    with suppress(*Unavailable):
        client().set(_STOPPED_KEY.format(cluster_id), 1, ex=TTL_SECONDS)


def clear_stopped(cluster_id: int) -> None:
    with suppress(*Unavailable):
        client().delete(_STOPPED_KEY.format(cluster_id))


def correct_run_state(cluster: Cluster) -> Cluster:
    """Return `cluster`, marked as paused in memory if its run has stopped but the runner could not save that."""
    if cluster.wanted == Cluster.Wanted.RUNNING and _read_key(_STOPPED_KEY.format(cluster.pk)):
        cluster.wanted, cluster.wanted_reason, cluster.until = Cluster.Wanted.PAUSED, STOP_REASON, ""
    return cluster


def _read_key(key: str) -> bytes | None:
    try:
        return cast("bytes | None", client().get(key))
    except Unavailable:
        return None
