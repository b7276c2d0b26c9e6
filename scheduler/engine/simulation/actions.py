"""The table of what a scenario's step can do. Scenario files and the assistant's `try_changes` read it too."""

from collections.abc import Callable
from functools import partial
from typing import Literal, NamedTuple

import msgspec

from scheduler.engine.admission.admission import admit
from scheduler.engine.admission.updates import find_errors, find_node_change, find_update_errors, keep_identity
from scheduler.engine.commands import (
    CreateObject,
    DeleteObject,
    InitializeObjects,
    UpdateObject,
    build_drain_command,
)
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.controllers.initialization import initialize_objects
from scheduler.engine.errors import Invalid, Refused, list_added_errors
from scheduler.engine.objects import (
    KubernetesObject,
    Node,
    ObjectKey,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    api_kind,
    get_kind,
    merge_patch,
)
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.patch import build_merge_patch
from scheduler.engine.scenario import DRAIN, ScenarioStep
from scheduler.engine.simulation.changes import create_object, update_object
from scheduler.engine.state import objects, termination
from scheduler.engine.state.deletion import delete_object
from scheduler.engine.state.draining import drain_nodes, list_drained_pods, try_evictions
from scheduler.engine.state.job_failures import JOB_BACKOFF
from scheduler.engine.state.nodes import CORDON, check_cordon, with_cordon
from scheduler.engine.state.policies import check_creation, check_deletion, check_update, explain_refusal
from scheduler.engine.state.policy_rulings import has_policies
from scheduler.engine.state.removal import check_deletable
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.write_requests import build_stored_manifest
from scheduler.engine.volumes.claims import BIND_COMPLETED, is_bound

_Effect = Callable[[], None]


class Action(NamedTuple):
    """One thing that a step can do. Users know it by `name`, and a `ScenarioStep` holds `stored_name`.

    `prepare` changes nothing: it returns the step's effect on the present state, or raises Refused or Invalid.
    `takes` is what the step gives: only the object's name, a JSON merge patch, or a whole manifest.
    `change` takes the object's manifest and what the step gives, and returns the new manifest. A deletion has none.
    """

    name: str
    stored_name: str
    prepare: Callable[[SimulationState, ScenarioStep], _Effect]
    takes: Literal["name", "patch", "manifest"] = "name"
    change: Callable[[Manifest, Manifest], Manifest] | None = None
    is_for_nodes: bool = False


def prepare_step(state: SimulationState, step: ScenarioStep) -> _Effect:
    """Check a step against the present state, and return a function that plays it. Raises Refused and Invalid."""
    if step.action not in STORED_ACTIONS:
        raise Refused(f"the action {step.action} is unknown")
    return STORED_ACTIONS[step.action].prepare(state, step)


def get_action_name(step: ScenarioStep) -> str:
    action = STORED_ACTIONS.get(step.action)
    return action.name if action else step.action


def read_manifest(state: SimulationState, key: ObjectKey) -> Manifest:
    """Return an object's manifest with its `apiVersion` and `kind`, which typed objects lack."""
    manifest = state.get_manifest(key)
    if "apiVersion" in manifest:
        return manifest
    return {"apiVersion": get_kind(key[0]).api_version, **manifest, "kind": api_kind(key[0])}


def _get_target(state: SimulationState, step: ScenarioStep) -> KubernetesObject:
    target = state.cluster.get(*step.key)
    if target is None:
        raise Refused(f"{step.object} does not exist")
    return target


def _prepare_addition(state: SimulationState, step: ScenarioStep) -> _Effect:
    manifest = step.manifest or {}
    if state.cluster.get(*step.key) is not None:
        raise Refused(f"{step.object} exists already")
    if step.is_unapplied and (refusal := explain_refusal(state, step.kind, manifest)):
        raise Refused(refusal)
    if not step.is_unapplied and step.kind != "Pod":  # such a pod comes from a real cluster, or is a copy
        check_creation(state, step.kind, manifest)

    def add_object() -> None:
        create_object(state, CreateObject(step.kind, manifest))
        if step.is_unapplied:
            initialize_objects(state, InitializeObjects((step.key,)))
        elif isinstance(pod := state.cluster.get(*step.key), Pod):
            objects.create_resource_claims(state, pod)

    return add_object


