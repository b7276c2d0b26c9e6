"""Upgrading a database with users and branches from the schema of the first release."""

import pytest
from django.contrib.auth.models import Permission, User
from django.core.management import call_command
from django.db import connection
from django.db.migrations.executor import MigrationExecutor

from scheduler.models import Cluster
from scheduler.services.accounts.access import may_view_sensitive


def upgrade():
    call_command("migrate", verbosity=0)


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
