"""Says how many more replicas of a workload fit."""

from scheduler.analysis.autoscaling.detection import detect_autoscalers
from scheduler.analysis.more_replicas import count_workload_room
from scheduler.analysis.workloads import WorkloadSummary
from scheduler.engine.errors import Invalid
from scheduler.engine.simulation.simulation import Simulation

_MAX_TRIED = 50  # replicas that are scheduled one by one; Nodes tries more


def describe_room(state: Simulation, workload: WorkloadSummary) -> str:
    """Return a fact such as "5 more fit", or "" if it cannot be counted, or the room is owed to waiting replicas."""
    try:
        more = count_workload_room(state, workload, _MAX_TRIED)
    except Invalid:
        return ""
    is_open = more.limit == "search"
    is_waiting = workload.missing or len(workload.pending) > len(workload.reserved)
    if (more.number and is_waiting) or (is_open and not more.number):
        return ""
    if more.limit == "policy":
        return "an admission policy allows no more"
    number = f"{'at least ' * is_open}{more.number:,}" if more.number else "no"
    text = f"{number} more {'fits' if more.number == 1 else 'fit'}"
    where = " in its quota" if more.limit == "quota" else " on the present nodes" * bool(detect_autoscalers(state))
    return text + where + ", if volumes allow" * more.ignores_volumes
