"""Returns the test database to its migrated state after a test that commits.

Django's `flush` takes many times as long: it truncates every table and then creates all permissions again.
"""

from django.apps import apps
from django.contrib.contenttypes.models import ContentType
from django.core.management.color import no_style
from django.db import connection, transaction


def _read_rows(cursor, table):
    cursor.execute(f"SELECT * FROM {table} ORDER BY 1")
    return cursor.fetchall()


class Snapshot:
    """The rows of all tables, as they are when the snapshot is created."""

    def __init__(self) -> None:
        models = apps.get_models(include_auto_created=True)
        tables = {connection.ops.quote_name(model._meta.db_table): model for model in models if model._meta.managed}
        with connection.cursor() as cursor:
            self.rows = {table: _read_rows(cursor, table) for table in sorted(tables)}
        self.filled = [tables[table]._meta.concrete_model for table, rows in self.rows.items() if rows]

    def restore(self) -> None:
        """Replace all rows. Foreign keys are checked at the commit, so the order of the tables does not matter."""
        with transaction.atomic(), connection.cursor() as cursor:
            for table, rows in self.rows.items():
                if rows and _read_rows(cursor, table) == rows:  # most tests leave the permissions alone
                    continue
                cursor.execute(f"DELETE FROM {table}")
                if rows:
                    cursor.executemany(f"INSERT INTO {table} VALUES ({', '.join(['%s'] * len(rows[0]))})", rows)
            for statement in connection.ops.sequence_reset_sql(no_style(), self.filled):
                cursor.execute(statement)
        ContentType.objects.clear_cache()
