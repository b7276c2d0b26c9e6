"""What each commit, request to the Kubernetes API and turn of a watch reads about a few objects.

`keys` are values of `Event.object_key`, no more than fit in one query.
"""

from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

import msgspec
from django.db.models import Model

from scheduler.engine.events import Event as Happened
from scheduler.engine.simulation.codec import codec
from scheduler.models import Event, KubeObject, Node
from scheduler.store.log import EventRange
from scheduler.store.queries import format_placeholders, read_rows
from scheduler.store.recalled import recall_rows

OBJECT_EVENTS = ("ObjectAdded", "ObjectUpdated", "ObjectPatched", "ObjectDeleted", "CycleFinished", "PodNominated")
"""The events that change their object as a client sees it."""
_LOG = f"FROM {Event._meta.db_table} WHERE cluster_id = %s"
_IS_FAILURE = "outcome IN ('unschedulable', 'error')"
_MAY_CHANGE_SPEC = """(kind = 'ObjectUpdated' OR (kind = 'ObjectPatched' AND payload LIKE '%%"spec":%%'))"""
_MAY_PATCH_ANNOTATIONS = """(kind = 'ObjectPatched' AND payload LIKE '%%"annotations":%%')"""
_Rows = list[tuple[Any, ...]]


class _ObjectRow(NamedTuple):
    name: str
    manifest: dict[str, Any]
    created_us: int
    changed_seq: int


def list_subjects(cluster_id: int, part: EventRange, kinds: Collection[str], key_prefix: str = "") -> _Rows:
    """Return the number and object key of the events of some kinds, in any order."""
    which = f"{_match_ranges([part])} AND kind IN {format_placeholders(kinds)}"
    has_prefix = f"SUBSTR(object_key, 1, {len(key_prefix)}) = %s"
    statement = f"SELECT seq, object_key {_LOG} AND {which} AND {has_prefix}"
    return recall_rows(cluster_id, part.last, statement, cluster_id, *kinds, key_prefix)


def list_event_kinds(cluster_id: int, keys: Collection[str]) -> _Rows:
    """Return the object key, number and kind of the objects' events, undone or not. Each object's are in order."""
    return _read_by_object(cluster_id, keys, "seq, kind", "ORDER BY object_key, seq")


def load_object_events(cluster_id: int, seqs: Collection[int]) -> list[Happened]:
    """Return these `OBJECT_EVENTS` in order."""
    statement = f"SELECT seq, at_us, version, kind, payload {_LOG} AND seq IN {format_placeholders(seqs)} ORDER BY seq"
    return [
        codec.event_from_row(seq, at_us, version, kind, msgspec.json.decode(payload))
        for seq, at_us, version, kind, payload in read_rows(statement, cluster_id, *seqs)
    ]


def summarize_changes(cluster_id: int, keys: Collection[str], ranges: Sequence[EventRange]) -> _Rows:
    """Return each object's key, its last change and last failed attempt (or 0), and its number of failed attempts."""
    changed = _select_last(f"kind IN {OBJECT_EVENTS} AND NOT {_IS_FAILURE}", ranges)
    failures = f"COUNT(*) FILTER (WHERE {_IS_FAILURE} AND {_match_ranges(ranges)})"
    return _read_by_object(
        cluster_id, keys, f"{changed}, {_select_last(_IS_FAILURE, ranges)}, {failures}", ranges=ranges
    )


def summarize_generations(cluster_id: int, keys: Collection[str], ranges: Sequence[EventRange]) -> _Rows:
    """Return each object's key, and its last creation, reconcile and possible change of its spec (or 0)."""
    conditions = "kind = 'ObjectAdded'", "kind = 'Reconciled'", _MAY_CHANGE_SPEC
    return _read_by_object(
        cluster_id, keys, ", ".join(_select_last(condition, ranges) for condition in conditions), ranges=ranges
    )


def list_generation_events(cluster_id: int, keys: Collection[str], ranges: Sequence[EventRange]) -> _Rows:
    """Return the object key, kind, number and payload of the events that may make or observe a generation."""
    which = f"(kind IN ('ObjectAdded', 'Reconciled') OR {_MAY_CHANGE_SPEC} OR {_MAY_PATCH_ANNOTATIONS})"
    clauses = f"AND {which} AND {_match_ranges(ranges)} ORDER BY object_key, seq"
    rows = _read_by_object(cluster_id, keys, "kind, seq, payload", clauses, ranges)
    return [(*columns, msgspec.json.decode(payload)) for *columns, payload in rows]


def load_object_rows(
    cluster_id: int, table: type[Model], kind: str, namespace: str, names: Collection[str]
) -> list[_ObjectRow]:
    """Return those of the named objects that exist now, in the order of their names."""
    conditions: dict[str, int | str] = {"cluster_id = %s": cluster_id}
    if table is not Node:
        conditions["namespace = %s"] = namespace
    if table is KubeObject:
        conditions["kind = %s"] = kind
    which = f"{' AND '.join(conditions)} AND name IN {format_placeholders(names)}"
    statement = (
        f"SELECT name, manifest, created_us, changed_seq FROM {table._meta.db_table} WHERE {which} ORDER BY name"
    )
    rows = read_rows(statement, *conditions.values(), *names)
    return [_ObjectRow(name, msgspec.json.decode(manifest), *numbers) for name, manifest, *numbers in rows]


def _read_by_object(
    cluster_id: int,
    keys: Collection[str],
    columns: str,
    clauses: str = "GROUP BY object_key",
    ranges: Sequence[EventRange] = (),
) -> _Rows:
    """With `ranges`, no event after them may count, so that the result can be kept."""
    if not keys:
        return []
    statement = f"SELECT object_key, {columns} {_LOG} AND object_key IN {format_placeholders(keys)} {clauses}"
    if ranges:
        return recall_rows(cluster_id, max(part.last for part in ranges), statement, cluster_id, *keys)
    return read_rows(statement, cluster_id, *keys)


def _select_last(condition: str, ranges: Sequence[EventRange]) -> str:
    """The conditions are within the aggregate, or SQLite would search by them instead of by object."""
    return f"COALESCE(MAX(seq) FILTER (WHERE {condition} AND {_match_ranges(ranges)}), 0)"


def _match_ranges(ranges: Sequence[EventRange]) -> str:
    return "(" + " OR ".join([f"(seq > {after:d} AND seq <= {last:d})" for after, last in ranges]) + ")"
