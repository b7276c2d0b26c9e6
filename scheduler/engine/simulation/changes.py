"""Creates and updates objects of a running cluster, with the same effects for a command and a scenario's step."""

from collections.abc import Callable
from typing import Any, cast

from scheduler.engine.admission.admission import admit, assign_identity
from scheduler.engine.admission.updates import find_errors
from scheduler.engine.clock import SECOND_US, to_rfc3339
from scheduler.engine.commands import (
    ActivatePods,
    AddObject,
    AwaitNode,
    Command,
    CreateObject,
    DeleteObject,
    DrainNodes,
    InitializeObjects,
    OrphanDependents,
    UpdateObject,
)
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.controllers.initialization import initialize_objects
from scheduler.engine.controllers.injection import inherit_sidecars
from scheduler.engine.controllers.kubelet import pull_new_images, retry_pulls
from scheduler.engine.controllers.kubelet_admission import find_rejection, is_new_to_kubelet, make_room, reject_pod
from scheduler.engine.controllers.node_lifecycle import add_condition_taints, check_placed_pod, react_to_node
from scheduler.engine.controllers.ownership import adopt_orphans, settle_owner
from scheduler.engine.controllers.pod_autoscalers import plan_autoscaler
from scheduler.engine.controllers.running_revisions import record_running_revision
from scheduler.engine.controllers.volumes import (
    CLAIM,
    VOLUME,
    free_released_volume,
    provision_on_selected_node,
    reclaim_released_volume,
    sync_claims,
)
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import (
    Node,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    copy_without_nulls,
    get_kind,
    key_of,
)
from scheduler.engine.objects.base import Manifest, namespace_of
from scheduler.engine.objects.kinds import identify
from scheduler.engine.objects.nested import get_mapping
from scheduler.engine.objects.pods import get_ready_condition
from scheduler.engine.state import objects
from scheduler.engine.state.deletion import delete_object, finish_deletion
from scheduler.engine.state.disruption import sync_simulated_budgets
from scheduler.engine.state.draining import drain_nodes
from scheduler.engine.state.finalizers import is_held
from scheduler.engine.state.foreground import awaits_dependents
from scheduler.engine.state.removal import orphan_dependents
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import keep_deletion
from scheduler.engine.state.uids import renew_uid
from scheduler.engine.workloads.in_place import IN_PLACE_KINDS
lazy from scheduler.engine.state.write_checks import list_creation_errors


def create_object(state: SimulationState, command: CreateObject) -> None:
    """Add an object, and let the controllers react. Raises Refused and Invalid, as `objects.add` does."""
    kind, manifest = command.kind, command.manifest
    if not get_mapping(manifest, "metadata").get("uid"):
        manifest = _admit(state, kind, manifest)
    if kind == "Node" and state.settings.has_node_lifecycle:
        objects.add(state, AddObject(kind, add_condition_taints(state, Node(), manifest)))
        react_to_node(state, Node(), manifest["metadata"]["name"])
        return
    objects.add(state, AddObject(kind, manifest))
    if isinstance(pod := state.cluster.get(*key_of(kind, manifest)), Pod):
        if pod.node_name and get_ready_condition(pod) is None:
            if is_new_to_kubelet(pod) and (rejection := find_rejection(state, pod, pod.node_name)):
                reject_pod(state, pod, rejection)
            elif is_new_to_kubelet(pod):
                make_room(state, pod)
            pull_new_images(state, None, state.pods[pod.key])
        check_placed_pod(state, state.pods[pod.key])
    elif state.settings.controllers:
        inherit_sidecars(state, key_of(kind, manifest))
        plan_autoscaler(state, key_of(kind, manifest))
    if state.settings.controllers:
        adopt_orphans(state, key_of(kind, manifest))
        settle_owner(state, key_of(kind, manifest))


def _admit(state: SimulationState, kind: str, manifest: Manifest) -> Manifest:
    """Return a manifest that has not passed admission with its defaults and identity. Raises Invalid."""
    if errors := find_errors(kind, manifest):
        raise Invalid.combine(errors)
    admitted = admit(kind, manifest, build_admission_context(state))
    if errors := list_creation_errors(state, kind, admitted if kind == "Pod" else copy_without_nulls(manifest)):
        raise Invalid.combine(errors)
    return renew_uid(state, kind, assign_identity(kind, admitted, to_rfc3339(state.now_us // SECOND_US * SECOND_US)))


def update_object(state: SimulationState, command: UpdateObject) -> None:
    """Replace an object, and let the controllers react. Raises as `objects.update` does."""
    kind, manifest = command.kind, command.manifest
    old = state.cluster.get(*identify(kind, objects.decode_manifest(kind, manifest)))
    if old is not None and is_held(old):
        command = UpdateObject(kind, manifest := keep_deletion(manifest, old))
    if isinstance(old, Node) and state.settings.has_node_lifecycle:
        objects.update(state, UpdateObject(kind, add_condition_taints(state, old, manifest)))
        react_to_node(state, old, old.name)
        objects.retry_resizes(state, old.name)
    elif isinstance(old, Pod):
        objects.update(state, command)
        objects.answer_resize(state, old, state.pods[old.key])
        pull_new_images(state, old, state.pods[old.key])
        new = state.pods[old.key]
        if (old.node_name, old.spec.tolerations) != (new.node_name, new.spec.tolerations):
            check_placed_pod(state, new)
    elif old is not None and get_kind(kind).is_workload and awaits_dependents(old):
        objects.update(state, command)
    else:
        objects.update(state, command)
        plan_autoscaler(state, key_of(kind, manifest))
        if kind in (*IN_PLACE_KINDS, "StatefulSet", "UnitedDeployment") and old is not None:
            record_running_revision(state, identify(kind, old), old)
        if kind == "PodDisruptionBudget" and old is not None:
            sync_simulated_budgets(state, namespace_of(old))
        if kind == "Namespace" and old is not None:
            retry_pulls(state, cast(list[Pod], state.list_namespace("Pod", old.name)))
        if isinstance(old, PersistentVolumeClaim):
            provision_on_selected_node(state, old)
        binds_claims = state.settings.controllers or state.has_grace_periods
        if binds_claims and isinstance(old, PersistentVolume):
            free_released_volume(state, old.name)
            reclaim_released_volume(state, old)
        if binds_claims and kind in (CLAIM, VOLUME, "StorageClass"):
            sync_claims(state)
    if state.settings.controllers and old is not None:
        settle_owner(state, identify(kind, old), old.labels)
    if old is not None and old.metadata.deletion_timestamp:
        finish_deletion(state, identify(kind, old), old)


def _orphan_dependents(state: SimulationState, command: OrphanDependents) -> None:
    orphan_dependents(state, (command.kind, command.namespace, command.name))


def _await_node(state: SimulationState, command: AwaitNode) -> None:
    if (pod := state.pod(command.pod)) and pod.node_name and state.cluster.get("Node", "", pod.node_name) is None:
        objects.patch(state, "Pod", pod, {"status": {"phase": "Pending"}})


OBJECT_HANDLERS: dict[type[Command], Callable[[SimulationState, Any], None]] = {
    AddObject: objects.add,
    CreateObject: create_object,
    UpdateObject: update_object,
    DeleteObject: delete_object,
    OrphanDependents: _orphan_dependents,
    ActivatePods: objects.activate,
    InitializeObjects: initialize_objects,
    AwaitNode: _await_node,
    DrainNodes: drain_nodes,
}
