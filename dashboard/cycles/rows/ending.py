"""Decides whether the board is at rest, and whether it may then go back to its last cycle."""

from dashboard.cycles.schemas import RowsView
from scheduler import store
from scheduler.analysis.settling import Ending
from scheduler.engine.events import Event, ObjectAdded, ObjectDeleted, ObjectPatched, ObjectUpdated, read_final_phase
from scheduler.engine.objects.result_annotations import is_report
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models.edit import Edit
from scheduler.services.edit_marks import load_edit_marks


def is_at_rest(cluster_id: int, state: Simulation, step_rows: RowsView | None) -> bool:
    """Return whether no run is under way: it has ended, or no step has followed the start or the latest edit."""
    if state.open_cycle is not None:
        return False
    if step_rows is not None:
        if "changes" not in step_rows:
            return True
        if any(mark.first_seq <= state.seq <= mark.last_seq for mark in load_edit_marks(cluster_id)):
            return True
    return Ending(state).is_reached(state)


def ends_with_cycle(cluster_id: int, state: Simulation, finished_seq: int | None) -> bool:
    """Return whether the run has ended, and no edit or change to a node's row follows the event `finished_seq`."""
    if finished_seq is None or state.open_cycle is not None or not Ending(state).is_reached(state):
        return False
    later = store.clip_ranges(store.lineage(cluster_id, state.seq), finished_seq)
    edits = Edit.objects.filter(cluster_id=cluster_id, is_inert=False)
    if any(edits.filter(first_seq__gt=after, first_seq__lte=last).exists() for after, last in later):
        return False
    return not any(map(_may_change_row, store.events_in(cluster_id, later)))


def _may_change_row(event: Event) -> bool:
    change = event.happening
    if not isinstance(change, ObjectAdded | ObjectUpdated | ObjectPatched | ObjectDeleted):
        return False
    if change.object_kind != "Pod":
        return change.object_kind == "Node"
    if isinstance(change, ObjectAdded):
        return bool((change.manifest.get("spec") or {}).get("nodeName"))
    if isinstance(change, ObjectPatched) and change.patch.keys() == {"status"}:
        return bool(read_final_phase(change.patch))
    return not (isinstance(change, ObjectPatched) and is_report(change.patch))
