"""Rows that are rolled back with a write, so that the database can say whether the write still stands.

Caches ask at each use, so the queries are plain SQL: the ORM would take ten times as long to build them.
"""

from django.db import connection, models


class WriteMarker(models.Model):
    """Marks a write in a caller's transaction, and is deleted after its commit."""

    transaction_key = models.CharField(max_length=32, help_text="Random, and shared by the writes of a transaction.")
    position = models.IntegerField()

    class Meta:
        default_permissions = ()
        indexes = [models.Index(fields=["transaction_key", "position"], name="write_marker_key")]

    def __str__(self) -> str:
        return f"{self.transaction_key}/{self.position}"


_TABLE = WriteMarker._meta.db_table


def has_marker_table() -> bool:
    """Another app's data migration may write before Podium's own migration has added it."""
    return _TABLE in connection.introspection.table_names()


def add_marker(key: str, position: int) -> None:
    with connection.cursor() as cursor:
        cursor.execute(f"INSERT INTO {_TABLE} (transaction_key, position) VALUES (%s, %s)", (key, position))


def has_marker(key: str, position: int) -> bool:
    with connection.cursor() as cursor:
        cursor.execute(f"SELECT 1 FROM {_TABLE} WHERE transaction_key = %s AND position = %s", (key, position))
        return bool(cursor.fetchall())
