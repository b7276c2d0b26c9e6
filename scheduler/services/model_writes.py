"""Carries out the ORM's writes as edits, through the services that the admin uses."""

from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

import msgspec
from django.core.exceptions import ValidationError
from django.db import IntegrityError, models

from scheduler import store
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.rebase import rebase_change
from scheduler.engine.settings import Settings
from scheduler.manifests.admit import Admission, InvalidObject, kind_of
from scheduler.manifests.check import validate_manifest
from scheduler.manifests.fields import refused_fields
from scheduler.manifests.paths import found
from scheduler.manifests.sensitive import restore_values
from scheduler.models import Cluster
from scheduler.models.objects import ObjectModel
from scheduler.models.transactions import write_atomically
from scheduler.services.clusters import save_empty_cluster
from scheduler.services.commit import ReadOnly
from scheduler.services.model_manifests import build_new_manifest, check_columns, complete_manifest, write_columns
from scheduler.services.objects import ObjectModified, objects_delete, save_objects
from scheduler.services.projection.tables import select_row, table_of

_ACTOR = "Python"
_Values = dict[str, Any]


class _AlreadyExists(ObjectModified, IntegrityError):  # noqa: N818
    """After an `IntegrityError`, `get_or_create()` reads the row that another caller has just created."""


def create_cluster(cluster: Cluster) -> None:
    try:
        save_empty_cluster(cluster, Settings(controllers=True, keyed_draws=True), _ACTOR)
    except Refused as error:
        raise _AlreadyExists(str(error)) from None


def create_row(row: ObjectModel, values: _Values) -> ObjectModel:
    """Create an object from the columns that were given, and return its stored row."""
    model = type(row)
    check_columns(model, values, is_new=True)
    values = _clean_values(model, values)
    if not row.cluster_id:
        raise Invalid("Required value: a saved Cluster", "cluster")
    given = values.get("manifest") or {}
    kind = row.object_key[0] or kind_of(given)
    if not issubclass(model, table_of(kind)):
        raise Refused(f"A {kind} has its own model. Call {kind}.objects.create().")
    with _lock_clusters([row.cluster_id]):
        with store.reading(row.cluster_id) as state:
            manifest = build_new_manifest(state, kind, values)
        key = _check_manifest(kind, manifest, {})
        try:
            save_objects(row.cluster_id, [restore_values(manifest, {})], {}, _ACTOR)
        except ObjectModified as error:
            raise _AlreadyExists(str(error)) from None
        return _load_written_row(row.cluster_id, key, values)


def update_row(row: ObjectModel, values: _Values, base: Manifest | None) -> ObjectModel:
    """Apply an instance's changes to the object as it is now, and return its stored row.

    `base` is the manifest that the instance read, if it read one.
    """
    check_columns(type(row), values)
    with _lock_clusters([row.cluster_id]):
        stored = row._select_stored().first()
        if stored is None:
            raise Refused(f"{type(row).__name__} {row} no longer exists. Call create() to add it again.")
        values = _clean_values(type(row), values)
        if "manifest" in values and base is not None:
            values["manifest"], _ = rebase_change(base, complete_manifest(values["manifest"], base), stored.manifest)
        return _update_objects(row.cluster_id, [(stored, values)])[0]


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
            _update_objects(cluster_id, [(row, _clean_values(rows.model, wanted)) for row, wanted in changes])
            number += len(members)
    return number


def delete_rows(rows: models.QuerySet[Any]) -> int:
    """Delete the rows' objects as the admin does, and return the number of rows."""
    number = 0
    with lock_rows(rows) as cluster_ids:
        for cluster_id, members in _load_by_cluster(rows, cluster_ids).items():
            objects_delete(cluster_id, [row.object_key for row in members], _ACTOR)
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


def _clean_values(model: Any, values: _Values) -> _Values:
    cleaned = dict(values)
    for name in values.keys() & model.editable_columns:
        if hasattr(values[name], "resolve_expression"):
            raise Refused(f"{model.__name__}.{name} cannot save an expression. Call a queryset's update().")
        try:
            cleaned[name] = model._meta.get_field(name).clean(values[name], None)
        except ValidationError as error:
            raise Invalid(error.messages[0], name) from None
        except OverflowError:
            raise Invalid("must be a whole number", name) from None
        if isinstance(values[name], float) and cleaned[name] != values[name]:
            raise Invalid("must be a whole number", name)
    if "manifest" in values:
        cleaned["manifest"] = _clean_manifest(values["manifest"])
    return cleaned


def _clean_manifest(value: Any) -> Manifest:
    """Return a copy that holds only JSON values."""
    try:
        manifest = msgspec.json.decode(msgspec.json.encode(value), type=dict)
    except (TypeError, ValueError, RecursionError, msgspec.MsgspecError) as error:
        raise Invalid(f"must be a dictionary of JSON values: {error}", "manifest") from None
    for path in ("metadata", "metadata.labels", "spec", "status"):  # a column's value would replace them
        if not isinstance(found(manifest, path.split(".")), dict | None):
            raise Invalid("must be an object", path)
    return manifest


def _check_manifest(kind: str, manifest: Manifest, stored: Manifest) -> ObjectKey:
    """Validate a manifest as the admin's forms do, and return its key."""
    if kind_of(manifest) != kind:
        raise Invalid(f"must be {kind}, not {kind_of(manifest)}", "kind")
    if not found(manifest, ("metadata", "name")):
        raise Invalid("Required value", "metadata.name")
    if errors := [*refused_fields(manifest, stored), *validate_manifest(kind, manifest)]:
        raise InvalidObject(errors)
    return key_of(kind, manifest)


def _update_objects(cluster_id: int, changes: list[tuple[ObjectModel, _Values]]) -> list[ObjectModel]:
    """Write the values of each stored row as one edit, and return the rows afterwards."""
    manifests, expected = [], {}
    for row, values in changes:
        manifest = _build_changed_manifest(row, values)
        if manifest == row.manifest:
            continue
        if _check_manifest(row.object_key[0], manifest, row.manifest) != row.object_key:
            raise Refused("Namespace and name cannot be changed. Call create() for a new object.")
        if _is_stored_after_defaults(row, manifest):
            continue
        manifests.append(manifest)
        expected[row.object_key] = row.manifest
    if manifests:
        save_objects(cluster_id, manifests, expected, _ACTOR)
    return [_load_written_row(cluster_id, row.object_key, values) for row, values in changes]


def _is_stored_after_defaults(row: ObjectModel, manifest: Manifest) -> bool:
    with store.reading(row.cluster_id) as state:
        _, admitted, _ = Admission(state).apply(manifest)
    return bool(admitted == row.manifest)


def _build_changed_manifest(row: ObjectModel, values: _Values) -> Manifest:
    if "manifest" in values:
        manifest = complete_manifest(values["manifest"], row.manifest)
        return write_columns(restore_values(manifest, row.manifest), values)
    # Writing an equal value could still change its spelling.
    return write_columns(row.manifest, {name: value for name, value in values.items() if value != getattr(row, name)})


def _load_written_row(cluster_id: int, key: ObjectKey, values: _Values) -> ObjectModel:
    """Return an object's row. Raise `Refused` if the rest of its manifest overrules a column, as a sidecar may."""
    row: ObjectModel = select_row(cluster_id, key).get()
    for name in row.editable_columns:
        wanted, actual = values.get(name, ""), getattr(row, name)
        if wanted not in ("", actual):  # an empty value asks for the default
            raise Refused(
                f"{name} of {key[0]} {row} would be {actual!r}, not {wanted!r}. Change its manifest, and call save()."
            )
    return row
