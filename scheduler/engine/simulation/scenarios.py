"""Runs scenarios: executes each step as a command when the virtual clock reaches its time."""

from __future__ import annotations

from typing import Any

import msgspec

from scheduler.engine.clock import LATEST_US
from scheduler.engine.commands import (
    CancelScenario,
    CreateObject,
    DeleteNodes,
    InitializeObjects,
    LoadScenario,
    UpdateObject,
)
from scheduler.engine.controllers.initialization import initialize_objects
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.events import ScenarioCancelled, ScenarioLoaded, ScenarioStepPlayed
from scheduler.engine.objects import (
    KubernetesObject,
    Node,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    merge_patch,
)
from scheduler.engine.objects.patch import build_merge_patch
from scheduler.engine.scenario import ACTIONS, DRAIN, ScenarioStep
from scheduler.engine.simulation.changes import create_object, update_object
from scheduler.engine.state import objects as simulation_objects
from scheduler.engine.state.job_failures import JOB_BACKOFF
from scheduler.engine.state.nodes import delete_nodes, evict_from_node
from scheduler.engine.state.policies import explain_refusal
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import delete_gracefully
from scheduler.engine.volumes.claims import BIND_COMPLETED, is_bound


def load(state: SimulationState, command: LoadScenario) -> None:
    """Schedule a scenario's steps. Raises Invalid for a malformed step, and Refused for a step not in the future."""
    for number, step in enumerate(command.steps):
        if step.action not in ACTIONS:
            raise Invalid(f"must be one of {', '.join(ACTIONS)}", f"steps[{number}].action")
        if not state.now_us < step.at_us <= LATEST_US:
            raise Refused(
                f"Step {number + 1} ({step.action} {step.object}) must be later than the cluster's current time."
            )
        if step.action != "delete":
            simulation_objects.decode_manifest(step.kind, step.manifest or {})
    if command.steps:
        state.emit(ScenarioLoaded(command.name, list(command.steps)))


def cancel(state: SimulationState, command: CancelScenario) -> None:
    if not len(state.agenda):
        raise Refused("No scenario is running.")
    state.emit(ScenarioCancelled(len(state.agenda)))


def play_due(state: SimulationState) -> None:
    """Execute the scenario steps that are due. A step that cannot run is logged with the reason and has no effect."""
    while (first := state.agenda.first()) is not None and first[1].at_us <= state.now_us:
        number, step = first
        manifest, refused = _resolve_step(state, step)
        state.emit(ScenarioStepPlayed(number, step.action, step.kind, step.namespace, step.name, refused))
        if refused:
            continue
        if step.kind == "Pod" and step.action != "delete":
            state.changes.manifests[step.kind, step.namespace, step.name] = manifest
        _play_step(state, step, manifest)


def _play_step(state: SimulationState, step: ScenarioStep, manifest: dict[str, Any]) -> None:
    key = step.kind, step.namespace, step.name
    if step.action == "add":
        create_object(state, CreateObject(step.kind, manifest))
        if step.is_unapplied:
            initialize_objects(state, InitializeObjects((key,)))
        elif isinstance(pod := state.cluster.get(*key), Pod):
            simulation_objects.create_resource_claims(state, pod)
    elif step.action == "update":
        update_object(state, UpdateObject(step.kind, manifest))
    elif step.action == DRAIN:
        evict_from_node(state, step.name, grace_seconds=step.grace_seconds)
    elif step.kind == "Node":
        delete_nodes(state, DeleteNodes((step.name,)))
    else:
        delete_gracefully(state, key)


def _resolve_step(state: SimulationState, step: ScenarioStep) -> tuple[dict[str, Any], str]:
    """Return the step's manifest, adjusted to the current object, and why the step cannot run ("" if it can)."""
    old = state.cluster.get(step.kind, step.namespace, step.name)
    manifest = step.manifest or {}
    if step.action == "add" and old is not None:
        return manifest, f"{step.object} exists already"
    if step.action == "add":
        return manifest, explain_refusal(state, step.kind, manifest) if step.is_unapplied else ""
    if old is None:
        return manifest, f"{step.object} does not exist"
    if step.action == DRAIN:
        return manifest, "" if isinstance(old, Node) and old.spec.unschedulable else f"{step.object} was uncordoned"
    if step.action == "delete":
        return manifest, ""
    if state.settings.has_node_lifecycle:
        manifest = _preserve_progress(manifest, old)
    if step.keeps_status:
        manifest = _refresh_status(step.kind, manifest, old)
    return _preserve_identity(manifest, old)


def _refresh_status(kind: str, manifest: dict[str, Any], old: KubernetesObject) -> dict[str, Any]:
    """Return the manifest with the object's present status. Fields that the engine does not read stay."""
    planned = simulation_objects.decode_manifest(kind, manifest)
    stale, present = (msgspec.to_builtins(getattr(version, "status", None)) or {} for version in (planned, old))
    if stale == present or not isinstance(stale, dict) or not isinstance(present, dict):
        return manifest
    return merge_patch(manifest, {"status": build_merge_patch(stale, present)})


def _preserve_progress(manifest: dict[str, Any], old: KubernetesObject) -> dict[str, Any]:
    """Add what the control plane has written since the step's manifest was resolved: a status, backoff or binding."""
    if JOB_BACKOFF in old.annotations:
        return merge_patch(manifest, {"metadata": {"annotations": {JOB_BACKOFF: old.annotations[JOB_BACKOFF]}}})
    if isinstance(old, Pod | PodDisruptionBudget) and old.status is not None:
        return {**manifest, "status": msgspec.to_builtins(old.status) | (manifest.get("status") or {})}
    if (manifest.get("status") or {}).get("phase") not in ("Pending", "Available"):
        return manifest
    written: dict[str, Any] = {}
    if isinstance(old, PersistentVolumeClaim) and is_bound(old):
        metadata = {"annotations": {BIND_COMPLETED: "yes"}}
        written = {"metadata": metadata, "spec": {"volumeName": old.spec.volume_name}, "status": old.status}
    elif isinstance(old, PersistentVolume) and old.status and old.status.phase == "Bound":
        written = {"spec": {"claimRef": old.spec.claim_ref}, "status": old.status}
    elif isinstance(old, PersistentVolume):
        written = {"status": {"phase": "Available"}}
    return merge_patch(manifest, msgspec.to_builtins(written))


def _preserve_identity(manifest: dict[str, Any], old: KubernetesObject) -> tuple[dict[str, Any], str]:
    """Copy the existing object's UID, creation time and, for a bound pod, node and phase into an update's manifest.

    Return the manifest and an error message, which is "" unless the update would move the pod to another node.
    """
    metadata = dict(manifest["metadata"])
    for field, value in (("uid", old.uid), ("creationTimestamp", old.metadata.creation_timestamp)):
        if value:
            metadata[field] = value
    manifest = {**manifest, "metadata": metadata}
    if not isinstance(old, Pod) or not old.node_name:
        return manifest, ""
    spec = {"nodeName": old.node_name, **manifest["spec"]}
    status = dict(manifest.get("status") or {})
    if old.status is not None and old.status.phase:
        status.setdefault("phase", old.status.phase)
    moved = spec["nodeName"] != old.node_name
    return {**manifest, "spec": spec, "status": status}, f"Pod {old.key} is on node {old.node_name}" if moved else ""
