"""Lists the `marks` of `state.json`, on three tracks: events, cycles and queue moves."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from django.db.models import QuerySet

from dashboard.clusters.presenters.timeline import OBJECT_KINDS, build_mark, build_status_filter, format_object_name
from dashboard.clusters.schemas import Mark
from dashboard.uniteddeployments.presenters.status import (
    HistoryMessage,
    StatusSummary,
    describe_transition,
    patch_status,
    summarize_status,
)
from scheduler import store
from scheduler.engine.objects.base import Manifest
from scheduler.models import Event
from scheduler.services.writing.edit_marks import SETTING_EVENTS
from scheduler.store.cache import LRUCache

UNITED = "UnitedDeployment/"
CHANGES = ("ObjectAdded", "ObjectUpdated", "ObjectPatched", "ObjectDeleted", "EventRecorded")
EARLIER = 12  # patches replayed to reconstruct an earlier status
MARK_LIMIT = 400
OTHER_KINDS = (
    "CycleFinished",
    "PodMoved",
    "Reset",
    "EventRecorded",
    "GapObserved",
    "ScenarioStepPlayed",
    *SETTING_EVENTS,
)
SCALING_REASONS = ("Launched", "Nominated", "TriggeredScaleUp", "NodeReady", "DisruptionTerminating")
"""The Normal Events that get a mark, as they tell of nodes that come and go."""
KINDS = {*OBJECT_KINDS, *OTHER_KINDS, "Reconciled"}
_scenario_marks: LRUCache[tuple[store.Identity, int], Mark] = LRUCache(4 * MARK_LIMIT)


def list_marks(cluster_id: int, up_to: int, after: int = 0, limit: int = MARK_LIMIT) -> list[Mark]:
    """Return the latest `limit` timeline marks with after < seq ≤ up_to, oldest first.

    The events that created the cluster share a single mark.
    """
    born = store.find_creation_seq(cluster_id)
    if up_to < born:
        return []
    stretch = store.EventRange(max(after, born), up_to)
    # A step writes two or three kinds of events: the others need not be asked for.
    kinds = store.kinds_between(cluster_id, *stretch) if up_to - stretch.after <= limit else KINDS
    made = [
        build_mark(row, row.payload)
        for kind in kinds.intersection(OTHER_KINDS) - {"ScenarioLoaded"}
        for row in store.newest_of_kind(cluster_id, kind, *stretch, limit)
        if kind != "EventRecorded" or row.payload["type"] == "Warning" or row.payload["reason"] in SCALING_REASONS
    ]
    if len(made) >= limit:  # nothing older will be among the latest
        stretch = stretch._replace(after=sorted(mark["seq"] for mark in made)[-limit])
    if "ScenarioLoaded" in kinds:
        made += _list_scenario_marks(cluster_id, stretch, limit)
    if not kinds.isdisjoint((*OBJECT_KINDS, "Reconciled")):
        made += _list_object_marks(cluster_id, stretch, limit)
    if after == 0:
        made += _build_creation_mark(cluster_id, born)
    return sorted(made, key=lambda one: one["seq"])[-limit:]


def _list_scenario_marks(cluster_id: int, stretch: store.EventRange, limit: int) -> Iterator[Mark]:
    """Yield the marks of loaded scenarios. Their payloads can have megabytes, so each is read once."""
    identity = store.get_identity(cluster_id)
    rows = Event.objects.filter(cluster_id=cluster_id, kind="ScenarioLoaded").order_by("-seq")
    for seq in rows.filter(seq__gt=stretch.after, seq__lte=stretch.last).values_list("seq", flat=True)[:limit]:
        if (mark := _scenario_marks.get((identity, seq))) is None:
            row = rows.get(seq=seq)
            mark = _scenario_marks.put((identity, seq), build_mark(row, row.payload))
        yield mark


def _list_object_marks(cluster_id: int, stretch: store.EventRange, limit: int) -> list[Mark]:
    """Return timeline marks for the object changes and controller reconciles in a range of events."""
    rows = Event.objects.filter(cluster_id=cluster_id, seq__gt=stretch.after, seq__lte=stretch.last).order_by("-seq")
    # Manifests are large and the title does not need them. Controllers' status updates get no mark.
    objects = rows.filter(kind__in=OBJECT_KINDS).exclude(build_status_filter()).defer("payload")[:limit]
    return [build_mark(row, {}) for row in objects] + [
        _annotate_reconcile(build_mark(row, row.payload), format_object_name(row.payload), descriptions)
        for row, descriptions in describe_reconciles(rows, limit)
        if row.payload["object_kind"] not in ("Node", "NodeClaim")  # the node's own mark follows
    ]


def _build_creation_mark(cluster_id: int, born: int) -> list[Mark]:
    """Return the timeline mark for the cluster's initial state, or for its oldest state if history was pruned."""
    found = Event.objects.filter(cluster_id=cluster_id, seq=born).values_list("seq", "at_us")
    title = "Older history was pruned" if store.pruned_seq(cluster_id) else "Cluster created"
    return [{"seq": seq, "at_us": at_us, "track": "events", "sign": "object", "title": title} for seq, at_us in found]


