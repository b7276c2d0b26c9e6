"""Says how many more replicas of a workload fit."""

from scheduler.analysis.autoscaling.detection import detect_autoscalers
from scheduler.analysis.room.blockers import find_omitted_claim
from scheduler.analysis.room.more_replicas import count_workload_room, list_newest_controllers
from scheduler.analysis.workloads.summaries import WorkloadSummary
from scheduler.diagnosis.workloads.rollouts import count_outdated
from scheduler.engine.controllers.creation import spec_of
from scheduler.engine.controllers.revisions import find_revision
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, Workload
from scheduler.engine.objects.pods import is_active
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.families import get_families
from scheduler.engine.state.owners import controller_of
from scheduler.engine.uniteddeployment.templates import is_same_template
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
    revisions = {(controller_of(pod), pod.labels.get(REVISION_HASH, "")) for pod in pods}
    return any(
        owner is None or owner not in controllers or _is_outdated(state, owner, label) for owner, label in revisions
    )


def _is_outdated(state: Simulation, key: ObjectKey, label: str) -> bool:
    """Return whether a workload is replacing its pods with this revision label, or has yet to see a change."""
    owner = state.cluster.get(*key)
    if not label or not isinstance(owner, Workload):
        return False
    revision = find_revision(state, key, label)
    if revision is not None and not revision.is_imported:
        return not is_same_template(key[0], revision.template, spec_of(owner).get("template"))
    is_edited = (owner.metadata.generation or 1) > (read_status_count(status_of(owner), "observedGeneration") or 1)
    return is_edited or count_outdated(state, key, owner) > 0
