"""Replica counts and owner lookups that `analysis.workloads` has replaced."""

from collections.abc import Iterable

from scheduler.analysis.health import Health
from scheduler.analysis.workloads import (
    Obstacle,
    WorkloadSummary,
    count_all_replicas,
    find_controller,
    find_pod_controller,
)
from scheduler.compat.caveats import doubt_obstacle
from scheduler.engine.admission.rejections import decode_rejection
from scheduler.engine.objects import Node, ObjectKey, Pod
from scheduler.engine.objects.base import OwnerReference, get_controller
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.state import SimulationState


class Replicas(WorkloadSummary):
    def __init__(
        self,
        pods: Iterable[Pod] = (),
        desired: int = 0,
        scheduled: int = 0,
        ready: int = 0,
        is_node_bound: bool = False,
        lacking: frozenset[str] = frozenset(),
    ) -> None:
        super().__init__(("", "", ""), {}, list(pods), desired, ready, scheduled, is_node_bound, lacking)


class WorkloadFinder:
    def __init__(self, *states: SimulationState) -> None:
        self._state, self._earlier = states[0], states[1] if len(states) > 1 else None

    def find_for_pod(self, pod: Pod) -> ObjectKey:
        return find_pod_controller(self._state, pod, self._earlier)

    def find_top(self, key: ObjectKey) -> ObjectKey:
        return find_controller(self._state, key, self._earlier)


def is_node_ready(node: Node) -> bool:
    return not is_down(node)


def get_pod_controller(pod: Pod) -> OwnerReference | None:
    return get_controller(pod)


def doubt_creation_failure(state: Simulation, cause: str) -> str:
    return doubt_obstacle(state, Obstacle.from_error(decode_rejection(cause)))


def is_short(state: SimulationState, summary: WorkloadSummary) -> bool:
    return summary.health is not Health.WHOLE


def is_healthy(workload: WorkloadSummary) -> bool:
    return workload.health is Health.WHOLE


def count_workloads(state: Simulation) -> dict[ObjectKey, WorkloadSummary]:
    return count_all_replicas(state)
