"""A run's first cycle before it begins: its rows and score columns, without any result."""

from dashboard.common.colours import OwnerStyles
from dashboard.cycles.presenters.map_reduce import build_map_reduce
from dashboard.cycles.presenters.pod_needs import list_pod_needs
from dashboard.cycles.rows.cycle import build_cycle_rows
from dashboard.cycles.schemas import MapReduceView, NextCycle
from scheduler.engine.simulation.simulation import Simulation
from scheduler.selectors.attempts import Attempt, recompute_attempt
from scheduler.selectors.cycles import CycleRecord

FRAME_PHASE = "PreScore"  # it decides which plugins have a column


def build_next_cycle(state: Simulation, styles: OwnerStyles) -> NextCycle | None:
    """Return the pod at the head of the queue, with rows and score columns that have no results yet.

    Return None if no pod can be popped.
    """
    head = state.queue.head()
    if head is None:
        return None
    attempt = recompute_attempt(state.new_cycle(head.pod), CycleRecord(0, head.key, phase=FRAME_PHASE), None)
    rows = build_cycle_rows(attempt, styles)
    for row in rows["nodes"]:
        row.pop("verdict", None)
        row.pop("place", None)
    return {
        "pod": rows["attempt"]["pod"],
        "needs": list_pod_needs(attempt.cycle.pod.pod),
        "resources": rows["resources"],
        "nodes": rows["nodes"],
        "empty_scores": build_empty_scores(attempt),
    }


def build_empty_scores(attempt: Attempt) -> MapReduceView | None:
    """Return the score columns, without scores, of an attempt at `FRAME_PHASE`, or None if it will score no node."""
    return build_map_reduce(attempt, places=[])
