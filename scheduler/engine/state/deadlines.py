"""The timers of Deployments' progress deadlines. They follow from the statuses, so no event or checkpoint has them."""

from scheduler.engine.events import EventPayload, ObjectPatched
from scheduler.engine.objects import Workload
from scheduler.engine.objects.base import get_key
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.deployment_conditions import find_deadline_us, is_past_deadline


def track_deadline(state: SimulationState, deployment: Workload) -> None:
    key, due_us, deadlines = get_key("Deployment", deployment), find_deadline_us(deployment), state.work.deadlines
    if due_us == deadlines.get_due_us(key):
        return
    deadlines.remove(key)
    if due_us is not None:
        deadlines.mark(key, due_us)


def track_all_deadlines(state: SimulationState) -> None:
    if state.owners is not None and state.cluster.objects.get("Deployment"):
        for deployment in state.cluster.select("Deployment", _is_rolling_out):
            track_deadline(state, deployment)


def _is_rolling_out(deployment: Workload) -> bool:
    return find_deadline_us(deployment) is not None


def get_next_deadline_us(state: SimulationState) -> int | None:
    """No deadline passes in a dry run, whose durations are assumed."""
    if state.ignores_deadlines:
        return None
    return state.work.deadlines.next_us()


def passes_deadline(change: EventPayload) -> bool:
    """Return whether a rollout fails at this event. A later patch that repeats the condition also has a count."""
    if not isinstance(change, ObjectPatched) or change.object_kind != "Deployment":
        return False
    status = change.patch.get("status")
    return isinstance(status, dict) and len(status) == 1 and is_past_deadline(status)
