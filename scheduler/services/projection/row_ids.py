"""Gives rebuilt and restored rows the IDs that they had, because addresses and open forms of the admin hold them."""

from typing import Any

from django.db import models

from scheduler.models.mirror import Mirror
from scheduler.models.retired_id import RetiredId
from scheduler.services.sql import identity_of, upsert


def _list_key_columns(table: type[models.Model]) -> list[str]:
    """Return the columns that identify a row within its cluster. A namesake with another UID is another object."""
    columns = [column for column in identity_of(table) if column != "cluster_id"]
    return [*columns, "uid"] if hasattr(table, "uid") else columns


def _build_key(table: type[models.Model], values: list[str]) -> str:
    return "/".join([table.__name__, *values])


class RowIds:
    """The IDs that one write frees and gives back."""

    def __init__(self, cluster_id: int) -> None:
        self._cluster_id = cluster_id
        self._freed: dict[str, int] = {}
        self._used: set[tuple[type[models.Model], int]] = set()

    def delete_rows(self, rows: models.QuerySet[Any]) -> None:
        for row_id, *values in rows.order_by().values_list("pk", *_list_key_columns(rows.model)):
            self._freed[_build_key(rows.model, values)] = row_id
            self._used.add((rows.model, row_id))
        rows.delete()

    def restore_ids(self, table: type[models.Model], rows: list[models.Model]) -> None:
        """Set the primary key of each unsaved row that was stored before. The rows must fit in one query."""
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
        """Store the IDs that are still free. A mirror has no undo, and its history has a size limit."""
        if self._freed and not Mirror.objects.filter(pk=self._cluster_id).exists():
            freed = self._freed.items()
            upsert(RetiredId, [RetiredId(cluster_id=self._cluster_id, key=key, row_id=row_id) for key, row_id in freed])
