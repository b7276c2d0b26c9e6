"""Handles the commands that advance the virtual clock. The clock jumps from timer to timer and runs each one.

Source: v1.34.1, scheduling_queue.go Run, for the periods of the two flush jobs.
"""

from scheduler.engine.clock import LATEST_US, first_tick_from
from scheduler.engine.commands import AdvanceClock, AdvanceToNextTimer
from scheduler.engine.controllers.deployments import fail_overdue_rollouts
from scheduler.engine.controllers.node_lifecycle import run_node_timers
from scheduler.engine.errors import Refused
from scheduler.engine.events import ClockAdvanced
from scheduler.engine.queue.entry import GATED, UNSCHEDULABLE, QueuedPod
from scheduler.engine.simulation.carried_edits import play_edits
from scheduler.engine.simulation.departures import end_due_pods, enforce_deadlines
from scheduler.engine.simulation.dispatch import run_due
from scheduler.engine.simulation.scenarios import play_due
from scheduler.engine.state.deadlines import get_next_deadline_us
from scheduler.engine.state.state import SimulationState

MAX_TIMER_TICKS, MAX_EVENTS = 10_000, 100_000
"""Limits on the timer ticks and events of a single command, because all its events are held in memory."""


def advance(state: SimulationState, command: AdvanceClock) -> None:
    """Advance the clock to `command.to_us`. Raises Refused if that is in the past or after the year 9998."""
    if command.to_us < state.now_us:
        raise Refused("The clock cannot move backwards. Rewind to an earlier event instead.")
    if command.to_us > LATEST_US:
        raise Refused("The clock cannot advance past the year 9998.")
    pass_time(state, command.to_us)
    if state.recorded_us < state.now_us:
        state.emit(ClockAdvanced())


def advance_to_next_timer(state: SimulationState, command: AdvanceToNextTimer) -> None:
    at_us = next_timer_us(state)
    if at_us is not None:
        advance(state, AdvanceClock(at_us))


def pass_time(state: SimulationState, to_us: int) -> None:
    """Advance the clock to `to_us`, running every timer that is due up to and including that time.

    The next event records the new time. Controllers can produce work forever, so the clock stops early once
    `MAX_TIMER_TICKS` or `MAX_EVENTS` is reached.
    """
    began = state.seq
    for _ in range(MAX_TIMER_TICKS):
        if state.seq - began > MAX_EVENTS:
            return
        at_us = next_timer_us(state)
        if at_us is None or at_us > to_us:
            state.clock.now_us = max(to_us, state.now_us)  # the pods of a carried edit arrive 1 µs apart
            return
        state.clock.now_us = at_us
        run_due_timers(state)


def play_due_edits(state: SimulationState) -> None:
    if state.agenda.edits:
        play_edits(state, separate_arrival)


def separate_arrival(state: SimulationState) -> None:
    """Let 1 µs pass, as an import does, because the queue does not keep the order of equal times. No timer is run."""
    due_us = next_timer_us(state, with_edits=False)
    if due_us is None or due_us > state.now_us + 1:
        state.clock.now_us += 1


def next_timer_us(state: SimulationState, *, with_edits: bool = True) -> int | None:
    """Return the next time at which a timer would change the state, or None if there is none up to `LATEST_US`."""
    moments = (
        _next_backoff_flush_us(state),
        _next_leftover_flush_us(state),
        state.departures.next_us(),
        state.active_deadlines.next_us() if state.departures.is_running else None,
        state.node_timers.next_us(),
        state.agenda.next_us(),
        state.work.next_us(),
        get_next_deadline_us(state),
        _next_edit_us(state) if with_edits and state.agenda.edits else None,
    )
    first = LATEST_US + 1
    for moment in moments:
        if moment is not None and moment < first:
            first = moment
    # A log of an earlier version can leave a pod's readiness overdue.
    return max(first, state.now_us) if first <= LATEST_US else None


def _next_edit_us(state: SimulationState) -> int | None:
    """An edit that is due already waits for a Pop or the end of a cycle, or else until the clock moves."""
    return None if state.open_cycle else max(state.agenda.edits[0][1].at_us, state.now_us + 1)


def get_leftover_flush_us(state: SimulationState, since_us: int) -> int | None:
    """Return when the periodic flush retries a pod that has been unschedulable since `since_us`.

    Return None if that flush is disabled.
    """
    late, period = since_us + state.settings.max_unschedulable_us + 1, state.settings.leftover_flush_us
    return first_tick_from(late, period, state.start_us) if period else None


def get_backoff_release_us(state: SimulationState, queued: QueuedPod) -> int | None:
    """Return the time of the next flush at which the pod's backoff is over, or None if the flush is disabled."""
    period, over = state.settings.backoff_flush_us, state.queue.backoff.end_us(queued.entry.backoff_expiry_us)
    return first_tick_from(max(over, state.now_us + 1), period, _backoff_origin(state)) if period else None


def run_due_timers(state: SimulationState) -> None:
    """Run all timers due now, in order: the two flushes, pods' ends, node timers, scenario, controllers, edits."""
    now, settings = state.now_us, state.settings
    if _is_tick(now, settings.backoff_flush_us, _backoff_origin(state)):
        state.control.flush_backoff_completed()
    if _is_tick(now, settings.leftover_flush_us, state.start_us):
        state.control.flush_unschedulable_leftover()
    end_due_pods(state)
    enforce_deadlines(state)
    run_node_timers(state)
    play_due(state)
    run_due(state)
    fail_overdue_rollouts(state)
    if state.open_cycle is None:
        play_due_edits(state)


def _is_tick(at_us: int, period_us: int, origin_us: int) -> bool:
    return period_us > 0 and (at_us - origin_us) % period_us == 0


def _backoff_origin(state: SimulationState) -> int:
    """Return the time that backoff flush ticks count from: 0 if backoffs are aligned, else the simulation's start."""
    return 0 if state.queue.backoff.aligned else state.start_us


def _next_backoff_flush_us(state: SimulationState) -> int | None:
    """Return the time of the next flush that releases a pod from a backoff queue, or None."""
    queue, period = state.queue, state.settings.backoff_flush_us
    head, other = queue.backing_off.peek(), queue.error_backing_off.peek()
    if head is None or (other is not None and other.entry.backoff_expiry_us < head.entry.backoff_expiry_us):
        head = other
    if head is None or not period:
        return None
    return get_backoff_release_us(state, head)


def _next_leftover_flush_us(state: SimulationState) -> int | None:
    """Return the time of the next flush that finds a pod unschedulable for longer than the limit, or None.

    The flush does not move gated pods, so they count only if it would still be recorded, as an in-flight event or a
    move request.
    """
    queue, period = state.queue, state.settings.leftover_flush_us
    if not period:
        return None
    moved_since = queue.move_request_cycle == queue.scheduling_cycle
    leaves_mark = len(queue.in_flight) > 0 or not (state.settings.queueing_hints or moved_since)
    places = (UNSCHEDULABLE, GATED) if leaves_mark else (UNSCHEDULABLE,)
    oldest = [at for place in places if (at := queue.unschedulable.oldest_us(place)) is not None]
    if not oldest:
        return None
    late = min(oldest) + state.settings.max_unschedulable_us + 1
    return first_tick_from(max(late, state.now_us + 1), period, state.start_us)
