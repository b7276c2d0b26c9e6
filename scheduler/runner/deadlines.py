"""Lets a rollout pass its deadline in real time after a client's run has ended, so that the board rests meanwhile."""

import time
from typing import NamedTuple

from scheduler.engine.clock import SECOND_US
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.deadlines import get_next_deadline_us
from scheduler.models import Cluster
from scheduler.services.running.runs import resume_run


class AwaitedDeadline(NamedTuple):
    """The clock has stopped at `ended_us`. It is to jump to `due_us` when `time.monotonic` reaches `due_at`."""

    ended_us: int
    due_us: int
    due_at: float

    @property
    def is_due(self) -> bool:
        return time.monotonic() >= self.due_at


def find_awaited_deadline(state: Simulation) -> AwaitedDeadline | None:
    if (due_us := get_next_deadline_us(state)) is None:
        return None
    return AwaitedDeadline(state.now_us, due_us, time.monotonic() + (due_us - state.now_us) / SECOND_US)


def resume_for_deadline(cluster_id: int, deadline: AwaitedDeadline) -> bool:
    """Run the cluster again, unless someone has edited, stepped, paused or deleted it. Return whether it runs."""
    seq = Cluster.objects.filter(pk=cluster_id, now_us=deadline.ended_us).values_list("seq", flat=True).first()
    return seq is not None and resume_run(cluster_id, seq)
