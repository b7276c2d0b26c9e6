"""Updates the pods of CloneSets and Advanced StatefulSets in place, so that they keep their names and nodes.

Source: kruise pkg/util/inplaceupdate.
"""

from collections.abc import Iterable
from math import inf

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.controllers.creation import spec_of
from scheduler.engine.controllers.deployments import HASH
from scheduler.engine.controllers.pod_views import REVISION_HASH, owned_pods
from scheduler.engine.controllers.revisions import template_of
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import Node, ObjectKey, Pod, PodStatus, Workload
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.patch import BY_NAME, build_merge_patch
from scheduler.engine.objects.pods import ContainerState
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState
from scheduler.engine.uniteddeployment.defaulting import get_nested
from scheduler.engine.uniteddeployment.templates import can_update_in_place, list_containers
from scheduler.engine.workloads.actions import PodDeletion
from scheduler.engine.workloads.clone_set import DesiredCloneSet
from scheduler.engine.workloads.in_place import READINESS_GATE, UPDATED_ANNOTATION, read_in_place_policy


def update_pods_in_place(
    state: SimulationState, key: ObjectKey, workload: Workload, revision: str, deletions: Iterable[PodDeletion]
) -> tuple[tuple[PodDeletion, ...], Invalid | None]:
    """Bring the pods that a rollout would replace to `revision` in place, where the policy and the change allow it.

    Return the remaining deletions, and an error if `InPlaceOnly` leaves a pod as it is.
    """
    policy, new = read_in_place_policy(workload.spec.update_strategy), workload.pod_template
    remaining, error = [], None
    lacking = _count_lacking(state, key, workload, revision)
    for number, deletion in enumerate(deletions):
        if deletion.why != "replaced" or not policy.is_allowed or number >= lacking:
            remaining.append(deletion)
            continue
        pod = state.pods[f"{key[1]}/{deletion.name}"]
        old = template_of(state, key, pod.labels.get(REVISION_HASH, "")) or {}
        # The input may lack the old template. Under InPlaceOnly, the webhook has compared the two.
        is_possible = can_update_in_place(old, new) if old else policy.is_required
        if is_possible:
            patch(state, "Pod", pod, _build_patch(state, pod, old, new, revision))
        elif policy.is_required:
            error = Invalid(f"Pod {pod.name} needs more than new images and metadata, which InPlaceOnly forbids")
        else:
            remaining.append(deletion)
    return tuple(remaining), error


def _count_lacking(state: SimulationState, key: ObjectKey, workload: Workload, revision: str) -> float:
    """Return how many more updated pods a CloneSet with a surge needs. Surge pods replace its other old ones."""
    desired = DesiredCloneSet.of(spec_of(workload))
    if key[0] != "CloneSet" or not desired.surge:
        return inf
    return desired.replicas - desired.partition - owned_pods(state, key).at(revision).active


def _build_patch(state: SimulationState, pod: Pod, old: Manifest, new: Manifest, revision: str) -> Manifest:
    labels, annotations = (
        build_merge_patch(get_nested(old, "metadata", field), get_nested(new, "metadata", field))
        for field in ("labels", "annotations")
    )
    labels[REVISION_HASH] = revision
    if HASH in pod.labels:
        labels[HASH] = revision.rpartition("-")[2]
    annotations[UPDATED_ANNOTATION] = to_rfc3339(state.now_us)
    fields: Manifest = {"metadata": {"labels": labels, "annotations": annotations}}
    old_images = _read_images(old) or {container.name: container.image for container in pod.spec.containers or ()}
    changed = {name: {"image": image} for name, image in _read_images(new).items() if image != old_images.get(name)}
    if changed and pod.spec.containers:
        fields["spec"] = {"containers": {BY_NAME: changed}}
    if _will_be_ready(state, pod, set(changed)):
        # Like any pod that is starting, it has no Ready condition until its timer is due.
        conditions = [{"type": "PodScheduled", "status": "True"}, {"type": READINESS_GATE, "status": "False"}]
        fields["status"] = {"phase": "Running", "conditions": conditions}
        if changed:
            fields["status"]["containerStatuses"] = None
    return fields


def _read_images(template: Manifest) -> dict[str, str | None]:
    return {container.get("name", ""): container.get("image") for container in list_containers(template)}


def _will_be_ready(state: SimulationState, pod: Pod, restarted: set[str]) -> bool:
    """Return whether the pod is ready after the update. A new image cures only its own container."""
    node = state.cluster.get("Node", "", pod.node_name)
    if not pod.node_name or (isinstance(node, Node) and is_down(node)):
        return False
    if not restarted:
        return is_ready(state, pod)
    status = pod.status or PodStatus()
    containers = (*(status.init_container_statuses or ()), *(status.container_statuses or ()))
    others = (container.state for container in containers if container.name not in restarted)
    return not any(isinstance(other, ContainerState) and other.waiting for other in others)
