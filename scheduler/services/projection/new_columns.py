"""Fills the columns that a migration has added to the derived tables, which would otherwise hold their defaults."""

import logging
from collections.abc import Iterable

from django.db import connection
from django.db.migrations import AddField, Migration
from django.db.migrations.executor import MigrationExecutor

from scheduler.models import Cluster
from scheduler.services.projection.rebuild import rebuild
from scheduler.services.projection.tables import PROJECTED

_log = logging.getLogger(__name__)


def fill_new_columns(plan: Iterable[tuple[Migration, bool]]) -> None:
    """Rebuild every cluster if one of the migrations that were just applied added such a column."""
    if not any(_adds_column(migration) for migration, is_reversed in plan if not is_reversed):
        return
    executor = MigrationExecutor(connection)
    if executor.migration_plan(executor.loader.graph.leaf_nodes("scheduler")):
        _log.warning("New columns are empty. Apply the remaining migrations, then rebuild each cluster.")
        return
    for cluster in Cluster.objects.all():
        _log.info("Filling the new columns of %s.", cluster)
        rebuild(cluster.pk)


def _adds_column(migration: Migration) -> bool:
    tables = {table._meta.label_lower for table in PROJECTED}
    additions = (operation for operation in migration.operations if isinstance(operation, AddField))
    return any(f"{migration.app_label}.{addition.model_name.lower()}" in tables for addition in additions)
