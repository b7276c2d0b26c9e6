"""A dry run that plays a change to its end, and records the steps so that a branch can repeat them."""

import zlib
from collections.abc import Callable, Iterable, Sequence
from functools import cached_property, partial
from math import inf
from operator import attrgetter
from typing import Any, Literal

import msgspec

from scheduler.analysis.autoscaling.review import Launch
from scheduler.analysis.caveats.coverage import find_unchecked_uses
from scheduler.analysis.caveats.records import Caveat, Mention, Parts, format_title
from scheduler.analysis.lives.readiness import Readiness
from scheduler.analysis.playing.dry_run import SettlingRun
from scheduler.analysis.playing.settling import Failures, follows_change
from scheduler.analysis.playing.stepping import ControllerStarter, LoadFacts
from scheduler.analysis.workloads.summaries import WorkloadSummary, find_pod_controller, find_top_owner, list_troubled
from scheduler.engine.admission.admission import assign_identity
from scheduler.engine.clock import LATEST_US, to_rfc3339
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.commands import (
    ActivatePods,
    AdvanceClock,
    ChangeProfile,
    DeleteObject,
    InitializeObjects,
    UpdateObject,
    build_drain_command,
)
from scheduler.engine.controllers.creation import MAX_PODS
from scheduler.engine.controllers.image_pulls import awaits_image
from scheduler.engine.controllers.initialization import build_add_commands
from scheduler.engine.controllers.kubelet import awaits_volume, hold_new_pod, list_volume_conflicts, mark_ready
from scheduler.engine.controllers.kubelet_admission import is_new_to_kubelet, make_room
from scheduler.engine.controllers.node_lifecycle import hold_for_node
from scheduler.engine.events import (
    CycleFinished,
    DrainContinued,
    Event,
    EventRecorded,
    ObjectAdded,
    ObjectDeleted,
    ObjectPatched,
    ObjectUpdated,
    ProfileChanged,
    read_termination,
)
from scheduler.engine.formatting import count
from scheduler.engine.objects import Node, ObjectKey, Pod, key_of, merge_patch
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.karpenter import TERMINATION_FINALIZER
from scheduler.engine.objects.kinds import Kind
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.patch import reset_pod
from scheduler.engine.objects.pods import get_readiness, is_node_bound, is_stopping
from scheduler.engine.queue.entry import QueuedPod
from scheduler.engine.queue.heap import Heap
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.driver import Budget, Decide, Driver, RunOutcome, Wait
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state import objects
from scheduler.engine.state.attachments import describe_conflict
from scheduler.engine.state.deletion import finish_deletion
from scheduler.engine.state.draining import list_drained_pods
from scheduler.engine.state.drains import POLL_US
from scheduler.engine.state.finalizers import list_foreign_finalizers
from scheduler.engine.state.node_termination import has_termination_finalizer
from scheduler.engine.state.nodes import list_orphaned_pods
from scheduler.engine.state.operator_pods import SWITCHOVER
from scheduler.engine.state.owners import controller_of, is_orphan
from scheduler.engine.state.parts import Departures
from scheduler.engine.state.pod_security import keep_security_defaults
from scheduler.engine.state.policies import explain_copy_refusal
from scheduler.engine.state.stopping import is_cut_off
from scheduler.engine.state.termination import mark_copy
from scheduler.engine.values.draw import draw
from scheduler.engine.values.requests import CPU, MEMORY
from scheduler.engine.volumes.claims import iter_claim_names
from scheduler.what_if.runs.assumptions import WHAT_IF, Assumptions
from scheduler.what_if.runs.stalls import Stalls
from scheduler.what_if.verdicts.known_failures import KnownFailures

Progress = Callable[[str, int, int], None]
"""Called with the stage, the work done and the total (0 if unknown). It may raise to cancel."""
Action = Literal[
    "add", "update", "patch", "delete", "drain", "recreate", "initialize", "configure", "settle", "pause", "amend"
]

