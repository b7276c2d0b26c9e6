"""Maintains the database tables of a cluster's current state: updates them from new events, or rebuilds them."""

from scheduler.services.writing.projection.changes import Changes
from scheduler.services.writing.projection.prepare import prepare
from scheduler.services.writing.projection.rebuild import differences, rebuild
from scheduler.services.writing.projection.tables import PROJECTED, Rows
from scheduler.services.writing.projection.undo import prepare_undo_rows

__all__ = ["PROJECTED", "Changes", "Rows", "differences", "prepare", "prepare_undo_rows", "rebuild"]
