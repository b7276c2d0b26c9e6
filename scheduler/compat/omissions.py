"""What reworded a conflict before `find_conflict` knew what the input omits."""

from scheduler.engine.explain.pending.conflict import Conflict
from scheduler.engine.state.state import SimulationState


def qualify_missing(state: SimulationState, conflict: Conflict) -> Conflict:
    """Return the conflict, which already says if the input omits its object."""
    return conflict
