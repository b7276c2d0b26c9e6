"""Says how many more replicas of a workload fit."""

from scheduler.analysis.autoscaling.detection import detect_autoscalers
from scheduler.analysis.room.blockers import find_omitted_claim
from scheduler.analysis.room.more_replicas import count_workload_room, list_newest_controllers
from scheduler.analysis.workloads.summaries import WorkloadSummary
from scheduler.diagnosis.workloads.rollouts import count_outdated
from scheduler.engine.controllers.pod_revisions import is_up_to_date
from scheduler.engine.controllers.revisions import is_edited
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.families import get_families
from scheduler.engine.state.owners import controller_of
from scheduler.engine.workloads.pod_identity import REVISION_HASH

_MAX_TRIED = 50  # replicas that are scheduled one by one; Nodes tries more


def describe_room(state: Simulation, workload: WorkloadSummary) -> str:
    """Return a fact such as "5 more fit", or "" if it is unknown, or waiting replicas or a rollout will change it."""
    try:
        more = count_workload_room(state, workload, _MAX_TRIED)
    except Invalid:
        return ""
    if _is_rolling_out(state, workload):
        return ""
    if not more.number and any(find_omitted_claim(state, pod) for pod in workload.pods):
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


def _is_rolling_out(state: Simulation, workload: WorkloadSummary) -> bool:
    """Return whether pods of an earlier template may still take room, if only until they have stopped."""
    family = get_families(state).by_owner.get(workload.key)
    pods = [pod for pod in family.pods if is_active(pod) or pod.is_terminating] if family else []
    controllers = list_newest_controllers(state, workload)
    samples = {(controller_of(pod), pod.labels.get(REVISION_HASH, "")): pod for pod in pods}
    return any(
        owner is None or owner not in controllers or (bool(label) and _is_outdated(state, owner, pod))
        for (owner, label), pod in samples.items()
    )


def _is_outdated(state: Simulation, key: ObjectKey, pod: Pod) -> bool:
    """Return whether a workload is replacing this pod, or may be about to."""
    owner = state.cluster.get(*key)
    if not isinstance(owner, Workload):
        return False
    if (is_current := is_up_to_date(state.cluster.objects, key, owner, pod)) is not None:
        return not is_current
    return is_edited(owner) or count_outdated(state, key, owner) > 0
