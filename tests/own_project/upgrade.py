"""Adds the app to the database of a release, upgrades that, and checks that every reference is left."""

import django
from django.core.management import call_command
from django.db import connection


def drop_other_notes():
    """A release's database can have its own app of this name, whose rows that release's check compares."""
    with connection.constraint_checks_disabled(), connection.cursor() as cursor:
        for table in connection.introspection.table_names(cursor):
            if table.startswith("notes_"):
                cursor.execute(f"DROP TABLE {table}")
        cursor.execute("DELETE FROM django_migrations WHERE app = 'notes'")


def add_stray_node():
    """Copy a row behind the log, as `Node.objects.create()` did in early releases."""
    with connection.cursor() as cursor:
        described = connection.introspection.get_table_description(cursor, "scheduler_node")
        columns = ", ".join(column.name for column in described if column.name not in ("id", "name"))
        cursor.execute(
            f"INSERT INTO scheduler_node (name, {columns}) SELECT 'stray', {columns} FROM scheduler_node LIMIT 1"
        )


def check_upgrade():
    from notes.references import lock_nodes, read_references, refer_to_everything

    from scheduler.models import Cluster
    from scheduler.services.writing.projection import differences

    drop_other_notes()
    call_command("migrate", "notes", verbosity=0, skip_checks=True)
    add_stray_node()
    references = refer_to_everything()
    lock_nodes()
    call_command("migrate", verbosity=0, skip_checks=True)
    assert read_references() == references
    assert not Cluster.objects.filter(awaits_rebuild=True)
    faults = [fault for cluster in Cluster.objects.all() for fault in differences(cluster.pk)]
    assert faults == ["Node stray: is not in the event log"], faults


if __name__ == "__main__":
    django.setup()
    check_upgrade()
