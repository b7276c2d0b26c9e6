"""Upgrading a database from the schema of the first release, and creating a new one with the squashed migration."""

import re

import pytest
from django.contrib.auth.models import Permission, User
from django.core.management import call_command
from django.db import connection
from django.db.migrations.executor import MigrationExecutor
from django.test.utils import CaptureQueriesContext

from scheduler.models import Cluster
from scheduler.services.accounts.access import may_view_sensitive


def upgrade():
    call_command("migrate", verbosity=0)


def describe_schema() -> dict[str, object]:
    """Return each table's columns and constraints, and SQLite's statistics. SQLite moves a column that it alters."""
    introspection, schema = connection.introspection, {}
    with connection.cursor() as cursor:
        for table in introspection.table_names(cursor):
            columns = introspection.get_table_description(cursor, table)
            constraints = introspection.get_constraints(cursor, table).items()
            named = (f"{re.sub(r'^(fk|__unnamed_constraint)_.*', '', name)} {rule}" for name, rule in constraints)
            schema[table] = sorted(columns), sorted(named)
        if connection.vendor == "sqlite":
            schema["statistics"] = sorted(cursor.execute("SELECT * FROM sqlite_stat1").fetchall())
    return schema


@pytest.mark.slow
@pytest.mark.database_specific
def test_the_squashed_migration_creates_what_those_that_it_replaces_do(transactional_db):
    call_command("migrate", "scheduler", "zero", verbosity=0)
    with CaptureQueriesContext(connection) as queries:
        call_command("migrate", "scheduler", "0001_squashed_0055", verbosity=0)
    statements = [query["sql"] for query in queries]
    until_commit = statements[: statements.index("COMMIT")]
    assert any(sql.startswith('INSERT INTO "django_migrations"') for sql in until_commit), "it can be interrupted"
    upgrade()
    squashed = describe_schema()
    call_command("migrate", "scheduler", "zero", verbosity=0)
    call_command("migrate", "scheduler", "0001_initial", verbosity=0)
    upgrade()
    assert describe_schema() == squashed


@pytest.fixture
def old_apps(transactional_db):
    yield MigrationExecutor(connection).migrate([("scheduler", "0006_case")]).apps
    upgrade()


@pytest.mark.slow
def test_only_existing_users_are_granted_sensitive_values_and_branches_get_their_parent(old_apps):
    """One test for both, because migrating back and forth takes seconds."""
    Permission.objects.filter(codename="view_sensitive_values").delete()
    existing = User.objects.create_user("existing")
    descriptions = {
        "orphan": "Branch of demo at event 2",
        "demo": "Production",
        "plain": "Branch of demo at event 3",
        "fixed": "Branch of plain at event 4, by ada: Tolerate gpu:NoSchedule",
    }
    for name, description in descriptions.items():
        old_apps.get_model("scheduler", "Cluster").objects.create(name=name, description=description, seq=9)
    upgrade()
    assert may_view_sensitive(existing)
    assert not may_view_sensitive(User.objects.create_user("new"))
    assert list(Cluster.objects.values_list("name", "parent__name", "parent_seq", "applied_fix")) == [
        ("demo", None, 0, ""),
        ("fixed", "plain", 4, "Tolerate gpu:NoSchedule"),
        ("orphan", None, 2, ""),
        ("plain", "demo", 3, ""),
    ]
    assert dict(Cluster.objects.values_list("name", "description")) == descriptions