def _prepare_replacement(state: SimulationState, step: ScenarioStep) -> _Effect:
    old, manifest = _get_target(state, step), step.manifest or {}
    if errors := find_update_errors(step.kind, old, manifest):
        raise Invalid.combine(errors)
    check_update(state, step.kind, manifest)
    return partial(update_object, state, UpdateObject(step.kind, _complete_replacement(state, old, manifest)))


def _prepare_edit(state: SimulationState, step: ScenarioStep) -> _Effect:
    """Apply the action's `change` to the object as it is now. As in Kubernetes, an equal result is not written."""
    old, change = _get_target(state, step), STORED_ACTIONS[step.action].change
    assert change is not None
    before = read_manifest(state, step.key)
    after = change(before, step.manifest or {})
    check_edit(step.kind, before, after)
    # LimitRanges and RuntimeClasses change only new pods.
    context = msgspec.structs.replace(build_admission_context(state), limit_ranges={}, runtime_classes={})
    admitted = admit(step.kind, after, context)
    if errors := find_update_errors(step.kind, old, admitted):
        raise Invalid.combine(errors)
    if has_policies(state):
        known = change(build_stored_manifest(state, step.key), step.manifest or {})
        check_update(state, step.kind, known, is_partial=True)
    admitted = keep_identity(old, admitted)
    if admitted == admit(step.kind, before, context):
        return lambda: None
    return partial(update_object, state, UpdateObject(step.kind, admitted))


def check_edit(kind: str, before: Manifest, after: Manifest) -> None:
    """Raise Invalid for the errors that an edit adds. A dry run's manifests are partial, so they may have others."""
    if added := list_added_errors(partial(find_errors, kind), after, before):
        raise Invalid.combine(added)


def _prepare_deletion(state: SimulationState, step: ScenarioStep) -> _Effect:
    _get_target(state, step)
    check_deletable(step.key)
    check_deletion(state, step.key)
    return partial(delete_object, state, DeleteObject(*step.key))


def _prepare_drain(state: SimulationState, step: ScenarioStep) -> _Effect:
    _get_target(state, step)
    check_cordon(state, step.name)
    return partial(drain_nodes, state, build_drain_command([step.name]))


def _prepare_drain_retry(state: SimulationState, step: ScenarioStep) -> _Effect:
    node = _get_target(state, step)
    if not isinstance(node, Node) or not node.spec.unschedulable:
        raise Refused(f"{step.object} was uncordoned")
    return partial(try_evictions, state, list_drained_pods(state, step.name), step.grace_seconds)


def _take_given(before: Manifest, given: Manifest) -> Manifest:
    return given


def _set_cordon(cordoned: bool, before: Manifest, given: Manifest) -> Manifest:
    spec = before.get("spec") or {}
    has_taint = any(CORDON.items() <= taint.items() for taint in spec.get("taints") or ())
    if bool(spec.get("unschedulable")) == has_taint == cordoned:
        return before
    return with_cordon(before, cordoned)


def _complete_replacement(state: SimulationState, old: KubernetesObject, manifest: Manifest) -> Manifest:
    """Add to a whole manifest what its author cannot know, because the control plane writes it."""
    if state.settings.has_node_lifecycle:
        manifest = _preserve_progress(manifest, old)
    if isinstance(old, Pod) and old.node_name:
        status = dict(manifest.get("status") or {})
        if old.status is not None and old.status.phase:
            status.setdefault("phase", old.status.phase)
        manifest = {**manifest, "status": status}
    return keep_identity(old, manifest)


