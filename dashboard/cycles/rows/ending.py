"""Decides whether the board is at rest, and whether its last cycle was the last change to the rows."""

from dashboard.cycles.schemas import RowsView
from scheduler import store
from scheduler.analysis.settling import Ending
from scheduler.engine.events import Event, ObjectAdded, ObjectDeleted, ObjectPatched, ObjectUpdated, read_final_phase
from scheduler.engine.objects.result_annotations import is_report
from scheduler.engine.simulation.simulation import Simulation
from scheduler.services.edits.latest_change import list_effective_commands, select_kept, skip_inert_edits
from scheduler.services.writing.edit_marks import load_edit_marks


def is_at_rest(cluster_id: int, state: Simulation, step_rows: RowsView | None) -> bool:
    """Return whether no run is under way: it has ended, or no step has followed the start or the latest edit.

    `step_rows` is the result of `load_changed_rows` for this state.
    """
    if state.open_cycle is not None:
        return False
    if step_rows is not None:
        if "changes" not in step_rows:
            return True
        marks = load_edit_marks(cluster_id)
        seq = skip_inert_edits(marks, store.lineage(cluster_id, state.seq), state.seq) if marks else 0
        if any(mark.first_seq <= seq <= mark.last_seq for mark in marks):
            return True
    return Ending(state).is_reached(state)


def ends_with_cycle(cluster_id: int, state: Simulation, finished_seq: int | None) -> bool:
    """Return whether the run has ended, and no edit or change to a node's row follows the event `finished_seq`."""
    if finished_seq is None or state.open_cycle is not None or not Ending(state).is_reached(state):
        return False
    later = store.clip_ranges(store.lineage(cluster_id, state.seq), finished_seq)
    if list_effective_commands(select_kept(load_edit_marks(cluster_id), later)):
        return False
    return not any(map(_may_change_row, store.events_in(cluster_id, later)))


def _may_change_row(event: Event) -> bool:
    """Return whether the event may change a node's row, by adding, changing or deleting a node or a pod.

    A new pod without a node does not, nor does a scheduler's report, or a status patch that does not finish the pod.
    """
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
