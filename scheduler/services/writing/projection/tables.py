"""Writes a batch of prepared row changes to the object, queue and profile tables, and loads stored manifests."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any

from django.db import models

from scheduler.engine.objects import ObjectKey
from scheduler.models import KubeObject, Node, Pod, Profile, QueueEntry, UnitedDeployment
from scheduler.services.writing.projection.changes import PodKey
from scheduler.services.writing.projection.deletions import are_deletions_held, has_dependents
from scheduler.services.writing.projection.row_ids import RowIds
from scheduler.services.writing.sql import by_table, chunks, execute_many, insert, insert_with_ids, overwrite, upsert

OBJECT_TABLES: dict[str, type[models.Model]] = {"Node": Node, "Pod": Pod, "UnitedDeployment": UnitedDeployment}
PROJECTED: tuple[type[models.Model], ...] = (Node, Pod, UnitedDeployment, KubeObject, QueueEntry, Profile)

POD_COLUMNS = ("queue", "attempts", "message", "node_name", "nominated_node_name", "phase", "status", "changed_seq")
SUM_COLUMNS = ("requested_milli_cpu", "requested_memory", "pod_count")
PRESERVED_ON_UPDATE = {"created_us", "attempts"}


def table_of(kind: str) -> type[models.Model]:
    """Return the model that stores objects of this kind. It is `KubeObject` for a kind without its own."""
    return OBJECT_TABLES.get(kind, KubeObject)


@dataclass(slots=True)
class Rows:
    """The row changes for one batch of events."""

    cluster_id: int
    wipe: bool = False  # whether to delete every stored row that has no new one
    deleted: set[ObjectKey] = field(default_factory=set)
    inserted: list[models.Model] = field(default_factory=list)
    replaced: list[models.Model] = field(default_factory=list)
    moved: dict[PodKey, dict[str, Any]] = field(default_factory=dict)  # the scheduling columns of stored pods
    patched: dict[PodKey, str] = field(default_factory=dict)  # the manifests of stored pods, as JSON
    sums: dict[str, tuple[int, int, int]] = field(default_factory=dict)  # `SUM_COLUMNS` by node name
    queued: list[QueueEntry] = field(default_factory=list)
    unqueued: list[str] = field(default_factory=list)  # namespace/name of the pods that are in no queue
    profiles: list[Profile] | None = None  # None if they are unchanged
    restores: bool = False  # whether `inserted` objects may have rows to update, or earlier IDs to get back
    owner_kinds: dict[ObjectKey, str] = field(default_factory=dict)  # the `owner_kind` column of stored objects

    def write(self, ids: RowIds | None = None) -> None:
        """Write the changes to the database. Call this in the transaction that appends the events."""
        ids = ids or RowIds(self.cluster_id)
        ids.expect_rows(self._list_successors())
        self._delete(ids)
        for table, rows in by_table(self.inserted):
            if self.restores or are_deletions_held():
                _restore(ids, table, rows)
            else:
                insert(table, rows)
        for table, rows in by_table(self.replaced):
            upsert(table, rows, kept=PRESERVED_ON_UPDATE)
        self._write_pods()
        self._write_owner_kinds()
        self._write_sums()
        self._write_queue(ids)
        self._write_profiles(ids)
        ids.retire_ids()

    def _list_successors(self) -> Iterator[models.Model]:
        """Yield the new rows that may stand for an object whose row is stored, and should then keep its ID."""
        yield from self.profiles or ()
        if self.restores:
            yield from self.inserted
        if self.wipe:
            yield from self.queued

    def _delete(self, ids: RowIds) -> None:
        """Delete the rows of the `deleted` objects, or with `wipe` all of the cluster's, unless `ids` expects them."""
        if self.wipe:
            for table in PROJECTED:
                ids.delete_rows(_select_cluster_rows(table, self.cluster_id))
        for kind, keys in groupby(sorted(self.deleted), key=lambda key: key[0]):
            for namespace, names in by_namespace([key[1:] for key in keys]):
                ids.delete_rows(select_rows(self.cluster_id, kind, namespace).filter(name__in=names))

    def _write_pods(self) -> None:
        """Update the stored pods' columns from `moved`, and their manifests from `patched`."""
        table = Pod._meta.db_table
        columns = ", ".join(f"{name} = COALESCE(%s, {name})" for name in POD_COLUMNS)
        where = "WHERE cluster_id = %s AND namespace = %s AND name = %s"
        execute_many(
            f"UPDATE {table} SET {columns} {where}",
            [(*map(row.get, POD_COLUMNS), self.cluster_id, *key) for key, row in self.moved.items()],
        )
        execute_many(
            f"UPDATE {table} SET manifest = %s {where}",
            [(manifest, self.cluster_id, *key) for key, manifest in self.patched.items()],
        )

    def _write_owner_kinds(self) -> None:
        """Update the `owner_kind` column of the objects in `owner_kinds`, where it differs."""
        if not self.owner_kinds:
            return
        update = "SET owner_kind = %s WHERE owner_kind <> %s AND cluster_id = %s AND namespace = %s AND name = %s"
        rows = [(owner, owner, self.cluster_id, *key[1:], key[0]) for key, owner in self.owner_kinds.items()]
        execute_many(f"UPDATE {Pod._meta.db_table} {update}", [row[:-1] for row in rows if row[-1] == "Pod"])
        execute_many(
            f"UPDATE {KubeObject._meta.db_table} {update} AND kind = %s", [row for row in rows if row[-1] != "Pod"]
        )

    def _write_sums(self) -> None:
        """Update the requested CPU and memory, and the pod count, of the nodes in `sums`."""
        columns = ", ".join(f"{name} = %s" for name in SUM_COLUMNS)
        execute_many(
            f"UPDATE {Node._meta.db_table} SET {columns} WHERE cluster_id = %s AND name = %s",
            [(*sums, self.cluster_id, name) for name, sums in self.sums.items()],
        )

    def _write_queue(self, ids: RowIds) -> None:
        """Insert or update the `queued` entries, and delete those of the `unqueued` pods."""
        if self.wipe:
            _restore(ids, QueueEntry, self.queued)
            return
        if has_dependents(QueueEntry):
            self._write_queue_with_ids(ids)
            return
        leave = f"DELETE FROM {QueueEntry._meta.db_table} WHERE cluster_id = %s AND pod = %s"
        execute_many(leave, [(self.cluster_id, pod) for pod in self.unqueued])
        upsert(QueueEntry, self.queued)

    def _write_queue_with_ids(self, ids: RowIds) -> None:
        """Write the queue entries as objects are written: they keep their IDs, and deleting one runs `on_delete`.

        That costs each step several queries, so it is done only if another app depends on the entries.
        """
        ids.expect_rows(self.queued)
        for pods in chunks([*self.unqueued, *(entry.pod for entry in self.queued)]):
            ids.delete_rows(_select_cluster_rows(QueueEntry, self.cluster_id).filter(pod__in=pods))
        _restore(ids, QueueEntry, self.queued)

    def _write_profiles(self, ids: RowIds) -> None:
        """Replace the stored profiles with `profiles`, unless that is None. A profile keeps its ID."""
        if self.profiles is not None:
            ids.delete_rows(_select_cluster_rows(Profile, self.cluster_id))
            _restore(ids, Profile, self.profiles)


