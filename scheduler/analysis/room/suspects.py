"""Tests whether certain pods are what keeps others Pending."""

from functools import cached_property

from scheduler.analysis.room.preview import remove_pods
from scheduler.engine.cluster.snapshot import Snapshot
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.objects import Pod
from scheduler.engine.state.state import SimulationState


class Suspects:
    """Bound `pods` that may be in the way of others. They are removed once, however many pods are then tried.

    The state must not change meanwhile.
    """

    def __init__(self, state: SimulationState, pods: list[Pod]) -> None:
        self._state, self.pods = state, pods

    @cached_property
    def nodes(self) -> frozenset[str]:
        return frozenset(pod.node_name for pod in self.pods)

    @cached_property
    def _without(self) -> Snapshot:
        return remove_pods(self._state.cluster, self.pods).snapshot()

    def filter_without(self, pod: Pod) -> Cycle:
        """Run the filters for `pod` on all nodes, as if the suspects were gone."""
        return self._state.new_cycle(pod, snapshot=self._without, all_nodes=True).run_filters()

    def find_blockers(self, pod: Pod) -> list[Pod]:
        """Return the suspects that prevent `pod` from being scheduled, or [] if removing them all does not help."""
        if not self.pods:
            return []
        cycle = self.filter_without(pod)
        nodes = set() if cycle.error else set(cycle.trace.feasible)
        return ([one for one in self.pods if one.node_name in nodes] or self.pods) if nodes else []
