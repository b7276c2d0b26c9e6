"""Follows the progress of Deployments' rollouts in a run, also where the engine lets no deadline pass."""

from msgspec.structs import replace

from scheduler.engine.events import ObjectPatched
from scheduler.engine.objects import ObjectKey, Workload
from scheduler.engine.objects.nested import get_mapping
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.deployment_conditions import find_deadline_us


class Stalls:
    """The Deployments whose rollouts were `under_way` in a run, and those that were `overdue` at their next report."""

    def __init__(self) -> None:
        self.under_way: set[ObjectKey] = set()
        self.overdue: set[ObjectKey] = set()
        self._due_us: dict[ObjectKey, int] = {}

    def observe(self, state: SimulationState, change: ObjectPatched, at_us: int) -> None:
        """Note a patch of a Deployment. `state` may be later than the patch."""
        key, status = (change.object_kind, change.namespace, change.name), get_mapping(change.patch, "status")
        if "conditions" not in status or not isinstance(deployment := state.cluster.get(*key), Workload):
            return
        if self._due_us.pop(key, at_us + 1) <= at_us:
            self.overdue.add(key)
        if (due_us := find_deadline_us(replace(deployment, status=status))) is not None:
            self._due_us[key] = due_us
            self.under_way.add(key)
