"""Counts the pods that a workload's rollout has not updated."""

from scheduler.engine.controllers.pod_revisions import is_up_to_date
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.pods import is_active
from scheduler.engine.state.families import get_families
from scheduler.engine.state.owner_chains import find_top_owner
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState


def count_old_pods(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Return how many pods have an old template, by the workload's status unless its pods show that more are updated.

    An API server omits a count of 0, but a status may also lag, or be trimmed or written by hand.
    """
    status, objects = status_of(workload), state.cluster.objects
    is_daemon_set = key[0] == "DaemonSet"
    total = read_status_count(status, "currentNumberScheduled" if is_daemon_set else "replicas")
    field = "updatedNumberScheduled" if is_daemon_set else "updatedReplicas"
    if total <= (updated := read_status_count(status, field)):
        return 0
    pods = _list_pods(state, key)
    shown = [is_up_to_date(objects, key, workload, pod) for pod in pods]
    if field not in status and "observedGeneration" not in status:  # no controller has counted
        return shown.count(False)
    return max(total - max(updated, shown.count(True)), 0)


def _list_pods(state: SimulationState, key: ObjectKey) -> list[Pod]:
    """Return the active pods of a workload, and of its ReplicaSets."""
    if (family := get_families(state).by_owner.get(find_top_owner(state, key))) is None:
        return []
    controllers = {key, *(below for below, member in family.members.items() if controller_of(member) == key)}
    return [pod for pod in family.pods if is_active(pod) and controller_of(pod) in controllers]
