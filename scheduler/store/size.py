"""Estimates the bytes that a mirror's history takes in the database."""

import msgspec
from django.db import connection

from scheduler.engine.clock import SECOND_US
from scheduler.models import Checkpoint, Event
from scheduler.models.mirror import Mirror
from scheduler.store.log import read_time

_EVENT_BYTES = {"sqlite": "LENGTH(CAST(payload AS BLOB)) + 260", "postgresql": "pg_column_size(payload) + 380"}
"""The measured constants are for an event's small columns, its index entries and unused room in pages."""
_LEAST_HISTORY = 0.25  # of the base, however low the limit; otherwise the base would be rewritten without pause
_LEAST_TREND_SECONDS = 60


class HistorySize(msgspec.Struct, frozen=True):
    """The size of a mirror's history up to event `seq`.

    `base_bytes` is what the oldest state, that of event `first_seq`, takes. Pruning cannot free it. The other two
    figures are for what follows it.
    """

    first_seq: int
    seq: int
    base_bytes: int
    event_bytes: int
    checkpoint_bytes: int

    @property
    def total(self) -> int:
        return self.base_bytes + self.event_bytes + self.checkpoint_bytes

    def raise_limit(self, limit: int) -> int:
        """Return the limit that applies, which is higher than `limit` if that leaves no room beside the base."""
        return max(limit, int(self.base_bytes * (1 + _LEAST_HISTORY)))


def read_size(mirror: Mirror) -> HistorySize | None:
    """Return the size that the watcher last measured, if it has."""
    return msgspec.convert(mirror.size, HistorySize) if mirror.size else None


def compute_growth(mirror: Mirror, size: HistorySize) -> float:
    """Return the bytes that were added each second, on average over the kept history, or 0 if that is too short."""
    first_us = read_time(mirror.pk, size.first_seq)
    seconds = mirror.synced.timestamp() - first_us / SECOND_US if mirror.synced and first_us else 0
    return (size.total - size.base_bytes) / seconds if seconds >= _LEAST_TREND_SECONDS else 0


def measure_events(cluster_id: int, after: int, last: int) -> int:
    """Return the bytes of the events with after < seq ≤ last. This reads them all."""
    return _sum_rows(Event, f"{_EVENT_BYTES[connection.vendor]} + 2 * LENGTH(object_key)", cluster_id, after, last)


def measure_checkpoints(cluster_id: int, after: int, last: int) -> int:
    return _sum_rows(Checkpoint, "LENGTH(blob)", cluster_id, after, last)


def _sum_rows(model: type[Event | Checkpoint], size: str, *parameters: int) -> int:
    with connection.cursor() as cursor:
        where = "cluster_id = %s AND seq > %s AND seq <= %s"
        cursor.execute(f"SELECT SUM({size}) FROM {model._meta.db_table} WHERE {where}", parameters)
        return int(cursor.fetchone()[0] or 0)
