"""Keeps each object's row and its ID, because other apps' rows and the admin's addresses refer to them."""

from collections.abc import Iterable
from typing import Any

from django.db import models

from scheduler.engine.objects.uids import split_uid
from scheduler.models.mirror import Mirror
from scheduler.models.retired_id import RetiredId
from scheduler.services.writing.projection.deletions import delete_gone_rows
from scheduler.services.writing.sql import chunks, identity_of, upsert


def _list_name_columns(table: type[models.Model]) -> list[str]:
    """Return the columns of the table's natural key, such as namespace and name, without the cluster."""
    return [column for column in identity_of(table) if column != "cluster_id"]


def _list_key_columns(table: type[models.Model]) -> list[str]:
    """Return the columns that identify an object within its cluster: its name columns, and any `uid`."""
    columns = _list_name_columns(table)
    return [*columns, "uid"] if hasattr(table, "uid") else columns


def _build_key(table: type[models.Model], values: list[str]) -> str:
    """Join the model's name and the values with slashes, as in `Pod/default/web`."""
    return "/".join([table.__name__, *values])


def _is_same_object(uid: str, other_uid: str) -> bool:
    """Return whether two objects of the same name are one object, judging by their UIDs.

    If one has no UID, they are, unless the other's is numbered as that of a recreation: an update can add a UID.
    """
    if uid and other_uid:
        return uid == other_uid
    _, number = split_uid(uid or other_uid)
    return number == 1


class RowIds:
    """The IDs that one write keeps, frees and gives back.

    With `by_name`, a stored row's UID is not compared. With `keeps_all`, no row is deleted.
    """

    def __init__(self, cluster_id: int, *, by_name: bool = False, keeps_all: bool = False) -> None:
        self._cluster_id = cluster_id
        self._freed: dict[str, int] = {}
        self._used: set[tuple[type[models.Model], int]] = set()
        self._expected: dict[str, models.Model] = {}
        self._is_by_name = by_name
        self._keeps_all = keeps_all

    def expect_rows(self, rows: Iterable[models.Model]) -> None:
        """Register the unsaved rows of objects that exist after the write, so that `delete_rows` keeps their IDs."""
        for row in rows:
            names = [getattr(row, column) for column in _list_name_columns(type(row))]
            self._expected[_build_key(type(row), names)] = row

    def delete_rows(self, rows: models.QuerySet[Any]) -> None:
        """Delete these rows, except those of expected objects, whose unsaved rows get the stored rows' IDs.

        The freed IDs are remembered for `restore_ids` and `retire_ids`. With `keeps_all`, nothing is deleted.
        """
        table, gone_ids = rows.model, []
        for row_id, *values in rows.order_by().values_list("pk", *_list_key_columns(table)):
            self._used.add((table, row_id))
            if successor := self._find_successor(table, values):
                successor.pk = row_id
            elif not self._keeps_all:
                self._freed[_build_key(table, values)] = row_id
                gone_ids.append(row_id)
        for chunk in chunks(gone_ids):
            delete_gone_rows(table, chunk)

    def _find_successor(self, table: type[models.Model], key_values: list[str]) -> models.Model | None:
        """Return the expected row for the same object as the stored row with these `_list_key_columns`, or None."""
        if not hasattr(table, "uid"):
            return self._expected.get(_build_key(table, key_values))
        *names, uid = key_values
        namesake = self._expected.get(_build_key(table, names))
        if namesake is None or self._is_by_name:
            return namesake
        return namesake if _is_same_object(uid, namesake.serializable_value("uid")) else None

    def restore_ids(self, table: type[models.Model], rows: list[models.Model]) -> None:
        """Give each unsaved row the ID that its object had before, if that is free. The rows must fit in one query."""
        columns, missing = _list_key_columns(table), {}
        for row in rows:
            key = _build_key(table, [getattr(row, column) for column in columns])
            row.pk = self._freed.pop(key, None)
            if row.pk is None:
                missing[key] = row
        retired = RetiredId.objects.filter(cluster_id=self._cluster_id, key__in=missing)
        # SQLite gives the highest IDs out again after a migration has copied their table.
        is_taken = models.Exists(table._default_manager.filter(pk=models.OuterRef("row_id")))
        for key, row_id in retired.exclude(is_taken).values_list("key", "row_id"):
            if (table, row_id) not in self._used:
                self._used.add((table, row_id))
                missing[key].pk = row_id

    def retire_ids(self) -> None:
        """Store the freed IDs that no row has taken back, so that an undo can restore them.

        A mirror's are not stored: it has no undo, and its history has a size limit.
        """
        if self._freed and not Mirror.objects.filter(pk=self._cluster_id).exists():
            freed = self._freed.items()
            upsert(RetiredId, [RetiredId(cluster_id=self._cluster_id, key=key, row_id=row_id) for key, row_id in freed])
