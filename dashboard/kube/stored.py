"""Finds stored objects: in the tables, which hold only the present, and for an earlier event also in the log."""

from collections.abc import Collection
from typing import Any

from django.db.models import Q, QuerySet, Value
from django.db.models.functions import Left, StrIndex, Substr

from dashboard.kube.moment import Moment
from dashboard.kube.selection import Selection
from dashboard.kube.versions import OBJECT_EVENTS, list_undone_ranges
from scheduler import store
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.models import Event, KubeObject, Node
from scheduler.services.edits.history import is_in_lineage
from scheduler.services.writing.projection.changes import Changes
from scheduler.services.writing.projection.prepare import build_manifest
from scheduler.services.writing.projection.tables import by_namespace, table_of
from scheduler.services.writing.sql import BATCH, chunks
from scheduler.store.objects import list_event_kinds, load_object_events, load_object_rows

_LATEST = 2**63
Place = tuple[str, str]
"""An object's namespace and name, by which lists are ordered."""
Entry = tuple[Manifest, int]
"""A stored manifest, and the event that last changed it."""


def list_past_entries(selection: Selection, moment: Moment, limit: int, after: Place | None) -> list[Entry]:
    """Return the objects after a place, in the order of the rows: all, or at least `limit` if there are that many."""
    entries: list[Entry] = []
    while True:
        places = list_past_places(selection, moment, limit and max(limit, BATCH), after)
        loaded = load_entries(moment, selection.kind, places)
        entries += [loaded[key] for place in places if (key := (selection.kind, *place)) in loaded]
        if not places or len(entries) >= limit:
            return entries
        after = places[-1]


def list_past_places(selection: Selection, moment: Moment, limit: int = 0, after: Place | None = None) -> list[Place]:
    """Return the places of the objects that existed, and some of those that came later, in the order of the rows."""
    resets = store.read_resets(moment.cluster_id, _LATEST)
    undone = (part for reset in resets if reset > moment.seq for part in list_undone_ranges(resets, reset))
    shared_seq = min([moment.seq, *(part.after for part in undone)])  # up to it, the present has the same history
    is_gone = Q(kind="ObjectDeleted", seq__gt=shared_seq) | Q(
        kind="ObjectAdded", seq__gt=shared_seq, seq__lte=moment.seq
    )
    gone = Event.objects.filter(is_gone, cluster_id=moment.cluster_id, object_key__startswith=f"{selection.kind}/")
    path = Substr("object_key", len(selection.kind) + 2)
    slash = StrIndex(path, Value("/"))
    gone_rows = gone.annotate(namespace=Left(path, slash - 1), name=Substr(path, slash + 1))
    first, second = (
        narrow_rows(rows, selection, after).order_by().values_list("namespace", "name")
        for rows in (select_kind(moment.cluster_id, selection.kind), gone_rows)
    )
    places = list(first.union(second).order_by("namespace", "name")[: limit or None])
    is_undone = store.last_reset(moment.cluster_id, max(resets, default=0), _LATEST)  # in the meantime
    return list_past_places(selection, moment, limit, after) if is_undone else places


def select_kind(cluster_id: int, kind: str) -> QuerySet[Any]:
    """Return the rows of a kind, each with a `namespace` and a `name`."""
    table = table_of(kind)
    rows: QuerySet[Any] = table._base_manager.filter(cluster_id=cluster_id)
    if table is Node:
        rows = rows.annotate(namespace=Value(""))
    return rows.filter(kind=kind) if table is KubeObject else rows


def narrow_rows(rows: QuerySet[Any], selection: Selection, after: Place | None) -> QuerySet[Any]:
    """Keep the rows with the selected namespace and name that follow a place."""
    required = {column: selection.require(f"metadata.{column}") for column in ("namespace", "name")}
    rows = rows.filter(**{column: value for column, value in required.items() if value is not None})
    if after is None:
        return rows
    return rows.filter(Q(namespace__gte=after[0]) & (Q(namespace__gt=after[0]) | Q(name__gt=after[1])))


def load_entries(moment: Moment, kind: str, places: Collection[Place]) -> dict[ObjectKey, Entry]:
    """Return those of the objects that existed. A row serves if it has not changed since."""
    entries = {}
    for namespace, names in by_namespace(places):
        for row in load_object_rows(moment.cluster_id, table_of(kind), kind, namespace, names):
            if row.changed_seq <= moment.seq:
                entries[kind, namespace, row.name] = row.manifest, row.changed_seq
    if entries and store.last_reset(moment.cluster_id, moment.seq, _LATEST):
        entries = {}
    for keys in chunks([key for place in places if (key := (kind, *place)) not in entries]):
        changes = _fold_events(moment, keys)
        entries |= {key: (build_manifest(changes, key), stored.seq) for key, stored in changes.objects.items()}
    return entries


def _fold_events(moment: Moment, keys: list[ObjectKey]) -> Changes:
    """Only the events since an object's latest whole manifest are decoded."""
    needed: dict[str, list[int]] = {}
    for key, seq, kind in list_event_kinds(moment.cluster_id, ["/".join(key) for key in keys]):
        if kind not in OBJECT_EVENTS or not is_in_lineage(moment.ranges, seq):
            continue
        if kind in ("ObjectAdded", "ObjectUpdated"):
            needed[key] = [seq]
        elif kind == "ObjectDeleted":
            needed.pop(key, None)
        elif key in needed:
            needed[key].append(seq)
    seqs = sorted(seq for own_seqs in needed.values() for seq in own_seqs)
    return Changes.of(event for chunk in chunks(seqs) for event in load_object_events(moment.cluster_id, chunk))
