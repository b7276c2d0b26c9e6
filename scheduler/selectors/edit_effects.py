"""Reads what the saved forecast of a change says about workloads. Nothing is simulated."""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.reports.harmed_workloads import WorkloadGroup
from scheduler.services.accounts.withholding import WITHHELD_OUTCOME, screen_outcome
from scheduler.services.trials.forecasts import MAX_SAVED_OWNERS, has_reached_end


class EditEffects(NamedTuple):
    """What the saved forecast of a change says about workloads."""

    first_seq: int = 0  # of the edits that it covers
    affected: Sequence[ObjectKey] = ()  # the top-level owners, up to `MAX_SAVED_OWNERS`
    groups: Sequence[WorkloadGroup] = ()
    end_us: int | None = None  # None if the end of the run is unknown
    end_seq: int = 0

    @property
    def has_all_affected(self) -> bool:
        """Whether `affected` is known to be complete, because it is shorter than the limit for saving it."""
        return len(self.affected) < MAX_SAVED_OWNERS

    def has_ended(self, now_us: int, seq: int) -> bool:
        """Return whether a run at this time and event has reached the forecast's end. It has not if that is unknown."""
        return has_reached_end(self.end_us, self.end_seq, now_us, seq)


NO_EFFECTS = EditEffects()


def read_effects(cluster: Cluster, edit: Edit | None) -> EditEffects:
    """Return the saved forecast of the change whose last edit is `edit`.

    Return `NO_EFFECTS` if there is none, or the current request may not see it. Call this outside `reading_lives`.
    """
    if edit is None or edit.forecast is None or screen_outcome(cluster, edit) is WITHHELD_OUTCOME:
        return NO_EFFECTS
    saved = edit.forecast
    return EditEffects(
        saved.get("first_seq", edit.first_seq),
        msgspec.convert(saved.get("affected", []), list[ObjectKey]),
        msgspec.convert(saved.get("groups", []), list[WorkloadGroup]),
        saved.get("end_us"),
        saved.get("end_seq", 0),
    )
