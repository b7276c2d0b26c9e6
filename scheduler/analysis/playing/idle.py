"""When a stored cluster's run is idle, which is sooner than settled, and how to describe its final state."""

from scheduler.analysis.playing.settling import CONTROLLER_WAIT_US, EVICTION_WAIT_US, End, Failures, iterate_deadlines
from scheduler.analysis.workloads.summaries import summarize_workloads
from scheduler.engine.formatting import age, count, join_sentences, list_some
from scheduler.engine.queue.entry import GATED, UNSCHEDULABLE
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.drain_retries import list_unblocked_drains
from scheduler.engine.state.node_termination import explain_termination
from scheduler.engine.state.stopping import is_orphaned

DRAIN_FAILURE = "gave up on a pod that had more than one disruption budget, or that a policy protected."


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
    if any(not timer.repeats for timer in iterate_deadlines(simulation)):
        return False
    if simulation.node_timers.is_awaited(simulation.now_us + EVICTION_WAIT_US) or list_unblocked_drains(simulation):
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
    """Return whether the run that has had these failures is over."""
    return failures.get_ending(simulation).is_reached(simulation)


def format_idle_reason(simulation: Simulation, *, has_steps_left: bool = False) -> str:
    """Summarize the queues at the end of a run. A later reconcile may still change them."""
    summary, reconcile = _summarize_queues(simulation) or "no Pending pods", _describe_next_work(simulation)
    if not (reconcile or has_steps_left):
        return f"Simulation finished: {summary}."
    return f"Simulation idle: {summary}.{reconcile or ' There are more steps to run.'}"


def format_settled_reason(simulation: Simulation) -> str:
    scheduled = f"{count(sum(simulation.tally.tries.values()), 'pod')} scheduled so far"
    summary, reconcile = _summarize_queues(simulation), _describe_next_work(simulation)
    if not summary and (missing := sum(workload.missing for workload in summarize_workloads(simulation).values())):
        summary = f"{missing:,} not created"
    if not summary:
        return f"The queues are empty: {scheduled}.{reconcile}"
    return f"Nothing more can be scheduled now: {scheduled}, {summary}.{reconcile}"


def describe_end(simulation: Simulation, failures: Failures) -> str:
    """Say what a finished run leaves besides Pending pods, or return "" if it has settled with no drain blocked."""
    ending = failures.get_ending(simulation)
    cut = "The run was cut short." if ending.judge(simulation) is End.CUT_SHORT else ""
    return join_sentences(describe_blocked_drains(simulation), cut, ending.describe_rest(simulation))


def describe_stop(simulation: Simulation, failures: Failures) -> str:
    """Return `describe_end` for a stored reason, which pages show: it does not list the timers that repeat."""
    if failures.get_ending(simulation).judge(simulation) is not End.REPEATING:
        return describe_end(simulation, failures)
    return join_sentences(describe_blocked_drains(simulation), "The run would only repeat itself from here.")


def describe_blocked_drains(simulation: Simulation) -> str:
    deleted = simulation.node_timers.drains.terminations
    drains = {name: drain for name, drain in simulation.node_timers.drains.blocked.items() if name not in deleted}
    waiting = sorted(name for name, drain in drains.items() if not drain.failed_uids)
    failed = sorted(drains.keys() - waiting)
    return join_sentences(
        f"The drain of {list_some(waiting)} waits for a disruption budget." if waiting else "",
        f"The drain of {list_some(failed)} {DRAIN_FAILURE}" if failed else "",
        f"{list_some(sorted(deleted))} cannot be removed yet, because {explain_termination(simulation, min(deleted))}."
        if deleted
        else "",
    )


def _describe_next_work(simulation: Simulation) -> str:
    due_us, timer = simulation.work.next_us(), simulation.node_timers.find_next()
    if timer is not None and timer.action in ("stop", "evict"):
        is_left = is_orphaned(simulation, simulation.pods[timer.pod])
        verb = "stops" if timer.action == "stop" else "is deleted" if is_left else "is evicted"
        return f" A pod {verb} in {age(timer.due_us - simulation.now_us)}."
    return "" if due_us is None else f" Next reconcile in {age(due_us - simulation.now_us)}."


def _summarize_queues(simulation: Simulation) -> str:
    counts = simulation.queue.counts()
    failing = len(simulation.queue) - counts[UNSCHEDULABLE] - counts[GATED]
    states = {"Unschedulable": counts[UNSCHEDULABLE], "SchedulingGated": counts[GATED], "failing repeatedly": failing}
    return ", ".join(f"{pods:,} {state}" for state, pods in states.items() if pods)
