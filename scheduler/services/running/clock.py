"""Advances a cluster's virtual clock manually, to a given time or by one event."""

from collections.abc import Sequence

from scheduler.engine.commands import AdvanceClock, AdvanceToNextTimer, PopPod, Schedule
from scheduler.engine.events import Event
from scheduler.engine.simulation.simulation import Simulation
from scheduler.services.writing.commit import Committed, write


def clock_advance(cluster_id: int, to_us: int | None = None, actor: str = "") -> Committed:
    """Advance the clock to `to_us` (virtual µs) or, if None, to the next timer, and fire the timers that become due."""
    command = AdvanceToNextTimer() if to_us is None else AdvanceClock(to_us)
    return write(cluster_id, lambda simulation: simulation.handle(command), actor=actor, is_step=True)


def event_step(cluster_id: int, actor: str = "") -> Committed:
    """Advance the simulation by one step: finish the open cycle, or else pop the next pod, or else fire the next timer.

    Nothing is written if none of these is possible.
    """

    def decide(simulation: Simulation) -> Sequence[Event]:
        if simulation.open_cycle is not None:
            return simulation.handle(Schedule())
        return simulation.handle(PopPod()) or simulation.handle(AdvanceToNextTimer())

    return write(cluster_id, decide, actor=actor, is_step=True)
