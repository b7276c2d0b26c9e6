"""Rebuilds the derived tables after a migration that adds a column to them, or that sets `rebuilds_rows`."""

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
    """Rebuild every cluster if one of the migrations that were just applied has outdated its rows."""
    if not any(_outdates_rows(migration) for migration, is_reversed in plan if not is_reversed):
        return
    executor = MigrationExecutor(connection)
    if executor.migration_plan(executor.loader.graph.leaf_nodes("scheduler")):
        _log.warning("Some columns are out of date. Apply the remaining migrations, then rebuild each cluster.")
        return
    for cluster in Cluster.objects.all():
        _log.info("Rebuilding the rows of %s.", cluster)
        try:
            rebuild(cluster.pk)
        except Exception:  # a second `migrate` would not return to the other clusters
            _log.exception("The rows of %s are out of date. Repair its log, then rebuild it.", cluster)


def _outdates_rows(migration: Migration) -> bool:
    if getattr(migration, "rebuilds_rows", False):
        return True
    tables = {table._meta.label_lower for table in PROJECTED}
    additions = (operation for operation in migration.operations if isinstance(operation, AddField))
    return any(f"{migration.app_label}.{addition.model_name.lower()}" in tables for addition in additions)
