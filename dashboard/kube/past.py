"""Finds the stored objects of an earlier event in the log, because the tables hold only the present."""

from collections.abc import Collection
from typing import Any

from django.db.models import F, Max, Q, QuerySet, Value
from django.db.models.functions import Left, StrIndex, Substr

from dashboard.kube.moment import Moment
from dashboard.kube.selection import Selection
from dashboard.kube.versions import OBJECT_EVENTS
from scheduler import store
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.codec import codec
from scheduler.models import Event
from scheduler.services.history import is_in_lineage
from scheduler.services.projection.changes import Changes
from scheduler.services.projection.prepare import build_manifest
from scheduler.services.projection.tables import by_namespace, chunks, select_rows

Entry = tuple[Manifest, int]
"""A stored manifest, and the event that last changed it."""


def select_past_places(selection: Selection, moment: Moment) -> QuerySet[Any]:
    """Return the `namespace` and `name` of the objects that existed, ordered by the database as their rows are."""
    namespace, name = selection.require("metadata.namespace"), selection.require("metadata.name")
    prefix = f"{selection.kind}/" if namespace is None else f"{selection.kind}/{namespace}/"
    rows = moment.log.filter(kind__in=("ObjectAdded", "ObjectDeleted"), object_key__startswith=prefix)
    path = Substr("object_key", len(selection.kind) + 2)
    slash = StrIndex(path, Value("/"))
    places = rows.annotate(namespace=Left(path, slash - 1), name=Substr(path, slash + 1))
    places = places if name is None else places.filter(name=name)
    lives = places.values("namespace", "name").alias(last=Max("seq"), added=Max("seq", filter=Q(kind="ObjectAdded")))
    return lives.filter(last=F("added")).order_by("namespace", "name")


def load_entries(moment: Moment, kind: str, places: Collection[tuple[str, str]]) -> dict[ObjectKey, Entry]:
    """Return those of the objects that existed. A row serves if it has not changed since."""
    entries = {}
    for namespace, names in by_namespace(places):
        rows = select_rows(moment.cluster_id, kind, namespace).filter(name__in=names, changed_seq__lte=moment.seq)
        for name, manifest, changed_seq in rows.values_list("name", "manifest", "changed_seq"):
            entries[kind, namespace, name] = manifest, changed_seq
    if store.last_reset(moment.cluster_id, moment.seq, 2**63):
        entries = {}
    for keys in chunks([key for place in places if (key := (kind, *place)) not in entries]):
        changes = _fold_events(moment, keys)
        entries |= {key: (build_manifest(changes, key), stored.seq) for key, stored in changes.objects.items()}
    return entries


def _fold_events(moment: Moment, keys: list[ObjectKey]) -> Changes:
    """Only the events since an object's latest whole manifest are decoded."""
    rows = Event.objects.filter(cluster_id=moment.cluster_id, object_key__in=["/".join(key) for key in keys])
    lineage, needed = store.lineage(moment.cluster_id, moment.seq), dict[str, list[int]]()
    for key, seq, kind in rows.order_by("object_key", "seq").values_list("object_key", "seq", "kind"):
        if kind not in OBJECT_EVENTS or not is_in_lineage(lineage, seq):
            continue
        if kind in ("ObjectAdded", "ObjectUpdated"):
            needed[key] = [seq]
        elif kind == "ObjectDeleted":
            needed.pop(key, None)
        elif key in needed:
            needed[key].append(seq)
    log = Event.objects.filter(cluster_id=moment.cluster_id).values_list("seq", "at_us", "version", "kind", "payload")
    seqs = sorted(seq for own_seqs in needed.values() for seq in own_seqs)
    return Changes.of(codec.event_from_row(*row) for chunk in chunks(seqs) for row in log.filter(seq__in=chunk))
