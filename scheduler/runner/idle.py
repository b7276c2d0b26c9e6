"""Detect that a run has nothing left to do, and describe its final state."""

from collections import Counter
from collections.abc import Iterable

from scheduler.engine.events import (
    CycleFinished,
    Event,
    ObjectAdded,
    ObjectDeleted,
    ObjectPatched,
    ObjectUpdated,
    ProfileChanged,
    ResetDone,
)
from scheduler.engine.formatting import age
from scheduler.engine.queue.entry import GATED, UNSCHEDULABLE
from scheduler.engine.simulation.simulation import Simulation

MAX_FAILED_ATTEMPTS = 3
CONTROLLER_WAIT_US = 60_000_000
"""How long a full-speed run keeps waiting for controllers after the last pod was bound, in virtual µs."""
CHANGES = (CycleFinished, ObjectAdded, ObjectDeleted, ObjectPatched, ObjectUpdated, ProfileChanged, ResetDone)


class Failures:
    """Counts each pod's failed scheduling attempts since the cluster last changed, to detect useless retries."""

    def __init__(self) -> None:
        self._count: Counter[str] = Counter()
        self._bound_us: int | None = None

    def observe(self, events: Iterable[Event]) -> None:
        for event in events:
            payload = event.happening
            if isinstance(payload, CycleFinished) and payload.decision["outcome"] != "bound":
                self._count[payload.pod] += 1
            elif isinstance(payload, CHANGES):
                self._count.clear()
                if isinstance(payload, CycleFinished):
                    self._bound_us = event.at_us

    def is_exhausted(self, pod: str) -> bool:
        return self._count[pod] >= MAX_FAILED_ATTEMPTS

    def get_last_bound_us(self, now_us: int) -> int:
        """Return the virtual time of the last binding. If none was seen, return `now_us` of the first call."""
        if self._bound_us is None:
            self._bound_us = now_us
        return self._bound_us


def is_idle(simulation: Simulation, failures: Failures, flat_out: bool) -> bool:
    """Return whether the simulation can make no more progress without outside input.

    At full speed (`flat_out`), it is idle when no pod is worth trying, now or after a backoff. The five-minute flush of
    unschedulable pods is not awaited, because the same attempts would fail again. At a set speed those flushes happen,
    as in a real scheduler, and a run ends only when every pending pod has failed three times since the last change.
    Such a run without pending pods sleeps instead of ending: that costs nothing, and a new pod is scheduled at once.

    Due reconciles are awaited, but at full speed only for a minute after the last binding, because an adaptive
    controller that has run out of capacity would retry forever. Node autoscalers are always awaited.
    """
    if simulation.open_cycle is not None or simulation.departures.next_us() is not None or len(simulation.agenda):
        return False
    due_us = simulation.work.next_us()
    if simulation.work.is_autoscaling:
        return False
    if due_us is not None and (
        not flat_out or due_us - failures.get_last_bound_us(simulation.now_us) <= CONTROLLER_WAIT_US
    ):
        return False
    waiting = [queued for queued in simulation.queue if queued.place != GATED]
    if flat_out:
        return all(failures.is_exhausted(queued.key) for queued in waiting if queued.place != UNSCHEDULABLE)
    return bool(waiting) and all(failures.is_exhausted(queued.key) for queued in waiting)


def format_idle_reason(simulation: Simulation) -> str:
    """Summarize the queues at the end of a run. A later reconcile may still change them."""
    counts = simulation.queue.counts()
    failing = len(simulation.queue) - counts[UNSCHEDULABLE] - counts[GATED]
    states = {"Unschedulable": counts[UNSCHEDULABLE], "SchedulingGated": counts[GATED], "failing repeatedly": failing}
    summary = ", ".join(f"{pods:,} {state}" for state, pods in states.items() if pods) or "no Pending pods"
    due_us = simulation.work.next_us()
    if due_us is not None:
        return f"Simulation idle: {summary}. Next reconcile in {age(due_us - simulation.now_us)}."
    return f"Simulation finished: {summary}."
