"""The wait functions and horizons that `analysis.settling` has replaced."""

from collections.abc import Callable, Collection

from scheduler.analysis.settling import ROLLOUT_US, Ending, Timer
from scheduler.engine.clock import SECOND_US
from scheduler.engine.objects import ObjectKey
from scheduler.engine.simulation.driver import Wait
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.work import KARPENTER_DISRUPTION

QUIET_US, PATIENCE_US = 5 * SECOND_US, 120 * SECOND_US


def wait_for_rollout(simulation: Simulation) -> Wait:
    """Return a driver wait function that advances the clock while the cluster is settling, for at most `ROLLOUT_US`."""
    deadline_us = simulation.now_us + ROLLOUT_US
    return lambda state: state.next_timer_us if state.now_us < deadline_us and is_settling(state, deadline_us) else None


def is_settling(state: Simulation, patience_us: int, unawaited: Collection[ObjectKey] = ()) -> bool:
    """Return whether a stopping pod, an eviction by `patience_us`, or a busy controller may still change something."""
    return is_controller_busy(state, patience_us, unawaited) or state.node_timers.is_awaited(patience_us)


def is_controller_busy(
    state: Simulation,
    patience_us: int,
    unawaited: Collection[ObjectKey] = (),
    is_watched: Callable[[ObjectKey], bool] = lambda key: True,
) -> bool:
    """Return whether a backoff, a starting pod or a controller may still change a watched pod or workload."""

    def is_awaited(timer: Timer) -> bool:
        needs_patience = timer.key == KARPENTER_DISRUPTION or timer.key[0] == "UnitedDeployment"
        if timer.key in unawaited or (needs_patience and timer.due_us > max(patience_us, state.now_us + SECOND_US)):
            return False
        return timer.action in ("start", "retry", "reconcile") and is_watched(timer.key)

    return Ending(state, is_awaited).find_next_us(state) is not None