def _preserve_progress(manifest: Manifest, old: KubernetesObject) -> Manifest:
    """Return the manifest with a Job's backoff, a pod's or budget's status, or a volume's or claim's binding."""
    if JOB_BACKOFF in old.annotations:
        return merge_patch(manifest, {"metadata": {"annotations": {JOB_BACKOFF: old.annotations[JOB_BACKOFF]}}})
    if isinstance(old, Pod | PodDisruptionBudget) and old.status is not None:
        return {**manifest, "status": msgspec.to_builtins(old.status) | (manifest.get("status") or {})}
    if (manifest.get("status") or {}).get("phase") not in ("Pending", "Available"):
        return manifest
    written: Manifest = {}
    if isinstance(old, PersistentVolumeClaim) and is_bound(old):
        metadata = {"annotations": {BIND_COMPLETED: "yes"}}
        written = {"metadata": metadata, "spec": {"volumeName": old.spec.volume_name}, "status": old.status}
    elif isinstance(old, PersistentVolume) and old.status and old.status.phase == "Bound":
        written = {"spec": {"claimRef": old.spec.claim_ref}, "status": old.status}
    elif isinstance(old, PersistentVolume):
        written = {"status": {"phase": "Available"}}
    return merge_patch(manifest, msgspec.to_builtins(written))


def _prepare_old_update(state: SimulationState, step: ScenarioStep) -> _Effect:
    """Earlier releases stored updates, patches and cordons alike as whole manifests, and checked them at loading."""
    old, manifest = _get_target(state, step), step.manifest or {}
    if isinstance(old, Pod) and find_node_change(old, manifest):
        raise Refused(f"Pod {old.key} is on node {old.node_name}")
    manifest = _complete_replacement(state, old, manifest)
    if step.keeps_status:
        manifest = _refresh_status(step.kind, manifest, old)
    return partial(update_object, state, UpdateObject(step.kind, manifest))


def _refresh_status(kind: str, manifest: Manifest, old: KubernetesObject) -> Manifest:
    """Return the manifest with the object's present status. Fields that the engine does not read stay."""
    planned = objects.decode_manifest(kind, manifest)
    stale, present = (msgspec.to_builtins(getattr(version, "status", None)) or {} for version in (planned, old))
    if stale == present or not isinstance(stale, dict) or not isinstance(present, dict):
        return manifest
    return merge_patch(manifest, {"status": build_merge_patch(stale, present)})


def _prepare_old_deletion(state: SimulationState, step: ScenarioStep) -> _Effect:
    """Earlier releases did not record that the object is known to be gone, and not merely absent from the input."""
    effect = _prepare_deletion(state, step)
    return effect if step.kind == "Node" else partial(termination.delete_gracefully, state, step.key)


_TABLE = (
    Action("add", "add", _prepare_addition, "manifest", _take_given),
    Action("update", "replace", _prepare_replacement, "manifest", _take_given),
    Action("patch", "patch", _prepare_edit, "patch", merge_patch),
    Action("delete", "remove", _prepare_deletion),
    Action("cordon", "cordon", _prepare_edit, change=partial(_set_cordon, True), is_for_nodes=True),
    Action("uncordon", "uncordon", _prepare_edit, change=partial(_set_cordon, False), is_for_nodes=True),
    Action("drain", "start-drain", _prepare_drain, change=partial(_set_cordon, True), is_for_nodes=True),
)
_NOT_IN_FILES = (
    Action("update", "update", _prepare_old_update, "manifest"),
    Action("delete", "delete", _prepare_old_deletion),
    Action("drain", DRAIN, _prepare_drain_retry),
)
FILE_ACTIONS = {action.name: action for action in _TABLE}
STORED_ACTIONS = {action.stored_name: action for action in (*_TABLE, *_NOT_IN_FILES)}
LOADABLE_ACTIONS = tuple(name for name in STORED_ACTIONS if name != DRAIN)
