"""Tells whether a pod was made from its workload's present template."""

from collections.abc import Mapping

from scheduler.engine.controllers.deployments import find_template_set
from scheduler.engine.controllers.revisions import KIND, is_edited
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.objects import ControllerRevision, KubernetesObject, ObjectKey, Pod, ReplicaSet, Workload
from scheduler.engine.state.owners import controller_of
from scheduler.engine.uniteddeployment.templates import is_same_template
from scheduler.engine.workloads.pod_identity import REVISION_HASH

type Objects = Mapping[str, Mapping[str, KubernetesObject]]
"""The objects of a cluster or a snapshot, by kind and `namespace/name`."""


def _look_up(objects: Objects, key: ObjectKey | None) -> KubernetesObject | None:
    return objects.get(key[0], {}).get(f"{key[1]}/{key[2]}") if key else None


def find_template_owner(objects: Objects, pod: Pod) -> tuple[ObjectKey, Workload] | None:
    """Return the pod's controller or, above a ReplicaSet, its Deployment. Return None if that is not among them."""
    key = controller_of(pod)
    workload = _look_up(objects, key)
    if isinstance(workload, ReplicaSet) and (above := controller_of(workload)) and above[0] == "Deployment":
        key, workload = above, _look_up(objects, above)
    return (key, workload) if key and isinstance(workload, Workload) and workload.spec.template else None


def is_up_to_date(objects: Objects, key: ObjectKey, workload: Workload, pod: Pod) -> bool | None:
    """Return whether a pod of the workload `key` has its present template, or None if the objects do not tell."""
    if key[0] == "Deployment":
        own = _look_up(objects, controller_of(pod))
        if not isinstance(own, ReplicaSet) or not own.spec.template:
            return None
        return find_template_set(workload, {own.name: own}) is not None
    if not (label := pod.labels.get(REVISION_HASH)):
        return None
    reported = str(status_of(workload).get("updateRevision") or "")
    stored = _look_up(objects, (KIND, key[1], label)) or _look_up(objects, (KIND, key[1], f"{key[2]}-{label}"))
    is_own = isinstance(stored, ControllerRevision) and not stored.is_imported  # an edit then keeps the generation
    if reported and not is_own and not is_edited(workload):
        return reported.endswith(label)
    if isinstance(stored, ControllerRevision) and stored.template:
        return is_same_template(key[0], stored.template, workload.pod_template)
    return False if reported and not reported.endswith(label) else None


def has_current_template(objects: Objects, key: ObjectKey, workload: Workload, pod: Pod) -> bool:
    """Do `is_up_to_date`, but take a pod for current if the objects do not tell, unless its DaemonSet is updating."""
    if (is_current := is_up_to_date(objects, key, workload, pod)) is not None:
        return is_current
    status = status_of(workload)
    if key[0] != "DaemonSet" or not status.keys() & {"updatedNumberScheduled", "observedGeneration"}:
        return True
    return read_status_count(status, "updatedNumberScheduled") >= read_status_count(status, "desiredNumberScheduled")
