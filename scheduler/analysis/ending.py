"""Decides when a run of files has been played to its end."""

from scheduler.analysis.expansion import ROLLOUT_US, is_controller_busy
from scheduler.engine.clock import SECOND_US
from scheduler.engine.objects import Pod
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.node_conditions import DEFAULT_TOLERATION_SECONDS
from scheduler.engine.state.objects import has_active_controller
from scheduler.engine.state.owners import controller_of

_LOOP_US = 60 * SECOND_US


class Ending:
    """Gives a driver the times of a scenario's steps, of the ends of pods, and of all that follows from them.

    It does not wait for what repeats for ever: the end or eviction of a pod whose replacement will fare alike, and the
    retries of controllers. Nor does it wait five minutes after the last step for a toleration to end.
    """

    def __init__(self, state: Simulation) -> None:
        self._progress_us = self._retried_us = self._until_us = state.now_us
        last_step_us = max((step.at_us for _, step in state.agenda.steps()), default=state.now_us)
        self._patience_us = last_step_us + DEFAULT_TOLERATION_SECONDS * SECOND_US - 1
        self._has_awaited_replicas = False

    def find_next_us(self, state: Simulation) -> int | None:
        """Return the time to advance the clock to, or None at the end."""
        next_us = state.next_timer_us
        if next_us is None:
            return None
        has_ending_pod = any(not _is_replaced(state, state.pods[key]) for key in state.departures)
        if len(state.agenda) or has_ending_pod or state.node_timers.is_awaited(self._patience_us):
            self._progress_us = next_us
            return next_us
        is_looping = len(state.departures) or state.node_timers.repeating
        deadline_us = self._progress_us + (_LOOP_US if is_looping else ROLLOUT_US)
        if state.now_us < deadline_us and is_controller_busy(state, deadline_us):
            return next_us
        self._await_last_chances(state)
        if next_us > self._until_us:
            return None
        self._progress_us = self._retried_us = next_us
        return next_us

    def _await_last_chances(self, state: Simulation) -> None:
        """Wait for one retry of each failing controller, and for one generation of replicas if pods need room."""
        times_us = [self._until_us]
        if self._retried_us < self._progress_us:  # its quota may have been freed
            self._retried_us = self._progress_us
            times_us += [state.work.reconciles.get_due_us(key) or 0 for key in state.work.failures]
        if len(state.queue) and not self._has_awaited_replicas:
            self._has_awaited_replicas = True
            times_us += state.departures.dump().values()
        self._until_us = max(times_us)


def _is_replaced(state: Simulation, pod: Pod) -> bool:
    owner = controller_of(pod)
    return owner is not None and owner[0] != "Job" and has_active_controller(state, pod)
