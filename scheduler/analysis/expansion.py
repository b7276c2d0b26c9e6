"""Simulate applying manifests from files: run admission, bind volumes, and create the pods of workloads."""

from collections.abc import Callable, Collection, Iterable
from functools import partial
from typing import Any

from msgspec import to_builtins

from scheduler.analysis.dry_run import DryRun
from scheduler.analysis.operators import plan_unapplied
from scheduler.analysis.workloads import WORKLOAD_KINDS, WorkloadSummary, summarize_workloads
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import (
    ActivatePods,
    AddObject,
    AdvanceClock,
    ChangeProfile,
    DeleteObject,
    InitializeObjects,
)
from scheduler.engine.controllers.initialization import needs_initializing
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.events import Event
from scheduler.engine.labels import label_selector
from scheduler.engine.objects import ObjectKey, Pod, Workload, key_of, kind_of
from scheduler.engine.objects.base import get_key
from scheduler.engine.queue.entry import UNSCHEDULABLE
from scheduler.engine.scenario import Agenda
from scheduler.engine.simulation.driver import Budget, Driver, RunOutcome, Wait
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import MANAGED, controller_of, is_orphan
from scheduler.engine.state.policies import Policies, find_forbidden
from scheduler.engine.state.work import KARPENTER_DISRUPTION

ROLLOUT_US = 1800 * SECOND_US
_OWNER_LEVELS = 4  # UnitedDeployment, Deployment, ReplicaSet, and one reconcile to spare


def list_unapplied(manifests: Iterable[dict[str, Any]]) -> list[ObjectKey]:
    """Return the keys of the manifests that still need the initialization that a real cluster does on creation."""
    return [
        key_of(kind_of(one.get("apiVersion") or "", one["kind"]), one) for one in manifests if needs_initializing(one)
    ]


def initialize_unapplied(
    simulation: Simulation, keys: list[ObjectKey], *, ephemeral_claims: bool = True
) -> dict[ObjectKey, str]:
    """Initialize these objects of the simulation, and delete and return those that the API server would refuse.

    Each unapplied custom resource also gets its stand-ins.
    """
    Policies(simulation, set(keys)).keep_reported_usage()
    forbidden = find_forbidden(simulation, keys)
    for key in forbidden:
        simulation.handle(DeleteObject(*key))
    if not ephemeral_claims:
        keys = [
            key for key in keys if not isinstance(pod := simulation.cluster.get(*key), Pod) or pod.spec.resource_claims
        ]
    simulation.handle(InitializeObjects(tuple(keys)))
    add_stand_ins(simulation)
    return forbidden


def add_stand_ins(simulation: Simulation) -> None:
    """Add the workloads that stand in for those that operators would create for the unapplied custom resources."""
    for _, stand_ins, _ in plan_unapplied(simulation):
        for manifest in stand_ins:
            simulation.handle(AddObject(manifest["kind"], manifest))


def is_expandable(simulation: Simulation, summary: WorkloadSummary) -> bool:
    """Return whether Podium should create a workload's pods, because the input has none.

    This is false if the status says that the controller created none, or if the workload is too large to simulate
    (`explain_missing_pods` gives the reason).
    """
    if (
        summary.pods
        or not summary.desired
        or not summary.has_template
        or summary.reported_failure
        or summary.is_too_large
    ):
        return False
    status = status_of(summary.members[summary.key]) if summary.key in summary.members else {}
    if any(status.values()) and not any(
        read_status_count(status, name) for name in ("replicas", "active", "currentNumberScheduled")
    ):
        return False
    for workload in summary.members.values():
        if isinstance(workload, Workload):
            selector = label_selector(workload.pod_selector)
            pods = simulation.list_namespace("Pod", workload.namespace or "default")
            if any(is_orphan(pod) and selector.matches(pod.labels) for pod in pods):
                return False
    return True


def find_expandable(simulation: Simulation) -> list[WorkloadSummary]:
    if not any(simulation.objects(kind) for kind in WORKLOAD_KINDS):
        return []
    return [one for one in summarize_workloads(simulation).values() if is_expandable(simulation, one)]


def expand_workloads(simulation: Simulation, workloads: list[WorkloadSummary]) -> None:
    """Start the controllers of these workloads only, and let them create their first pods. Nothing is scheduled."""
    if workloads:
        start_controllers(simulation, workloads)
        simulation.handle(AdvanceClock(simulation.now_us + _OWNER_LEVELS * simulation.settings.controller_us))


def start_controllers(simulation: Simulation, workloads: list[WorkloadSummary]) -> None:
    """Start the controllers of these workloads, and of any that is added later."""
    everything = {get_key(kind, one) for kind in MANAGED for one in simulation.objects(kind)}
    simulation.ignored_workloads = frozenset(everything.difference(*(one.members for one in workloads)))
    simulation.handle(ChangeProfile(simulation.configuration, to_builtins(simulation.settings) | {"controllers": True}))


