"""Finds the records of a run's log from which Events follow, and the objects as they were at those records."""

from bisect import bisect_right
from collections.abc import Collection
from typing import NamedTuple

from django.db.models import Q, QuerySet

from dashboard.kube.moment import Moment
from scheduler import store
from scheduler.engine.events import parse_subject_key
from scheduler.engine.objects import ObjectKey, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.models import Event
from scheduler.selectors.cycles import build_lineage_filter
from scheduler.services.writing.sql import chunks

_MAX_RECORDS = 1_000
_MAX_SEARCHED = 50_000  # events of the log, whose payloads have no index
_COLUMNS = ("seq", "at_us", "kind", "object_key", "payload")
_WITH_SPECS = Q(object_key__startswith="ReplicaSet/") | Q(object_key__startswith="Job/")


class Record(NamedTuple):
    seq: int
    at_us: int
    kind: str
    key: ObjectKey
    payload: Manifest


class Report(NamedTuple):
    """One occurrence of an Event. Only the scheduler, which uses the newer API, states an `action`."""

    seq: int
    at_us: int
    about: ObjectKey
    type: str
    reason: str
    message: str
    source: str
    action: str = ""


def read_latest(rows: QuerySet[Event]) -> list[Record]:
    """Return the last `_MAX_RECORDS` of the rows, oldest first."""
    latest = rows.order_by("-seq").values_list(*_COLUMNS)[:_MAX_RECORDS]
    records = [Record(seq, at_us, kind, parse_subject_key(key), payload) for seq, at_us, kind, key, payload in latest]
    return records[::-1]


def select_after(moment: Moment, seq: int) -> QuerySet[Event]:
    """Return the events of the current run that follow event `seq`."""
    in_effect = build_lineage_filter(moment.cluster_id, moment.seq, after=seq)
    return Event.objects.filter(in_effect, cluster_id=moment.cluster_id)


def select_recent(moment: Moment) -> QuerySet[Event]:
    """Return the last `_MAX_SEARCHED` events of the current run."""
    left = _MAX_SEARCHED
    for stretch in reversed(store.lineage(moment.cluster_id, moment.seq)):
        left -= stretch.last - stretch.after
        if left <= 0:
            return select_after(moment, stretch.after - left)
    return moment.log


class PastObjects:
    """Has each object as it was created, even if it is gone. Of ReplicaSets and Jobs, it follows the spec too."""

    def __init__(self, moment: Moment) -> None:
        self._moment = moment
        self._versions: dict[ObjectKey, list[tuple[int, Manifest]]] = {}

    def load(self, keys: Collection[ObjectKey]) -> None:
        missing = {"/".join(key): self._versions.setdefault(key, []) for key in keys if key not in self._versions}
        changes = Q(kind__in=("ObjectUpdated", "ObjectPatched"), payload__contains='"spec"') & _WITH_SPECS
        for chunk in chunks(list(missing)):
            rows = self._moment.log.filter(Q(kind="ObjectAdded") | changes, object_key__in=chunk).order_by()
            for seq, text, payload in sorted(rows.values_list("seq", "object_key", "payload")):
                versions = missing[text]
                if "manifest" in payload:
                    versions.append((seq, payload["manifest"]))
                elif versions:
                    versions.append((seq, merge_patch(versions[-1][1], payload["patch"])))

    def get(self, key: ObjectKey, seq: int) -> Manifest:
        """Return a loaded object at event `seq`, or {} if it had not been created."""
        versions = self._versions[key]
        place = bisect_right(versions, seq, key=lambda version: version[0])
        return versions[place - 1][1] if place else {}
