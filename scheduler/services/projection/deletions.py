"""Deletes the rows of objects that are gone, which is when the `on_delete` of other apps' relations acts."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from django.db import models, transaction
from django.db.models.signals import post_delete, pre_delete

from scheduler.models.protection import refuse_dangling_keys, refuse_protected
from scheduler.services.sql import execute_many

_held_rows: ContextVar[list[models.Model] | None] = ContextVar("held_rows", default=None)


def has_dependents(table: type[models.Model]) -> bool:
    """Return whether another app acts on the deletion of the table's rows."""
    if pre_delete.has_listeners(table) or post_delete.has_listeners(table):
        return True
    if table._meta.private_fields:  # a `GenericRelation`
        return True
    fields = table._meta.get_fields(include_hidden=True)
    return any(isinstance(field, models.ManyToOneRel) for field in fields)  # a many-to-many table has one too


def delete_gone_rows(table: type[models.Model], ids: list[int]) -> None:
    """Delete rows, whose IDs must fit in one query. Raises `DeletionRefused`."""
    if not has_dependents(table):
        _erase_rows(table, ids)
        return
    rows: models.QuerySet[Any] = table._base_manager.filter(pk__in=ids)
    held = _held_rows.get()
    if held is None:
        with refuse_protected(rows):
            rows.delete()
    else:
        held.extend(rows)
        _erase_rows(table, ids)


def are_deletions_held() -> bool:
    return _held_rows.get() is not None


@contextmanager
def hold_deletions() -> Iterator[None]:
    """Open a transaction in which a deleted row may return. `on_delete` acts at its end, for the rows that have not.

    Meanwhile foreign keys dangle, which the database checks only at the commit. Raises `DeletionRefused`.
    """
    if are_deletions_held():
        with transaction.atomic():
            yield
        return
    held: list[models.Model] = []
    with refuse_dangling_keys(), transaction.atomic():
        token = _held_rows.set(held)
        try:
            yield
        finally:
            _held_rows.reset(token)
        if not transaction.get_rollback():
            _release_rows(held)


def _release_rows(held: list[models.Model]) -> None:
    for row in list(dict.fromkeys(held)):
        if type(row)._base_manager.filter(pk=row.pk).exists():
            continue
        with refuse_protected([row]):
            models.Model.delete(row)  # its own `delete` would make an edit


def _erase_rows(table: type[models.Model], ids: list[int]) -> None:
    execute_many(f"DELETE FROM {table._meta.db_table} WHERE id = %s", [(row_id,) for row_id in ids])
