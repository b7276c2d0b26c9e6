"""Deletes the rows of objects that are gone, which is when the `on_delete` of other apps' relations acts."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from django.db import models, transaction
from django.db.models.signals import post_delete, pre_delete

from scheduler.models.protection import refuse_dangling_keys, refuse_protected
from scheduler.services.writing.sql import by_table, chunks, execute_many, identity_of, insert_with_ids

_held_rows: ContextVar[list[models.Model] | None] = ContextVar("held_rows", default=None)


def has_dependents(table: type[models.Model]) -> bool:
    """Return whether another app acts on the deletion of the table's rows, through a signal or a relation."""
    if pre_delete.has_listeners(table) or post_delete.has_listeners(table):
        return True
    if table._meta.private_fields:  # a `GenericRelation`
        return True
    fields = table._meta.get_fields(include_hidden=True)
    return any(isinstance(field, models.ManyToOneRel) for field in fields)  # a many-to-many table has one too


def delete_gone_rows(table: type[models.Model], ids: list[int]) -> None:
    """Delete rows by ID, so that other apps' `on_delete` and signals act: now, or at the end of `hold_deletions`.

    The IDs must fit in one query. Raises `DeletionRefused`.
    """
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
    """Return whether this runs inside `hold_deletions`."""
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
    """Let `on_delete` and the signals act for those of the held rows that have not returned."""
    absent = [row for row in dict.fromkeys(held) if not type(row)._base_manager.filter(pk=row.pk).exists()]
    while absent:
        by_name = {(type(row), *_read_name(row).values()): row for row in absent}  # namesakes take turns
        _delete_absent_rows(list(by_name.values()))
        deleted = set(by_name.values())
        absent = [row for row in absent if row not in deleted]


def _delete_absent_rows(rows: list[models.Model]) -> None:
    """Insert rows that were erased, and delete them through Django, so that `on_delete` and the signals act.

    They are inserted because a receiver of `pre_delete` may read them. Stored rows of the same names are taken out
    meanwhile.
    """
    namesakes = [namesake for row in rows for namesake in type(row)._base_manager.filter(**_read_name(row))]
    for table, members in by_table(namesakes):
        _erase_rows(table, [row.pk for row in members])
    for table, members in by_table(rows):
        insert_with_ids(table, members)
    for table, members in by_table(rows):
        for ids in chunks([row.pk for row in members]):
            delete_gone_rows(table, ids)
    for table, members in by_table(namesakes):
        insert_with_ids(table, members)


def _read_name(row: models.Model) -> dict[str, Any]:
    """Return the values of the row's natural key, such as its cluster, namespace and name, by column."""
    return {column: getattr(row, column) for column in identity_of(type(row))}


def _erase_rows(table: type[models.Model], ids: list[int]) -> None:
    """Delete rows with plain SQL, so that no `on_delete` or signal acts."""
    execute_many(f"DELETE FROM {table._meta.db_table} WHERE id = %s", [(row_id,) for row_id in ids])
