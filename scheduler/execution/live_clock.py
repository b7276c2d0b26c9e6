"""Shares the virtual clock of a running simulation, through Redis, with every process that writes to the cluster.

The runner publishes a reading, and other processes extrapolate from it by the wall clock. Without Redis, the virtual
clock advances only with the runner's own events.
"""

import time
from contextlib import suppress

import msgspec

from scheduler.execution.redis import Unavailable, client, try_command

TTL_SECONDS = 15


class ClockReading(msgspec.Struct, array_like=True, frozen=True):
    """A reading of the virtual clock: it showed `virtual_us` at Unix time `at`.

    It advances by `rate` virtual seconds per real second. If `awaited_us` is set, it stops there
    to wait for the runner.
    """

    at: float
    virtual_us: int
    rate: float
    awaited_us: int | None = None

    def present_us(self) -> int:
        now_us = self.virtual_us + int((time.time() - self.at) * self.rate * 1_000_000)
        return now_us if self.awaited_us is None else min(now_us, self.awaited_us)


def publish_clock(cluster_id: int, virtual_us: int, rate: float, awaited_us: int | None = None) -> None:
    """Publish the cluster's current virtual time and speed. Call this again within `TTL_SECONDS`, or it expires."""
    beat = ClockReading(time.time(), virtual_us, rate, awaited_us)
    with suppress(*Unavailable):
        client().set(_key(cluster_id), msgspec.json.encode(beat), ex=TTL_SECONDS)


def stop(cluster_id: int) -> None:
    with suppress(*Unavailable):
        client().delete(_key(cluster_id))


def present_us(cluster_id: int) -> int | None:
    """Return the current virtual time in microseconds, or None unless the cluster is running at a set speed."""
    found = read_clock(cluster_id)
    return found.present_us() if found else None


def read_clock(cluster_id: int) -> ClockReading | None:
    """Return the runner's latest clock reading, or None unless the cluster is running at a set speed."""
    packed = try_command(lambda: client().get(_key(cluster_id)))
    if packed is None:
        return None
    return msgspec.json.decode(packed, type=ClockReading)


def _key(cluster_id: int) -> str:
    return f"podium:pace:{cluster_id}"
