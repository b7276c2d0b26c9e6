"""An index on cycles' outcomes, and fixed statistics from which SQLite chooses among the log's indexes."""

from typing import Any

from django.db import migrations, models

ROWS = 10_000_000
ROWS_PER_VALUE = {"cluster_id": ROWS, "kind": ROWS // 10, "outcome": ROWS // 30, "object_key": 10, "cycle": 3, "seq": 1}


def describe_log(apps: Any, schema_editor: Any) -> None:
    """Tell SQLite that a cluster has many events, and an object or a cycle few.

    Without statistics it assumes ten events for a cluster, and reads the whole log to find those of one pod. ANALYZE
    would describe only the log of today. A migration that recreates the table drops these, and must call this again.
    """
    if schema_editor.connection.vendor != "sqlite":
        return
    with schema_editor.connection.cursor() as cursor:
        cursor.execute("ANALYZE sqlite_master")  # creates sqlite_stat1
        cursor.execute("DELETE FROM sqlite_stat1 WHERE tbl = 'scheduler_event'")
        for (index,) in cursor.execute("SELECT name FROM pragma_index_list('scheduler_event')").fetchall():
            columns = cursor.execute("SELECT name FROM pragma_index_info(%s) ORDER BY seqno", [index]).fetchall()
            counts = " ".join(map(str, [ROWS, *(ROWS_PER_VALUE.get(name, 1) for (name,) in columns)]))
            cursor.execute("INSERT INTO sqlite_stat1 VALUES ('scheduler_event', %s, %s)", [index, counts])
        cursor.execute("ANALYZE sqlite_master")  # loads them


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0019_mirror_size")]

    operations = [
        migrations.AddIndex(
            model_name="event",
            index=models.Index(
                condition=models.Q(("outcome__gt", "")), fields=["cluster", "outcome", "seq"], name="event_by_outcome"
            ),
        ),
        migrations.RunPython(describe_log, migrations.RunPython.noop),
    ]
