"""Finds the latest edit of a run, and what its saved forecast says about workloads. Nothing is simulated."""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from scheduler import store
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.reports.harmed_workloads import WorkloadGroup
from scheduler.services.edit_marks import get_snapshot_seq, load_edit_marks
from scheduler.services.forecasts import has_reached_end
from scheduler.services.history import is_in_lineage
from scheduler.services.withholding import WITHHELD_OUTCOME, screen_outcome


class EditEffects(NamedTuple):
    """The edit that begins at `first_seq` affects these owners. Its run ends with `end_seq`, at `end_us` if known."""

    first_seq: int = 0
    affected: Sequence[ObjectKey] = ()
    groups: Sequence[WorkloadGroup] = ()
    end_us: int | None = None
    end_seq: int = 0

    def has_ended(self, now_us: int, seq: int) -> bool:
        return has_reached_end(self.end_us, self.end_seq, now_us, seq)


NO_EFFECTS = EditEffects()


def find_last_edit(cluster: Cluster, ranges: list[store.EventRange]) -> Edit | None:
    """Return the last edit among these events, unless it is part of the cluster's start."""
    rows = Edit.objects.filter(cluster=cluster.pk, first_seq__lte=ranges[-1].last).defer("commands").reverse()
    edit = next((row for row in rows.iterator(20) if is_in_lineage(ranges, row.first_seq)), None)
    return edit if edit and edit.first_seq > get_snapshot_seq(cluster) else None


def find_last_change(cluster: Cluster, ranges: list[store.EventRange]) -> int | None:
    """Return the first event of the last edit that is not inert. The edits of one kubectl command count as one."""
    snapshot_seq = get_snapshot_seq(cluster)
    marks = [mark for mark in load_edit_marks(cluster.pk) if mark.first_seq > snapshot_seq and not mark.is_inert]
    kept = ((mark.first_seq, mark.session) for mark in reversed(marks) if is_in_lineage(ranges, mark.first_seq))
    first_seq, session = next(kept, (None, ""))
    for earlier_seq, earlier_session in kept:
        if not session or earlier_session != session:
            break
        first_seq = earlier_seq
    return first_seq


def read_effects(cluster: Cluster, edit: Edit | None) -> EditEffects:
    """Return what the current request may see of the edit's forecast. Call this outside `reading_lives`."""
    if edit is None or edit.forecast is None or screen_outcome(cluster, edit) is WITHHELD_OUTCOME:
        return NO_EFFECTS
    saved = edit.forecast
    return EditEffects(
        edit.first_seq,
        msgspec.convert(saved.get("affected", []), list[ObjectKey]),
        msgspec.convert(saved.get("groups", []), list[WorkloadGroup]),
        saved.get("end_us"),
        saved.get("end_seq", 0),
    )
