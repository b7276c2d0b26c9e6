"""Detect that a run has nothing left to do, and describe its final state."""

from collections import Counter
from collections.abc import Hashable, Iterable

from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.events import (
    CycleFinished,
    Event,
    EventPayload,
    ObjectAdded,
    ObjectDeleted,
    ObjectPatched,
    ObjectUpdated,
    ProfileChanged,
    ResetDone,
    ScenarioStepPlayed,
)
from scheduler.engine.formatting import age, count
from scheduler.engine.objects import Pod
from scheduler.engine.queue.entry import GATED, UNSCHEDULABLE
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import controller_of

MAX_FAILED_ATTEMPTS = 3
CONTROLLER_WAIT_US = 60_000_000
"""How long a full-speed run keeps waiting for controllers after the last pod was bound, in virtual µs."""
_SETTLING_US = 1_200_000_000  # the same for a run until `settled`
_EVICTION_WAIT_US = 86_400_000_000
_CHANGES = (CycleFinished, ObjectAdded, ObjectDeleted, ObjectPatched, ObjectUpdated, ProfileChanged, ResetDone)


class Failures:
    """Counts each pod's failed scheduling attempts since the cluster last changed, to detect useless retries."""

    def __init__(self, bound_us: int | None = None) -> None:
        self._count: Counter[str] = Counter()
        self._bound_us = bound_us

    def observe(self, events: Iterable[Event]) -> None:
        for event in events:
            payload = event.happening
            if isinstance(payload, CycleFinished) and payload.decision["outcome"] != "bound":
                self._count[payload.pod] += 1
            elif isinstance(payload, ScenarioStepPlayed):
                self._bound_us = event.at_us
            elif isinstance(payload, _CHANGES):
                self._count.clear()
                if isinstance(payload, CycleFinished) or _frees_room(payload):
                    self._bound_us = event.at_us

    def has_failed(self, pod: str) -> bool:
        return pod in self._count

    def is_exhausted(self, pod: str) -> bool:
        return self._count[pod] >= MAX_FAILED_ATTEMPTS

    def get_last_bound_us(self, now_us: int) -> int:
        """Return the virtual time of the last binding, stop or scenario step, or else `now_us` of the first call."""
        if self._bound_us is None:
            self._bound_us = now_us
        return self._bound_us


def _frees_room(payload: EventPayload) -> bool:
    return isinstance(payload, ObjectDeleted) and (payload.has_stopped or payload.cause in ("evicted", "completed"))


def is_idle(simulation: Simulation, failures: Failures, flat_out: bool) -> bool:
    """Return whether the simulation can make no more progress without outside input.

    At full speed (`flat_out`), it is idle when no pod is worth trying, now or after a backoff. The five-minute flush of
    unschedulable pods is not awaited, because the same attempts would fail again. At a set speed those flushes happen,
    as in a real scheduler, and a run ends only when every pending pod has failed three times since the last change.
    Such a run without pending pods sleeps instead of ending: that costs nothing, and a new pod is scheduled at once.

    Due reconciles are awaited, but at full speed only for a minute after the last binding, because an adaptive
    controller that has run out of capacity would retry forever. Node autoscalers and grace periods are always awaited,
    and evictions for up to a day.
    """
    if simulation.open_cycle is not None or simulation.departures.next_us() is not None or len(simulation.agenda):
        return False
    if simulation.node_timers.is_awaited(simulation.now_us + _EVICTION_WAIT_US):
        return False
    due_us = simulation.work.next_us()
    if simulation.work.is_autoscaling:
        return False
    if due_us is not None and (
        not flat_out or due_us - failures.get_last_bound_us(simulation.now_us) <= CONTROLLER_WAIT_US
    ):
        return False
    if not flat_out and simulation.node_timers.next_us() is not None:
        return False
    waiting = [queued for queued in simulation.queue if queued.place != GATED]
    if flat_out:
        return all(failures.is_exhausted(queued.key) for queued in waiting if queued.place != UNSCHEDULABLE)
    return bool(waiting) and all(failures.is_exhausted(queued.key) for queued in waiting)


def is_settled(simulation: Simulation, failures: Failures) -> bool:
    """Return whether the simulation is idle, no controller has work due, and no unschedulable pod would fit by now.

    A controller that keeps failing, or that replaces Pending pods for ever, is not awaited.
    """
    if not is_idle(simulation, failures, flat_out=True):
        return False
    work, due_us = simulation.work, simulation.work.next_us()
    is_due = work.readying.next_us() is not None or any(key not in work.failures for key in work.reconciles)
    if is_due and (due_us or 0) - failures.get_last_bound_us(simulation.now_us) <= _SETTLING_US:
        return False
    if not simulation.settings.leftover_flush_us:  # nothing would retry the pods
        return True
    stale = (
        queued.pod
        for queued in simulation.queue
        if queued.place == UNSCHEDULABLE and not failures.has_failed(queued.key)
    )
    decisions = (simulation.new_cycle(pod).run() for pod in {_identify_alike(pod): pod for pod in stale}.values())
    return not any(decision.node or decision.victims for decision in decisions)


def _identify_alike(pod: Pod) -> Hashable:
    info, owner = PodInfo(pod), controller_of(pod)
    return (owner, info.shape) if owner and not (info.has_volumes or pod.spec.resource_claims) else pod.key


def format_idle_reason(simulation: Simulation) -> str:
    """Summarize the queues at the end of a run. A later reconcile may still change them."""
    summary, reconcile = _summarize_queues(simulation) or "no Pending pods", _describe_next_work(simulation)
    return f"Simulation {'idle' if reconcile else 'finished'}: {summary}.{reconcile}"


def format_settled_reason(simulation: Simulation) -> str:
    scheduled = f"{count(sum(simulation.tally.tries.values()), 'pod')} scheduled so far"
    summary, reconcile = _summarize_queues(simulation), _describe_next_work(simulation)
    if not summary:
        return f"The queues are empty: {scheduled}.{reconcile}"
    return f"Nothing more can be scheduled now: {scheduled}, {summary}.{reconcile}"


def _describe_next_work(simulation: Simulation) -> str:
    due_us, timer = simulation.work.next_us(), simulation.node_timers.find_next()
    if timer is not None and timer.action in ("stop", "evict"):
        verb = "stops" if timer.action == "stop" else "is evicted"
        return f" A pod {verb} in {age(timer.due_us - simulation.now_us)}."
    return "" if due_us is None else f" Next reconcile in {age(due_us - simulation.now_us)}."


def _summarize_queues(simulation: Simulation) -> str:
    counts = simulation.queue.counts()
    failing = len(simulation.queue) - counts[UNSCHEDULABLE] - counts[GATED]
    states = {"Unschedulable": counts[UNSCHEDULABLE], "SchedulingGated": counts[GATED], "failing repeatedly": failing}
    return ", ".join(f"{pods:,} {state}" for state, pods in states.items() if pods)