class SettlingRun(DryRun):
    """A dry run that schedules and reconciles until nothing changes any more, in at most `max_steps`.

    It also ends once `stop` returns true, and waits for at most `ROLLOUT_US` of virtual time. `hopeless` holds the
    Pending pods that only a cluster event retries.
    """

    def __init__(
        self,
        simulation: Simulation,
        *,
        max_steps: int,
        stop: Callable[[DryRun], bool] | None = None,
        autoscalers: bool = False,
    ) -> None:
        super().__init__(simulation, autoscalers=autoscalers)
        self.max_steps, self._steps_taken, self._stop = max_steps, 0, stop
        self.hopeless: Collection[str] = ()
        self.unawaited: Collection[ObjectKey] = ()  # the controllers whose timers `settle` leaves running

    def settle(self) -> None:
        """Run until idle, then retry failed controllers and unschedulable pods, until a retry changes nothing."""
        patience_us, retried = self.after.now_us + ROLLOUT_US, None
        while not self.is_exhausted:
            self._drive(lambda state: state.next_timer_us if is_settling(state, patience_us, self.unawaited) else None)
            changes = len(self.created), len(self.deleted), len(self.bound)
            if self.outcome is not RunOutcome.IDLE or changes == retried or not self.max_steps:
                break
            retried = changes
            self._retry_controllers()
            self._retry_unschedulable()

    def wait_until(self, at_us: int) -> None:
        """Schedule and reconcile until this virtual time."""
        self._drive(lambda state: min(state.next_timer_us or at_us, at_us) if state.now_us < at_us else None)

    def _drive(self, wait: Wait) -> None:
        """Take steps until `wait` gives no further time, and set `outcome`."""
        deadline_us = self.before.now_us + ROLLOUT_US
        driver = Driver(self.after, wait=lambda state: wait(state) if state.now_us < deadline_us else None)
        stop = partial(self._stop, self) if self._stop else None
        for events in driver.iterate_steps(stop, Budget(steps=self.max_steps - self._steps_taken)):
            self._record(events)
            self._steps_taken += 1
        self.outcome = driver.outcome

    def _may_have_freed_quota(self) -> bool:
        return bool(self.deleted)

    def _retry_controllers(self) -> None:
        """Wait for one more attempt of each controller that failed, if a quota may have been freed since."""
        work = self.after.work
        moments = [at for key in work.failures if (at := work.reconciles.get_due_us(key)) is not None]
        if moments and self._may_have_freed_quota():
            self.wait_until(max(moments))

    def _retry_unschedulable(self) -> None:
        """Retry one unschedulable pod of each controller, in place of the queue's periodic flush."""
        waiting = {
            controller_of(queued.pod) or queued.key: queued.key
            for queued in self.after.queue.list_queue(UNSCHEDULABLE)
            if queued.key not in self.hopeless and not self._awaits_victims(queued.key)
        }
        self.apply([ActivatePods(tuple(waiting.values()))])

    def _awaits_victims(self, key: str) -> bool:
        """Return whether the pod's last attempt chose victims. Their deletion retries it, so nothing else needs to."""
        decision = self.get_last_decision(key)
        return decision is not None and bool(decision.victims)


def settle_workloads(
    simulation: Simulation, workloads: list[WorkloadSummary], steps: int, stop: Callable[[DryRun], bool] | None = None
) -> DryRun:
    """On a fork, create the pods of these workloads and schedule all pending pods, in at most `steps`.

    The run's `before` has the first pods, not yet scheduled. The cluster's scenario is not played.
    """
    created = fork(simulation)
    created.agenda = Agenda()
    expand_workloads(created, workloads)
    run = SettlingRun(created, max_steps=steps, stop=stop)
    run.settle()
    return run


def play_to_end(simulation: Simulation, max_steps: int) -> list[Event]:
    """Play the simulation's scenario, then let it settle, and return the events."""
    deadline_us = max((step.at_us for _, step in simulation.agenda.steps()), default=simulation.now_us) + ROLLOUT_US

    def wait(state: Simulation) -> int | None:
        is_busy = len(state.agenda) or is_settling(state, deadline_us)
        return state.next_timer_us if is_busy and state.now_us < deadline_us else None

    steps = Driver(simulation, wait=wait).iterate_steps(budget=Budget(steps=max_steps))
    return [event for events in steps for event in events]


def is_settling(state: Simulation, patience_us: int, unawaited: Collection[ObjectKey] = ()) -> bool:
    """Return whether a stopping pod, an eviction by `patience_us`, or a busy controller may still change something."""
    return is_controller_busy(state, patience_us, unawaited) or state.node_timers.is_awaited(patience_us)


def is_controller_busy(state: Simulation, patience_us: int, unawaited: Collection[ObjectKey] = ()) -> bool:
    """Return whether a backoff, a starting pod or a controller may still change something.

    Failing controllers and adaptive UnitedDeployments set timers forever. The former count only if they are due soon,
    and the latter until `patience_us` while pods are pending. Karpenter's removal of a node is awaited as long.
    """
    work, soon_us = state.work, state.now_us + SECOND_US
    if len(work.readying) or state.has_pods_in_backoff:
        return True
    for key in work.reconciles:
        due_us = work.reconciles.get_due_us(key) or 0
        if key in work.failures:
            is_awaited = due_us <= soon_us
        elif key == KARPENTER_DISRUPTION:
            is_awaited = due_us <= patience_us
        else:
            is_awaited = (
                key[0] != "UnitedDeployment" or due_us <= soon_us or (due_us <= patience_us and len(state.queue) > 0)
            )
        if is_awaited and key not in unawaited:
            return True
    return False
