"""Formatting of values for display: kubectl-style ages, Kubernetes quantities and clock times."""

from datetime import UTC, datetime

from scheduler.engine.clock import parse_time
from scheduler.engine.formatting import age, compute_percent, count, join_words
from scheduler.engine.formatting import format_amount as quantity
from scheduler.reports.short_names import common_prefix_length

__all__ = [
    "age",
    "common_prefix_length",
    "count",
    "format_clock",
    "format_percent",
    "format_timestamp",
    "join_words",
    "parse_timestamp",
    "quantity",
]

SECOND_US = 1_000_000

WALL_CLOCK_US = 10**15  # the year 2001


def format_percent(part: float, whole: float) -> str:
    """Format a percentage, rounded down as in `kubectl describe node`. Return "" if `whole` is 0."""
    return f"{compute_percent(part, whole)}%" if whole else ""


def format_clock(now_us: int, start_us: int) -> str:
    """Format the time since the cluster's start as `00:03:12.480`.

    A mirror of a live cluster uses wall-clock time, which is formatted in UTC: `Jan 31 03:12:00.480`.
    """
    seconds, micro = divmod(max(0, now_us - start_us), SECOND_US)
    if not start_us and now_us > WALL_CLOCK_US:
        return f"{datetime.fromtimestamp(seconds, UTC):%b %d %H:%M:%S}.{micro // 1000:03d}"
    return f"{seconds // 3600:02d}:{seconds // 60 % 60:02d}:{seconds % 60:02d}.{micro // 1000:03d}"


def format_timestamp(now_us: int) -> str:
    """Format microseconds since the epoch as a Kubernetes timestamp (RFC 3339, whole seconds)."""
    return datetime.fromtimestamp(now_us / SECOND_US, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def format_micro_time(now_us: int) -> str:
    """Format microseconds since the epoch as a Kubernetes MicroTime (RFC 3339 with microseconds)."""
    return datetime.fromtimestamp(now_us // SECOND_US, UTC).strftime(f"%Y-%m-%dT%H:%M:%S.{now_us % SECOND_US:06d}Z")


def parse_timestamp(stamp: str | None) -> int | None:
    """Parse a Kubernetes timestamp into microseconds since the epoch. Return None if it is missing or invalid."""
    return parse_time(stamp)
