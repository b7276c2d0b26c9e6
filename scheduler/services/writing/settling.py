"""The limit of a run that a request waits for, such as a forecast."""

from scheduler.engine.state.state import SimulationState

MAX_STEPS = 10_000
_STEPS_PER_POD = 4  # to evict a pod, and to create, schedule and start its replacement, takes about three


def choose_max_steps(state: SimulationState) -> int:
    """Return the limit for a forecast from this state, which lets every pod of a large cluster move once."""
    return max(MAX_STEPS, _STEPS_PER_POD * len(state.pods))
