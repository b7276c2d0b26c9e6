"""Counts the steps of a forecast for its bar, and ends it once its edit is no longer the last."""

from datetime import datetime
from time import monotonic, thread_time

from dashboard.load import GivingWay
from scheduler import store
from scheduler.engine.errors import Refused
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.past import is_past
from scheduler.services.history import is_in_lineage
from scheduler.store.cache import LRUCache

_CHECK_SECONDS = 0.25
_SHORT_SECONDS = 0.2  # of CPU
_steps: LRUCache[tuple[int, datetime, int], int] = LRUCache(16)


def get_played_steps(cluster: Cluster, edit: Edit) -> int:
    """Return how many steps this process has simulated for the forecast of an edit."""
    return _steps.get((cluster.pk, cluster.created, edit.first_seq)) or 0


class TooLongError(Exception):
    """The forecast takes too long to keep the status line waiting."""


class ShortLimit:
    """A progress callback that raises `TooLongError` once this thread has used the time of a short forecast."""

    def __init__(self) -> None:
        self._end = thread_time() + _SHORT_SECONDS

    def __call__(self, stage: str, done: int, total: int) -> None:
        if thread_time() > self._end:
            raise TooLongError


class ForecastProgress:
    """A progress callback. It raises `Refused` after a later edit or an undo, unless `cluster` is of a past event."""

    def __init__(self, cluster: Cluster, edit: Edit) -> None:
        self._cluster, self._key = cluster, (cluster.pk, cluster.created, edit.first_seq)
        self._give_way, self._played, self._checked = GivingWay(), 0, monotonic()

    def __call__(self, stage: str, done: int, total: int) -> None:
        self._give_way(stage, done, total)
        self._played += 1
        if monotonic() - self._checked < _CHECK_SECONDS:
            return
        self._checked = monotonic()
        _steps.put(self._key, self._played)
        if not is_past(self._cluster) and self._is_superseded():
            raise Refused("the cluster was edited again.")

    def _is_superseded(self) -> bool:
        cluster = self._cluster
        if Edit.objects.filter(cluster=cluster.pk, first_seq__gt=cluster.seq).exists():
            return True
        return not is_in_lineage(store.lineage(cluster.pk, store.identity_of(cluster.pk)[1]), self._key[2])
