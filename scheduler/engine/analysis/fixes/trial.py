"""Tests one suggested fix with a dry run that ends when the pod is scheduled or rejected."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Literal, TypeAlias

from scheduler.engine.analysis.dry_run import DryRun
from scheduler.engine.analysis.fixes.crowd import fits_anywhere, poppable, thin_out
from scheduler.engine.analysis.fixes.edits import build_commands
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import ActivatePods
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.errors import PodiumError
from scheduler.engine.framework.fixes.change import CONFIGURATION, Edit, Restart
from scheduler.engine.framework.fixes.manifests import profile_of
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.queue.entry import ACTIVE, GATED, UNSCHEDULABLE, QueuedPod
from scheduler.engine.simulation.driver import Budget, wait_for_any_timer
from scheduler.engine.simulation.fork import fork
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import has_active_controller

Outcome: TypeAlias = Literal["fits", "no help", "unfinished"]
MAX_PODS_AHEAD, MAX_STEPS_AFTER, MAX_ATTEMPTS = 30, 20, 3
BUDGET = Budget(steps=200, virtual_us=120 * SECOND_US)
REPLACEMENT_WAIT_US = 10 * SECOND_US


@dataclass(frozen=True, slots=True)
class Moved:
    """A pod that leaves a node. `after`: where it runs then, "" where it waits or is gone; `waits`: which of them."""

    pod: str
    before: str
    after: str = ""
    waits: bool = False


@dataclass(frozen=True, slots=True)
class Result:
    """`node`: where the pod landed, of `feasible` nodes. `message`: the scheduler's word where it did not, or what is
    wrong with the change. `ahead`: how many pods come first, if these are too many; then it was tried out of turn.

    `moved`: pods that started anew because of the change; `preempted`: that had to give way; `also`: other waiting pods
    that were placed, with their nodes; where the pod does not fit, those that went before it. `rivals`: where it does
    not fit, those that took room, with their nodes, also by preemption.
    """

    outcome: Outcome
    node: str = ""
    feasible: int = 0
    message: str = ""
    ahead: int = 0
    seconds: float = 0.0
    moved: tuple[Moved, ...] = ()
    preempted: tuple[Moved, ...] = ()
    also: tuple[tuple[str, str], ...] = ()
    rivals: tuple[tuple[str, str], ...] = ()
    decision: Decision | None = None

    @property
    def fits(self) -> bool:
        return self.outcome == "fits"


def build_lookup(simulation: Simulation) -> Any:
    """Manifests made of typed objects: all that scheduling reads; and profiles as they are written."""

    def look_up(key: ObjectKey) -> dict[str, Any]:
        if key[0] == CONFIGURATION:
            return profile_of(simulation.configuration, key[2])
        return simulation.get_manifest(key)

    return look_up


def simulate_fix(base: Simulation, key: str, edits: Sequence[Edit]) -> Result:
    """Apply the edits to a fork and return what happens to the pending pod `key`."""
    try:
        first, then = build_commands(base, edits, build_lookup(base))
        return _Trial(DryRun(base, [*first, ActivatePods((key,)), *then]), key, edits).evaluate()
    except PodiumError as error:
        return Result("no help", message=str(error))


def apply_edits(base: Simulation, edits: Sequence[Edit]) -> Simulation | None:
    """Return a fork with the edits applied and nothing scheduled yet, or None if they are invalid."""
    try:
        return DryRun(base, build_commands(base, edits, build_lookup(base))[0]).after
    except PodiumError:
        return None


class _Trial:
    def __init__(self, run: DryRun, key: str, edits: Sequence[Edit]) -> None:
        self.run, self.state, self.key = run, run.after, key
        self.restarted = [f"{edit.key[1]}/{edit.key[2]}" for edit in edits if isinstance(edit, Restart)]
        self.pods_ahead = 0
        self.is_crowded = False

    def evaluate(self) -> Result:
        run = self.run
        run.run_until(self._is_decided, BUDGET, wait_for_any_timer)
        if self.is_crowded:
            return self._schedule_out_of_turn()
        seconds, ahead = run.seconds, self._list_other_bindings()
        pod = self.state.pod(self.key)
        if pod is None or not pod.node_name:
            return self._build_result("unfinished" if run.is_exhausted else "no help", seconds, ahead)
        self._settle(pod.priority)
        if preemptor := run.preempted.get(self.key):
            message = f"It is scheduled to `{pod.node_name}`, then preempted by `{preemptor}`."
            return Result(
                "no help", message=message, preempted=self._list_victims(), rivals=((preemptor, pod.node_name),)
            )
        return self._build_result("fits", seconds, ahead)

    def _is_decided(self) -> bool:
        """Whether to stop. Pods ahead in the queue that fit nowhere are dropped on the way."""
        pod, queued = self.state.pod(self.key), self.state.queued(self.key)
        if pod is None or queued is None or pod.node_name or self._is_rejected(pod, queued):
            return True
        head = self.state.queue.head()
        if head is not None and head.key != self.key and self.state.open_cycle is None:
            self.pods_ahead += 1
            before = queued if queued.place == ACTIVE else None  # while it backs off, every pod is ahead
            self.is_crowded = self.pods_ahead > MAX_PODS_AHEAD or not thin_out(self.state, {self.key}, before=before)
        return self.is_crowded

    def _is_rejected(self, pod: Pod, queued: QueuedPod) -> bool:
        """Whether it was tried since the change and nothing under way would bring it back."""
        if queued.place == GATED:
            return queued.key not in self.state.preempting and not pod.nominated_node_name
        attempts = len(self.run.decisions.get(self.key, ()))
        return attempts > 0 and (
            queued.place == UNSCHEDULABLE or (attempts >= MAX_ATTEMPTS and not pod.nominated_node_name)
        )

    def _settle(self, priority: int) -> None:
        """Schedule the restarted pods, and other pods that fit now or might preempt this one."""
        run, deadline_us = self.run, self.state.now_us + REPLACEMENT_WAIT_US

        def drop_bystanders() -> bool:
            kept = set(run.find_replacements(self.restarted).values())
            if not thin_out(self.state, kept, feared=priority):
                for queued in poppable(self.state):
                    if queued.key not in kept:
                        self.state.queue.remove(queued.key)
            return False

        def wait_for_replacements(state: Simulation) -> int | None:
            missing = set(self.restarted) - run.find_replacements(self.restarted).keys()
            expected = any(has_active_controller(run.before, run.before.pods[key]) for key in missing)
            return state.next_timer_us if expected and state.now_us < deadline_us else None

        run.run_until(drop_bystanders, Budget(steps=MAX_STEPS_AFTER + len(self.restarted)), wait_for_replacements)

    def _schedule_out_of_turn(self) -> Result:
        state, queued = self.state, self.state.queued(self.key)
        assert queued is not None
        ahead = sum(queued.place != ACTIVE or one.order < queued.order for one in poppable(state))
        decision = state.new_cycle(state.pods[self.key]).run()
        node = decision.node or decision.nominated_node or ""
        victims = (*self._list_victims(), *(Moved(key, node, waits=True) for key in decision.victims))
        outcome: Outcome = "fits" if node else "no help"
        return Result(outcome, node, decision.feasible, decision.message, ahead, preempted=victims, decision=decision)

    def _build_result(self, outcome: Outcome, seconds: float, ahead: dict[str, str]) -> Result:
        decision = self.run.get_last_decision(self.key)
        displaced = [*self.restarted, *self.run.preempted]
        replacements = self.run.find_replacements(displaced)
        touched = {*displaced, *replacements.values()}
        also = self._list_unblocked() if outcome == "fits" else ahead
        return Result(
            outcome,
            node=decision.node if decision is not None else "",
            feasible=decision.feasible if decision is not None else 0,
            message=decision.message if decision is not None else self.state.last_message(self.key),
            seconds=seconds,
            moved=tuple(self._describe_move(key, replacements.get(key, key)) for key in self.restarted),
            preempted=self._list_victims(),
            also=tuple((key, node) for key, node in also.items() if key not in touched),
            rivals=tuple(ahead.items()) if outcome != "fits" else (),
            decision=decision,
        )

    def _list_other_bindings(self) -> dict[str, str]:
        return {key: node for key, node in self.run.bound.items() if key != self.key}

    def _list_unblocked(self) -> dict[str, str]:
        """Return the other pods that were scheduled and would fit nowhere without the change."""
        if not (bound := self._list_other_bindings()):
            return {}
        before = fork(self.run.before)
        return {key: node for key, node in bound.items() if (pod := before.pod(key)) and not fits_anywhere(before, pod)}

    def _list_victims(self) -> tuple[Moved, ...]:
        victims = [key for key in self.run.preempted if key != self.key]
        replacements = self.run.find_replacements(victims)
        return tuple(self._describe_move(key, replacements.get(key, key)) for key in victims)

    def _describe_move(self, key: str, replacement: str) -> Moved:
        pod, origin = self.state.pod(replacement), self.run.before.pod(key)
        before = (origin.node_name if origin is not None else "") or self.run.bound.get(key, "")
        return Moved(key, before, pod.node_name if pod else "", pod is not None and not pod.node_name)
