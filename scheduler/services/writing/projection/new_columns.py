"""Rebuilds the derived tables, and upgrades the checkpoints, of the clusters that are marked with `awaits_rebuild`.

A migration marks all clusters if it adds a column to those tables, or if it sets `rebuilds_rows`.
"""

import logging
import sys
from collections.abc import Iterable

from django.db import connection
from django.db.migrations import AddField, Migration
from django.db.migrations.executor import MigrationExecutor
from django.db.migrations.recorder import MigrationRecorder

from scheduler.models import Cluster
from scheduler.models.protection import DeletionRefused
from scheduler.services.writing.projection.rebuild import rebuild
from scheduler.services.writing.projection.tables import PROJECTED
from scheduler.store.replay import upgrade_checkpoints

_log = logging.getLogger(__name__)


def request_rebuilds(plan: Iterable[tuple[Migration, bool]]) -> None:
    """Mark every cluster with `awaits_rebuild` if a migration in the plan outdates its rows.

    Called before the migrations run, this outlasts an interrupted `migrate`.
    """
    if any(_outdates_rows(migration) for migration, is_reversed in plan if not is_reversed) and _has_rebuild_column():
        Cluster.objects.update(awaits_rebuild=True)


def has_pending_rebuilds() -> bool:
    """Return whether any cluster is marked with `awaits_rebuild`. It is False before that column exists."""
    return _has_rebuild_column() and Cluster.objects.filter(awaits_rebuild=True).exists()


def fill_new_columns(plan: Iterable[tuple[Migration, bool]]) -> None:
    """Rebuild the clusters whose rows were outdated by these migrations, or by those of an interrupted `migrate`.

    Their checkpoints are upgraded too. While migrations remain to be applied, it only marks them and warns. A cluster
    that fails is logged and skipped.
    """
    request_rebuilds(plan)
    if not has_pending_rebuilds():
        return
    executor = MigrationExecutor(connection)
    if executor.migration_plan(executor.loader.graph.leaf_nodes("scheduler")):
        _log.warning("Some columns are out of date. Apply the remaining migrations.")
        return
    for cluster in Cluster.objects.filter(awaits_rebuild=True):
        print(f"Rebuilding the rows of {cluster}.", file=sys.stderr)
        try:
            upgrade_checkpoints(cluster.pk)
            _upgrade_rows(cluster)
        except Exception:  # one damaged log must not keep the other clusters outdated
            _log.exception("The rows of %s are out of date. Repair its log, then rebuild it.", cluster)


def _upgrade_rows(cluster: Cluster) -> None:
    """Rebuild the cluster's rows. If a row that is not in its log cannot be deleted, keep all such rows, and warn."""
    try:
        rebuild(cluster.pk)
    except DeletionRefused as refusal:
        rebuild(cluster.pk, keeps_stray_rows=True)
        print(f"warning: {cluster} keeps the rows that are not in its log. {refusal}", file=sys.stderr)


def _has_rebuild_column() -> bool:
    """Return whether the column `awaits_rebuild` exists yet. The migration that adds it marks every cluster."""
    return ("scheduler", "0041_pending_rebuilds") in MigrationRecorder(connection).applied_migrations()


def _outdates_rows(migration: Migration) -> bool:
    """Return whether the migration sets `rebuilds_rows`, or adds a column to a table that is derived from the log."""
    if getattr(migration, "rebuilds_rows", False):
        return True
    tables = {table._meta.label_lower for table in PROJECTED}
    additions = (operation for operation in migration.operations if isinstance(operation, AddField))
    return any(f"{migration.app_label}.{addition.model_name.lower()}" in tables for addition in additions)
