"""Trying something out on a copy of a cluster: whether that can be done now, and going on until nothing moves."""

from dataclasses import dataclass
from typing import Any

from dashboard.build.refusers import refused_in
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceToNextTimer, Command, Schedule
from scheduler.engine.events import CycleFinished
from scheduler.engine.objects import Pod
from scheduler.engine.simulation.simulation import Simulation

QUIET_US, LONGEST_US = 5 * SECOND_US, 120 * SECOND_US


@dataclass(frozen=True)
class Rest:
    """`is_over`: whether nothing was left to do in time. `decisions`: of each pod's last cycle on the way, by key."""

    is_over: bool
    decisions: dict[str, dict[str, Any]]

    def why_waits(self, pod: Pod) -> str:
        """As its card would say it; "" if it has a node."""
        if pod.node_name:
            return ""
        if (decision := self.decisions.get(pod.key)) is None:
            return "has not been tried yet"
        return refused_in(decision).words(pod) or decision.get("message", "")


def cannot_rehearse(simulation: Simulation, most_objects: int) -> str:
    """Why nothing is tried out, "" if it can be."""
    if simulation.open_cycle is not None:
        return "A cycle is open: where pods would go is told when it has ended."
    if len(simulation.pods) + len(simulation.cluster.infos) > most_objects:
        return f"Where pods would go is told of clusters with up to {most_objects:,} nodes and pods."
    return ""


def come_to_rest(copy: Simulation, most_commands: int) -> Rest:
    """Schedule what can be scheduled and let controllers work."""
    start_us = copy.now_us
    decisions: dict[str, dict[str, Any]] = {}
    for _ in range(most_commands):
        due_us = copy.work.next_us()
        command: Command
        if copy.queue.head() is not None:
            command = Schedule()
        elif due_us is None or due_us > copy.now_us + QUIET_US:
            return Rest(True, decisions)
        elif copy.now_us - start_us > LONGEST_US:
            break
        else:
            command = AdvanceToNextTimer()
        happenings = [event.happening for event in copy.handle(command)]
        if not happenings:
            return Rest(True, decisions)
        decisions |= {one.pod: one.decision for one in happenings if isinstance(one, CycleFinished)}
    return Rest(False, decisions)
