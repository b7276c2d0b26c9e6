"""Carries out the ORM's writes as edits, through the services that the admin uses."""

from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from django.db import IntegrityError, models

from scheduler import store
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import Manifest
from scheduler.models import Cluster
from scheduler.models.objects import ObjectModel
from scheduler.models.transactions import write_atomically
from scheduler.services.orm.model_checks import list_row_errors as list_row_errors  # a part of `Writer`
from scheduler.services.orm.model_manifests import check_columns
from scheduler.services.orm.model_plans import (
    check_written_values,
    clean_new_values,
    clean_values,
    plan_creation,
    plan_update,
    rebase_values,
)
from scheduler.services.resources.cluster_names import cluster_rename
from scheduler.services.resources.clusters import save_empty_cluster
from scheduler.services.resources.objects import ObjectModified, objects_delete, save_objects
from scheduler.services.writing.commit import ReadOnly
from scheduler.services.writing.projection.tables import select_row

_ACTOR = "Python"
_Values = dict[str, Any]


class _AlreadyExists(ObjectModified, IntegrityError):  # noqa: N818
    """After an `IntegrityError`, `get_or_create()` reads the row that another caller has just created."""


def create_cluster(cluster: Cluster) -> None:
    try:
        save_empty_cluster(cluster, _ACTOR)
    except Refused as error:
        raise _AlreadyExists(str(error)) from None


def rename_cluster(cluster_id: int, name: str) -> None:
    try:
        cluster_rename(cluster_id, name)
    except Refused as error:
        raise _AlreadyExists(str(error)) from None


def create_row(row: ObjectModel, values: _Values) -> ObjectModel:
    """Create an object from the columns that were given, and return its stored row."""
    values = clean_new_values(row, values)
    if not row.cluster_id:
        raise Invalid("Required value: a saved Cluster", "cluster")
    with _lock_clusters([row.cluster_id]):
        with store.reading(row.cluster_id) as state:
            key, manifests = plan_creation(state, row, values)
        try:
            save_objects(row.cluster_id, manifests, {}, _ACTOR)
        except ObjectModified as error:
            raise _AlreadyExists(str(error)) from None
        return _load_written_row(row.cluster_id, key, values)


def update_row(row: ObjectModel, values: _Values, base: Manifest | None) -> ObjectModel:
    """Apply an instance's changes to the object as it is now, and return its stored row.

    `base` is the manifest that the instance read, if it read one.
    """
    check_columns(type(row), values)
    with _lock_clusters([row.cluster_id]):
        return _update_objects(row.cluster_id, [rebase_values(row, values, base)])[0]


def update_rows(rows: models.QuerySet[Any], values: _Values) -> int:
    """Set columns of the rows to values or expressions, and return the number of rows."""
    fields = map(rows.model._meta.get_field, values)
    check_columns(rows.model, [getattr(field, "attname", field.name) for field in fields])  # `pods` has no attname
    computed = {name: value for name, value in values.items() if hasattr(value, "resolve_expression")}
    number = 0
    with lock_rows(rows) as cluster_ids:
        results = {name: dict(rows.values_list("pk", expression)) for name, expression in computed.items()}
        for cluster_id, members in _load_by_cluster(rows, cluster_ids).items():
            changes = [(row, values | {name: results[name][row.pk] for name in results}) for row in members]
            _update_objects(cluster_id, [(row, clean_values(rows.model, wanted)) for row, wanted in changes])
            number += len(members)
    return number


def delete_rows(rows: models.QuerySet[Any]) -> int:
    """Delete the rows' objects at once, and return their number. What depends on them follows Kubernetes."""
    number = 0
    with lock_rows(rows) as cluster_ids:
        for cluster_id, members in _load_by_cluster(rows, cluster_ids).items():
            objects_delete(cluster_id, [row.object_key for row in members], _ACTOR, is_immediate=True)
            number += len(members)
    return number


def lock_rows(rows: models.QuerySet[Any]) -> AbstractContextManager[list[int]]:
    """Open a transaction in which no other writer changes the rows' clusters, and give their IDs."""
    return _lock_clusters(set(rows.order_by().values_list("cluster_id", flat=True)))


def _load_by_cluster(rows: models.QuerySet[Any], cluster_ids: list[int]) -> dict[int, list[Any]]:
    whole_rows = rows.model._base_manager.filter(pk__in=rows.values("pk"))
    return {cluster_id: list(whole_rows.filter(cluster_id=cluster_id)) for cluster_id in cluster_ids}


@contextmanager
def _lock_clusters(cluster_ids: Iterable[int]) -> Iterator[list[int]]:
    """Open a transaction in which no other writer changes the clusters. Raises `ReadOnly` for a mirror."""
    with write_atomically():
        clusters = Cluster.objects.filter(pk__in=cluster_ids).lock()
        locked_ids = list(clusters.values_list("pk", flat=True))
        if mirror := Cluster.objects.filter(pk__in=locked_ids, mirror__isnull=False).first():
            raise ReadOnly(f"{mirror} mirrors a live cluster. Call scheduler.services.cluster_branch(), and edit that.")
        yield locked_ids


def _update_objects(cluster_id: int, changes: list[tuple[ObjectModel, _Values]]) -> list[ObjectModel]:
    """Write the values of each stored row as one edit, and return the rows afterwards."""
    manifests, expected = [], {}
    for row, values in changes:
        if manifest := plan_update(row, values):
            manifests.append(manifest)
            expected[row.object_key] = row.manifest
    if manifests:
        save_objects(cluster_id, manifests, expected, _ACTOR)
    return [_load_written_row(cluster_id, row.object_key, values) for row, values in changes]


def _load_written_row(cluster_id: int, key: ObjectKey, values: _Values) -> ObjectModel:
    row: ObjectModel = select_row(cluster_id, key).get()
    check_written_values(row, values)
    return row
