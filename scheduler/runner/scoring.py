"""Chooses where a run's cycles are scored, and in how many map tasks."""

from scheduler import execution
from scheduler.engine.clock import SECOND_US
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.simulation.driver import Decide
from scheduler.engine.simulation.simulation import Simulation
from scheduler.execution.ranges import choose_range_size
from scheduler.execution.report import mark_in_process
from scheduler.models import Cluster
from scheduler.runner.pace import is_run_watchable

_MAP_TASKS_PER_SECOND = 100  # on a slow machine, these take most of a core
_LIVE_BACKLOG = 10  # from this many waiting pods on, nobody follows a cycle, and kubectl would wait for the workers
_LIVE_CYCLES_PER_SECOND = 3  # a live run has no pace, and is split like a run at the default one


class SliceScoring:
    """Scores those cycles of one slice on the workers that someone can watch, and the others in process."""

    def __init__(self, cluster: Cluster, simulation: Simulation) -> None:
        self._cluster, self._simulation = cluster, simulation
        self._first_cycle = simulation.open_cycle.number if simulation.open_cycle else simulation.last_cycle + 1
        self._reported: set[int] = set()
        self._is_watchable = is_run_watchable(
            cluster.current_speed, cluster.current_steps_per_second, simulation.settings.cycle_us
        )

    def get_decide(self) -> Decide | None:
        """Return the function that decides a cycle, or None if the run is too fast for the workers."""
        return self._decide if self._is_watchable or self._cluster.is_running_live else None

    def record_in_process(self) -> None:
        """Let the board know which cycles had no tasks."""
        numbers = set(range(self._first_cycle, self._simulation.last_cycle + 1))
        mark_in_process(self._cluster.pk, numbers - self._reported)

    def _decide(self, cycle: Cycle) -> Decision:
        queue = self._simulation.queue
        waiting = len(queue.active) + len(queue.backing_off) + 1  # with the pod of this cycle
        if not self._is_watchable and waiting >= _LIVE_BACKLOG:
            return cycle.run()
        self._reported.add(cycle.number)
        return execution.decide(cycle, cluster_id=self._cluster.pk, range_size=self._choose_range_size()).decision

    def _choose_range_size(self) -> int | None:
        """Return None to split a cycle as a step does."""
        rate = self._count_cycles_per_second()
        nodes = len(self._simulation.cluster.objects.get("Node", ()))
        if rate <= 1 or nodes * rate <= _MAP_TASKS_PER_SECOND:
            return None
        return choose_range_size(per_node=False)

    def _count_cycles_per_second(self) -> float:
        if not self._is_watchable:
            return _LIVE_CYCLES_PER_SECOND
        if pace := self._cluster.current_steps_per_second:
            return pace
        return self._cluster.current_speed * SECOND_US / self._simulation.settings.cycle_us