SMALLEST_FIRST, LARGEST_FIRST = 1, 2
"""The seeds that order pods by size. Higher ones shuffle them, and seed 0 is the plain simulation."""
NOT_READY = {"conditions": [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": "False"}]}
_OWNER_LEVELS = 3  # UnitedDeployment, Deployment, ReplicaSet
_RECORDED = frozenset({CycleFinished, ObjectAdded, ObjectDeleted, ObjectPatched, EventRecorded, DrainContinued})
_OBSERVED = frozenset({CycleFinished, ObjectAdded, ObjectUpdated, ObjectDeleted, ObjectPatched, ProfileChanged})
_NO_KEY = ("", "", "")


class TimedChange(msgspec.Struct, frozen=True, array_like=True):
    """One change at a virtual time. A branch stops at the first `pause`, and gets the rest as a scenario.

    A `settle` whose body has `names` waits only until the drains of those nodes have ended.
    `amend` comes first and is no change of the run: its body is an `Amendment` of the baseline.
    """

    at_us: int
    action: Action
    key: ObjectKey = _NO_KEY
    body: dict[str, Any] = {}


class _NoDepartures(Departures):
    """A pod completion schedule that stays empty, so that a run never relies on pods finishing."""

    is_running = False

    def add(self, key: str, at_us: int) -> None:
        pass


def describe_step_limit(max_steps: int) -> Parts:
    return f"{count(max_steps, 'step')} (", Mention("max_steps"), ")"


def build_step_caveat(outcome: str, max_steps: int) -> Caveat:
    """Return the unknown for what ran out of steps. `outcome` is a clause such as "The run did not end"."""
    return Caveat.unknown("step-limit", f"{outcome} within ", *describe_step_limit(max_steps), ".")


class Run(SettlingRun):
    """A dry run that applies changes, runs until the cluster settles under its `assumptions`, and records its steps.

    With `load_facts`, it starts the controllers when Run would.
    `disrupted`: pods that were evicted, preempted or lost, as they were. `victims`: the preemptor of each. `bound_us`:
    when each pod got its node. `bound_seq` and `deleted_seq`: the event at which each name was first bound, or deleted.
    `preempted_us`: when each victim was chosen. `has_joined_drains`: whether drains went together to save time.
    `removed_us`: when each node was deleted. `switchovers`: what operators did about their primaries.
    `drain_waits`: from a node's last eviction until its drain has ended.
    `shared_claims`: by pod and claim, a pod on another node that may have kept its volume
    attached when the first was bound; where that is certain, the pod stays unready instead.
    `readiness` is filled only after `follow_readiness`, and `events` only with `keep_events`.
    Without `awaits_replicas`, a ReplicaSet's pod counts as ready once it is bound, and its controllers are not
    notified. `stop`: why the run was not started, if `check_demand` stopped it.
    """

    _report_every = 200  # steps

    def __init__(
        self,
        simulation: Simulation,
        *,
        max_steps: int,
        seed: int = 0,
        progress: Progress | None = None,
        stage: str = "",
        keep_events: bool = False,
        assumptions: Assumptions = WHAT_IF,
        load_facts: LoadFacts | None = None,
    ) -> None:
        super().__init__(simulation, max_steps=max_steps, autoscalers=True)
        self.seed, self.stage, self._progress = seed, stage, progress
        self.source, self.start_us = simulation, simulation.now_us
        self.stop: Caveat | None = None
        self._is_too_large = False
        self.steps: list[TimedChange] = []
        self.events: list[Event] = []
        self.disrupted: dict[str, Pod] = {}
        self.victims: dict[str, str] = {}
        self.preempted_us: dict[str, int] = {}
        self.bound_us: dict[str, int] = {}
        self.bound_seq: dict[str, int] = {}
        self.deleted_seq: dict[str, int] = {}
        self.removed_us: dict[str, int] = {}
        self.shared_claims: dict[tuple[str, str], str] = {}
        self.readiness = Readiness(simulation, simulation.pod, partial(_find_pod_owner, self.after, simulation))
        self.follows_readiness = False
        self.stalls = Stalls()
        self.has_joined_drains = False
        self.decide: Decide | None = None
        self.awaits_replicas = True
        self.known_failures: KnownFailures | None = None  # new pods with those templates never become ready
        self.failing_pods: dict[str, str] = {}  # the cause of each such pod
        self._unstarted: list[str] = []
        self._keeps_events = keep_events
        self._has_arrived: Callable[[], bool] | None = None  # ends the current `settle` early
        self._latest: dict[str, Pod] = {}
        self._evicted: dict[str, Pod] = {}  # as they were then: their labels may have changed during the run
        self._gone: list[Pod] = []
        self._pinned: list[str] = []
        self.switchovers: list[str] = []
        self.drain_waits: list[tuple[int, int]] = []
        self._evicted_us: int | None = None
        self._terminating: list[ObjectKey] = []
        self.assumptions = assumptions
        self._failures, self._starter = Failures(), load_facts and ControllerStarter(load_facts)
        self._assume()
        self.after.seed += seed
        if seed:
            self._vary_queue_order()
            self.after.order_evictions = lambda seq, pods: _order_items(seed, seq, pods, lambda pod: [pod])

    def _assume(self) -> None:
        state, assumptions = self.after, self.assumptions
        state.ignores_deadlines = assumptions.keeps_pods_running
        state.is_shared |= not assumptions.reads_sensitive_values
        if assumptions.keeps_pods_running:
            state.departures = _NoDepartures()
        if assumptions.stands_in:
            keep_security_defaults(state)

    def follow_readiness(self) -> None:
        """Record in `readiness` when pods start and stop being ready. Call this before the first change of a pod."""
        self.follows_readiness = True

    @cached_property
    def unchecked_uses(self) -> dict[str, Kind]:
        """For each namespace whose pods depend on a kind that the input lacks, one such kind."""
        return find_unchecked_uses(self.before)

    # --- changes ------------------------------------------------------------------------------------------------------

    def change(self, action: Action, key: ObjectKey = _NO_KEY, body: dict[str, Any] | None = None) -> None:
        """Record and carry out a step. Raises Refused or Invalid."""
        state, kind, body = self.after, key[0], body or {}
        self.steps.append(TimedChange(state.now_us, action, key, body))
        match action:
            case "add":
                self.apply(build_add_commands(kind, body))
                if isinstance(pod := state.cluster.get(*key), Pod) and pod.node_name and is_new_to_kubelet(pod):
                    make_room(state, pod)
                    self.flush()
            case "update":
                self.apply([UpdateObject(kind, body)])
            case "patch" if kind == "Node":
                self.apply([UpdateObject(kind, merge_patch(state.get_manifest(key), body))])
            case "patch":
                old = state.cluster.get(*key)
                assert old is not None
                objects.patch(state, kind, old, body)
            case "delete":
                self.apply([DeleteObject(*key, **body)])
            case "drain":
                self.apply([build_drain_command(body["names"])])
            case "recreate":
                old_manifest = state.get_manifest(key)
                manifest = reset_pod(old_manifest)
                manifest["metadata"] = old_manifest["metadata"]
                self.apply([DeleteObject(*key, cause="rescheduled"), *build_add_commands(kind, manifest)])
            case "initialize":
                self.apply([InitializeObjects(tuple(map(tuple, body["keys"])))])
            case "configure":
                self.apply([ChangeProfile(body["configuration"], body["settings"])])

    def add(self, kind: str, manifest: dict[str, Any]) -> None:
        self.change("add", key_of(kind, manifest), assign_identity(kind, manifest, to_rfc3339(self.after.now_us)))

    def configure(self, settings: Settings) -> None:
        body = {"configuration": self.after.configuration, "settings": msgspec.to_builtins(settings)}
        self.change("configure", body=body)

    def replace_pod(self, pod: Pod, name: str) -> None:
        """Recreate a pod under the given name, as its controller would if Podium simulated that controller."""
        if explain_copy_refusal(self.after, pod):
            return
        manifest = reset_pod({"apiVersion": "v1", "kind": "Pod", **msgspec.to_builtins(pod)})
        manifest["metadata"] |= {"name": name, "uid": f"{pod.uid}-{self.after.seq}"}
        self.add("Pod", mark_copy(pod, manifest))
        if any(is_ephemeral for _, is_ephemeral in iter_claim_names(pod)):
            self.apply([InitializeObjects((key_of("Pod", manifest),))])

    def flush(self) -> None:
        """Record the events of direct patches now, by running an empty command that makes the simulation emit them."""
        self.apply([ActivatePods(())])

    # --- running ------------------------------------------------------------------------------------------------------

    def check_demand(self, workloads: Iterable[WorkloadSummary]) -> None:
        """Stop the run if these workloads lack more pods than it could schedule, before any is created."""
        demand = {
            summary.key: summary.missing
            for summary in list_troubled(workloads)
            if summary.has_template and summary.key not in self.after.ignored_workloads
        }
        total = sum(demand.values())
        if total <= min(self.max_steps, MAX_PODS):
            return
        largest = max(demand, key=demand.__getitem__)
        code, limit = "step-limit", [*describe_step_limit(self.max_steps), " cannot schedule them"]
        if total > MAX_PODS:
            self._is_too_large = True
            code, limit = "pod-limit", [f"Podium simulates at most {MAX_PODS:,}"]
        others = f" ({total:,} with the other workloads)" if total > demand[largest] else ""
        text = f"{format_title(largest)} needs {count(demand[largest], 'more pod')}{others}, and "
        self.stop, self.outcome = Caveat.unknown(code, text, *limit, ".", subject=largest), RunOutcome.EXHAUSTED

    def explain_cut(self, outcome: str) -> Caveat:
        """Return why the run was cut short, and what remains. `outcome` is a clause such as "The run did not end"."""
        if self.stop:
            return self.stop
        rest = f". {self.describe_rest()}".rstrip()
        if self.is_out_of_time:
            return Caveat.unknown("time-limit", f"{outcome}{rest}")
        return Caveat.unknown("step-limit", f"{outcome} within ", *describe_step_limit(self.max_steps), rest)

    @property
    def stop_reason(self) -> str:
        return self.stop.text if self.stop else ""

    @property
    def has_spent_budget(self) -> bool:
        """Whether the run stopped at its step budget, so that a larger budget would let it continue."""
        return self.is_exhausted and not self._is_too_large and not self.is_out_of_time

    def wait_until(self, at_us: int) -> None:
        """Schedule and reconcile until this virtual time."""
        self._let_controllers_start(at_us)
        super().wait_until(at_us)

    def settle(self) -> None:
        """Run until nothing changes any more, or until the budget is spent."""
        self.steps.append(TimedChange(self.after.now_us, "settle"))
        self._settle()

    def settle_present_nodes(self) -> None:
        """Settle, but do not wait until the pods of deleted nodes are collected."""
        orphans = {("Pod", *key.split("/")) for key in list_orphaned_pods(self.after)}
        self.is_watched = lambda timer: follows_change(timer) and timer.key not in orphans
        self.settle()
        self.is_watched = follows_change

    def await_drains(self, names: Sequence[str], max_requeues: float = inf) -> None:
        """Run until the drains of these nodes have ended, or nothing changes.

        Each node's pods requeue all Pending pods. If the rest would cause over `max_requeues`, they go together.
        """
        state, drains = self.after, self.after.node_timers.drains

        def is_slow() -> bool:
            return sum(len(turn.rest) for turn in drains.turns.values()) * len(state.queue) > max_requeues

        self.steps.append(TimedChange(state.now_us, "settle", body={"names": list(names)}))
        if not is_slow():
            self._settle_until(lambda: not drains.turns or (len(drains.ends) > 0 and is_slow()))
        if is_slow():
            waiting = [name for name in drains.list_waiting() if state.cluster.get("Node", "", name)]
            self.has_joined_drains = True
            for name in list(drains.turns):
                drains.end_turn(name)
            self.apply(build_drain_command([name]) for name in waiting)
        if not drains.turns:
            self._settle_until(lambda: not any(name in drains.blocked for name in names))
            self._settle_until(lambda: not any(_has_stopping_pod(state, name) for name in reversed(names)))
        self._end_drain_wait(state.now_us + POLL_US)

    def _end_drain_wait(self, at_us: int) -> None:
        if self._evicted_us is not None:
            self.drain_waits.append((self._evicted_us, at_us))
        self._evicted_us = None

    def _settle_until(self, has_arrived: Callable[[], bool]) -> None:
        if not has_arrived():
            self._has_arrived = has_arrived
            self._settle()
            self._has_arrived = None

    def _settle(self) -> None:
        if self.assumptions.retries_at_end:
            self._let_controllers_start()
            super().settle()
            self.flush()
        elif not self.is_exhausted:
            self._run_to_end()

    def _retry_unschedulable(self) -> None:
        if not (self._has_arrived and self._has_arrived()):
            super()._retry_unschedulable()

    def _run_to_end(self) -> None:
        state = self.after
        self._record(self._follow_step(()))
        if not len(state.agenda):
            self._let_controllers_start()
        ending = self._failures.get_ending(state)
        self._drive(ending.find_next_us)
        if self.outcome is RunOutcome.IDLE and ending.is_out_of_time:
            self.outcome, self.is_out_of_time = RunOutcome.EXHAUSTED, True

    def _drive(self, wait: Wait) -> None:
        if self.is_exhausted:
            return
        self._react()
        if self.assumptions.retries_at_end:
            self._stop_periodic_retries()
        if has_arrived := self._has_arrived:
            wait = partial(_wait_unless, has_arrived, wait)
        driver = Driver(self.after, wait=wait, decide=self.decide)
        budget = Budget(steps=self.max_steps - self._steps_taken)
        for events in driver.iterate_steps(lambda: len(self.created) > self.max_steps, budget):
            self._record(self._follow_step(events))
            self._react()
            if self._progress and self._steps_taken % self._report_every == 0:
                self._progress(self.stage, len(self.bound), 0)
            self._steps_taken += 1
        self.outcome = RunOutcome.IDLE if driver.outcome is RunOutcome.IDLE else RunOutcome.EXHAUSTED

    def _follow_step(self, events: Sequence[Event]) -> Sequence[Event]:
        """Return a step's events, and those of starting the controllers if that is due."""
        if not self.assumptions.retries_at_end:
            self._failures.observe(events)
        return [*events, *self._starter.follow_step(self.after, events)] if self._starter else events

    def _vary_queue_order(self) -> None:
        """Reorder pods of equal priority in activeQ by this run's seed, because their real order is not fixed."""

        def rank(queued: QueuedPod) -> tuple[int, float]:
            if seed in (SMALLEST_FIRST, LARGEST_FIRST):
                place = _measure(queued.pod) * (1 if seed == SMALLEST_FIRST else -1)
            else:
                place = draw(seed, zlib.crc32(queued.key.encode()), 0, 2**32)
            return ranks.setdefault(queued.key, (-queued.pod.priority, place))

        def is_before(first: QueuedPod, second: QueuedPod) -> bool:
            return (ranks.get(first.key) or rank(first)) < (ranks.get(second.key) or rank(second))

        ranks: dict[str, tuple[int, float]] = {}
        seed = self.seed  # a queue that referred to the run would keep it in memory
        queue, waiting = self.after.queue, self.after.queue.active.in_order()
        queue.active = Heap(is_before, attrgetter("key"))
        queue.active.heapify(waiting)

    def _let_controllers_start(self, until_us: int = LATEST_US) -> None:
        """With a non-zero seed, let controllers create replacements first, so that they compete with existing Pending
        pods.
        """
        state = self.after
        self._react()
        if self.seed and state.open_cycle is None and not self.is_exhausted and state.now_us < until_us:
            self.apply([AdvanceClock(min(state.now_us + _OWNER_LEVELS * state.settings.controller_us, until_us))])

    def order(self, items: Iterable[Any], get_pods: Callable[[Any], Iterable[Pod]]) -> list[Any]:
        """Return the items ordered by this run's seed: unchanged, by the size of their largest pod, or shuffled."""
        return _order_items(self.seed, self.after.seq, items, get_pods)

    # --- what other components would do -------------------------------------------------------------------------------

    def _react(self) -> None:
        """Go on where the engine cannot know: start pods on absent nodes too, and copy those of unknown controllers."""
        if not self.assumptions.stands_in:
            return
        state = self.after
        while self._pinned:
            pod = state.pod(self._pinned.pop())
            if pod is None or pod.is_finished or is_cut_off(state, pod) or awaits_image(pod):
                continue
            if isinstance(node := state.cluster.get("Node", "", pod.node_name), Node) and is_down(node):
                hold_for_node(state, pod)
                continue
            if not get_readiness(pod) and not awaits_volume(pod) and not hold_new_pod(state, pod):
                mark_ready(state, pod)
        while self._unstarted:
            if pod := state.pod(self._unstarted.pop()):
                state.work.readying.remove(pod.key)
                objects.patch(state, "Pod", pod, {"status": NOT_READY})
        while self._terminating:
            if (held := state.cluster.get(*(key := self._terminating.pop()))) and list_foreign_finalizers(held):
                kept = [TERMINATION_FINALIZER] if has_termination_finalizer(held) else None
                objects.patch(state, key[0], held, {"metadata": {"finalizers": kept}})
                finish_deletion(state, key, held)
                self.flush()
        while self._gone:
            pod = self._gone.pop(0)
            if needs_copy(state, pod) and not pod.is_terminating and pod.key not in state.pods:
                self.replace_pod(pod, pod.name)

    def explain_attaching(self, pod: Pod) -> str:
        """Return why the pod still waits for its volume, or ""."""
        conflict = self.find_attachment(pod)
        return describe_conflict(*conflict) if conflict else ""

    def find_attachment(self, pod: Pod) -> tuple[str, str] | None:
        """Return the claim for which the pod still waits, and the key of the pod whose node has it."""
        current = self.after.pod(pod.key)
        conflicts = list_volume_conflicts(self.after, current) if current and awaits_volume(current) else []
        return (conflicts[0].claim, conflicts[0].other.key) if conflicts else None

    def _record(self, events: Iterable[Event]) -> None:
        events = list(events)
        if self._keeps_events:
            self.events += events
        for event in events if self.follows_readiness else ():
            if type(event.payload) in _OBSERVED:
                self.readiness.observe(event)
        if not (events := [event for event in events if type(event.payload) in _RECORDED]):
            return
        for event in events:
            match payload := event.payload:
                case CycleFinished() if payload.decision["outcome"] == "bound":
                    self._note_bound(payload.pod, event)
                case ObjectAdded(object_kind="Pod") if payload.manifest["spec"].get("nodeName"):
                    key = "/".join(key_of("Pod", payload.manifest)[1:])
                    self._pinned.append(key)
                    self._note_bound(key, event)
                case ObjectPatched() if termination := read_termination(payload.patch):
                    self._note_terminating(payload, event, *termination)
                case ObjectPatched(object_kind="Deployment"):
                    self.stalls.observe(self.after, payload, event.at_us)
                case DrainContinued():
                    self._end_drain_wait(event.at_us)
                case EventRecorded() if payload.reason == SWITCHOVER:
                    self.switchovers.append(payload.message)
                case ObjectDeleted(object_kind="Node"):
                    self.removed_us[payload.name] = event.at_us
                case ObjectDeleted(object_kind="Pod"):
                    key = f"{payload.namespace}/{payload.name}"
                    self.deleted_seq.setdefault(key, event.seq)
                    if payload.cause == "evicted" and not payload.has_stopped:
                        self._evicted_us = event.at_us
                    evicted = self._evicted.pop(key, None)
                    if pod := evicted or self._latest.get(key) or self.before.pod(key):
                        if payload.cause == "preempted" or (evicted and not is_node_bound(pod)):
                            self._gone.append(pod)
                        if payload.cause in ("evicted", "preempted") and not pod.is_terminating:
                            self.disrupted.setdefault(key, pod)
                        if payload.cause == "preempted" and not payload.has_stopped:
                            self.victims[key], self.preempted_us[key] = payload.by, event.at_us
        super()._record(events)

    def _note_terminating(self, change: ObjectPatched, event: Event, cause: str, by: str) -> None:
        self._terminating.append((change.object_kind, change.namespace, change.name))
        if change.object_kind != "Pod":
            return
        key = f"{change.namespace}/{change.name}"
        self.deleted_seq.setdefault(key, event.seq)
        if cause == "preempted":
            self.victims[key], self.preempted_us[key] = by, event.at_us
        elif cause == "evicted":
            self._evicted_us = event.at_us

    def _note_bound(self, key: str, event: Event) -> None:
        if (pod := self.after.pod(key)) is None:
            return
        self._latest[key], self.bound_us[key] = pod, event.at_us
        self.bound_seq.setdefault(key, event.seq)
        if self.known_failures and (cause := self.known_failures.explain_new_pod(self.before, self.after, pod)):
            self.failing_pods[key] = cause
            self._unstarted.append(key)
        if not self.awaits_replicas and (owner := controller_of(pod)) and owner[0] == "ReplicaSet":
            self.after.work.readying.remove(key)
        if pod.spec.volumes and not awaits_volume(pod):
            for shared in list_volume_conflicts(self.after, pod):
                self.shared_claims[key, shared.claim] = shared.other.key

    def list_placed(self) -> list[Pod]:
        """Return each pod that got a node during the run, as it was then, even if it has been deleted since."""
        return list(self._latest.values())

    def select_launches(self, launches: list[Launch]) -> list[Launch]:
        """Return the run's own new nodes, and those of the baseline that it put a pod on."""
        used, before = set(self.bound.values()), self.before.cluster
        return [launch for launch in launches if launch.node in used or not before.get("Node", "", launch.node)]

    def list_removed_nodes(self) -> list[str]:
        """Return the nodes that an autoscaler removed, as opposed to a step of the run."""
        deleted = {step.key for step in self.steps if step.action == "delete"}
        keys = (("Node", "", node.name) for node in self.before.objects("Node"))
        return [key[2] for key in keys if key not in deleted and self.after.cluster.get(*key) is None]

    def evict(self, pod: Pod) -> None:
        self._evicted[pod.key] = pod
        self.change("delete", get_key("Pod", pod), {"cause": "evicted", "by": pod.node_name})


def _order_items(seed: int, seq: int, items: Iterable[Any], get_pods: Callable[[Any], Iterable[Pod]]) -> list[Any]:
    found = list(items)
    if seed in (SMALLEST_FIRST, LARGEST_FIRST):
        found.sort(key=lambda one: max(map(_measure, get_pods(one)), default=0), reverse=seed == LARGEST_FIRST)
    elif seed:
        ranks = [draw(seed, seq, number, 2**32) for number in range(len(found))]
        found = [found[number] for number in sorted(range(len(found)), key=ranks.__getitem__)]
    return found


def _wait_unless(has_arrived: Callable[[], bool], wait: Wait, state: Simulation) -> int | None:
    return None if has_arrived() else wait(state)


def _has_stopping_pod(state: Simulation, node: str) -> bool:
    return any(map(is_stopping, list_drained_pods(state, node)))


def _find_pod_owner(state: Simulation, earlier: Simulation, pod: Pod) -> ObjectKey:
    return find_top_owner(state, find_pod_controller(state, pod, earlier), earlier)


def needs_copy(state: Simulation, pod: Pod) -> bool:
    """Return whether the pod's controller is not simulated, so that the run must recreate the pod itself."""
    if is_orphan(pod) or objects.has_active_controller(state, pod):
        return False
    return not objects.has_simulated_controller(state, pod)


def _measure(pod: Pod) -> float:
    """Return the size of a pod's requests, counting 4 GiB as one core, as on general-purpose nodes."""
    requests = PodInfo(pod).requests
    return requests.get(CPU, 0) / 1000 + requests.get(MEMORY, 0) / 2**32