def _restore(ids: RowIds, table: type[models.Model], rows: Sequence[models.Model]) -> None:
    """Update the rows that stay, and insert the others, with their earlier IDs if they had any."""
    overwrite(table, [row for row in rows if row.pk is not None])
    absent = [row for row in rows if row.pk is None]
    for chunk in chunks(absent):
        ids.restore_ids(table, chunk)
    insert_with_ids(table, [row for row in absent if row.pk is not None])
    insert(table, [row for row in absent if row.pk is None])


def _select_cluster_rows(table: type[models.Model], cluster_id: int) -> models.QuerySet[Any]:
    return table._base_manager.filter(cluster_id=cluster_id)


def by_namespace(keys: Iterable[tuple[str, ...]]) -> Iterator[tuple[str, list[str]]]:
    """Group (namespace, name) keys by namespace, and yield (namespace, names) in chunks that fit in one query."""
    names: dict[str, list[str]] = {}
    for namespace, name in keys:
        names.setdefault(namespace, []).append(name)
    for namespace, found in names.items():
        for chunk in chunks(found):
            yield namespace, chunk


def load_manifest(cluster_id: int, key: ObjectKey) -> dict[str, Any] | None:
    """Return an object's stored manifest, or None."""
    return load_manifests(cluster_id, [key]).get(key)


def load_manifests(cluster_id: int, keys: Iterable[ObjectKey]) -> dict[ObjectKey, dict[str, Any]]:
    """Return the stored manifests of those objects that exist."""
    found = {}
    for kind, of_kind in groupby(sorted(keys), key=lambda key: key[0]):
        for namespace, names in by_namespace(key[1:] for key in of_kind):
            rows = select_rows(cluster_id, kind, namespace).filter(name__in=names).values_list("name", "manifest")
            found.update({(kind, namespace, name): manifest for name, manifest in rows})
    return found


def select_row(cluster_id: int, key: ObjectKey) -> models.QuerySet[Any]:
    """Return a queryset with the object's row, which is empty if it has none."""
    return select_rows(cluster_id, *key[:2]).filter(name=key[2])


def select_rows(cluster_id: int, kind: str, namespace: str) -> models.QuerySet[Any]:
    """Return an unordered queryset of the cluster's objects of a kind in a namespace. For nodes, that is ignored."""
    table = table_of(kind)
    where = {} if table is Node else {"namespace": namespace}
    return (
        _select_cluster_rows(table, cluster_id)
        .filter(**where, **({"kind": kind} if table is KubeObject else {}))
        .order_by()
    )