def _annotate_reconcile(made: Mark, about: str, descriptions: Sequence[HistoryMessage]) -> Mark:
    """Set the sign and title of a reconcile's timeline mark from the status changes it caused, if any, and
    return it.
    """
    if descriptions:
        made["sign"] = next((one.sign for one in descriptions if one.sign != "controller"), "controller")
        made["title"] = f"{about}: {'; '.join(one.text for one in descriptions).replace('`', '')}"[:200]
    return made


def describe_reconciles(rows: QuerySet[Event], limit: int) -> Iterator[tuple[Event, list[HistoryMessage]]]:
    """Yield each reconcile event that changed something, with descriptions of its UnitedDeployment status changes.

    `rows` is a range of one cluster's event log, newest first.
    """
    reconciles = list(rows.filter(kind="Reconciled")[:limit])
    if not reconciles:
        return
    cluster_id = reconciles[0].cluster_id
    follows = Event.objects.filter(cluster_id=cluster_id, seq__in=[row.seq + 1 for row in reconciles], kind__in=CHANGES)
    led = set(follows.exclude(build_status_filter()).values_list("seq", flat=True))
    news = _describe_status_changes(rows.filter(kind="ObjectPatched", object_key__startswith=UNITED)[:limit])
    before: dict[str, int] = {}
    for row in reconciles:
        found = [one for seq, words in news[row.object_key] if row.seq < seq < before.get(row.object_key, seq + 1)
                 for one in words]  # fmt: skip
        before[row.object_key] = row.seq
        if found or row.seq + 1 in led:
            yield row, found


def _describe_status_changes(patches: Iterable[Event]) -> defaultdict[str, list[tuple[int, list[HistoryMessage]]]]:
    """Map each UnitedDeployment's key to (event number, change descriptions) for each of its status patches."""
    found: defaultdict[str, list[tuple[int, list[HistoryMessage]]]] = defaultdict(list)
    held: dict[str, tuple[Manifest, StatusSummary]] = {}
    for row in sorted(patches, key=lambda one: one.seq):
        status, before = held.get(row.object_key) or _load_previous_status(row)
        status = patch_status(status, row.payload["patch"])
        after = summarize_status(status)
        found[row.object_key].append((row.seq, describe_transition(before, after)))
        held[row.object_key] = status, after
    return found


def _load_previous_status(row: Event) -> tuple[Manifest, StatusSummary]:
    """Reconstruct a UnitedDeployment's status before an event from the last few patches. Return it and its summary."""
    rows = Event.objects.filter(
        cluster_id=row.cluster_id, object_key=row.object_key, kind="ObjectPatched", seq__lt=row.seq
    ).order_by("-seq")[:EARLIER]
    status: Manifest = {}
    for one in reversed(rows):
        status = patch_status(status, one.payload["patch"])
    return status, summarize_status(status)
