"""Builds the request that the API server would get for a write to a simulated cluster.

A request never depends on stored manifests, which a forecast lacks, so that it and Run decide alike.
"""

import msgspec

from scheduler.engine.admission.requests import Request
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod, Workload, api_kind, get_kind, key_of, merge_patch
from scheduler.engine.objects.base import Manifest, namespace_of
from scheduler.engine.objects.digests import read_digests
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.pods import STAND_IN_LABEL
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.pod_identity import build_host_fields

_OWNER_LEVELS = 4


def build_stored_manifest(state: SimulationState, key: ObjectKey) -> Manifest:
    """Return the fields of an existing object that the engine reads."""
    return _identify(key, msgspec.to_builtins(state.cluster.get(*key)))


def lacks_values(state: SimulationState, key: ObjectKey) -> bool:
    """Return whether redaction may have deleted values from the templates of a workload's topmost controller."""
    top = state.cluster.get(*key)
    for _ in range(_OWNER_LEVELS):
        owner = controller_of(top) if top else None
        top = (state.cluster.get(*owner) if owner else None) or top
    return top is not None and _is_redacted({"metadata": {"annotations": top.annotations}})


def build_creation(state: SimulationState, kind: str, manifest: Manifest) -> Request:
    """Return the request that creates an object. Of a stand-in for an operator's, only the metadata is known."""
    manifest = _identify(key_of(kind, manifest), manifest)
    metadata = manifest["metadata"]
    owner = controller_of(msgspec.convert({"metadata": metadata}, KubernetesObject))
    manifest = _add_unsimulated_fields(state, owner, manifest)
    if STAND_IN_LABEL in (metadata.get("labels") or ()):
        return Request(manifest | {"spec": {}}, is_partial=True)
    is_redacted = _is_redacted(manifest) or (owner is not None and lacks_values(state, owner))
    return Request(manifest, lacks_values=is_redacted)


def build_copy_creation(pod: Pod) -> Request:
    """Return the request with which a controller that is not simulated replaces a pod."""
    return Request({"apiVersion": "v1", "kind": "Pod", "metadata": msgspec.to_builtins(pod.metadata)}, is_partial=True)


def build_update(state: SimulationState, kind: str, manifest: Manifest, *, is_partial: bool = False) -> Request:
    """Return the request that replaces an existing object. One that `is_partial` has only the engine's fields."""
    key = key_of(kind, manifest)
    is_redacted = _is_redacted(manifest) or lacks_values(state, key) or state.settings.get_coverage().is_redacted
    stored = state.cluster.get(*key)
    manifest = _add_unsimulated_fields(state, controller_of(stored) if stored else None, _identify(key, manifest))
    return Request(manifest, "UPDATE", build_stored_manifest(state, key), is_partial, is_redacted)


def build_deletion(state: SimulationState, key: ObjectKey) -> Request:
    old = build_stored_manifest(state, key)
    return Request(old, "DELETE", old, is_partial=True)


def build_eviction(pod: Pod) -> Request:
    metadata = {"name": pod.name, "namespace": namespace_of(pod)}
    return Request({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata})


def _identify(key: ObjectKey, manifest: Manifest) -> Manifest:
    version = manifest.get("apiVersion") or get_kind(key[0]).api_version
    metadata = manifest["metadata"] | {"namespace": key[1]}
    return manifest | {"apiVersion": version, "kind": api_kind(key[0]), "metadata": metadata}


def _is_redacted(manifest: Manifest) -> bool:
    digests = read_digests(manifest)
    return digests is not None and bool(digests.values or not digests.key)


def _add_unsimulated_fields(state: SimulationState, owner: ObjectKey | None, manifest: Manifest) -> Manifest:
    """Complete an object with what its real controller adds, and the simulated one leaves out."""
    controller = state.cluster.get(*owner) if owner else None
    if owner is None or not isinstance(controller, Workload):
        return manifest
    if manifest["kind"] == "ReplicaSet":
        inherited = {name: text for name, text in controller.annotations.items() if name != LAST_APPLIED}
        return merge_patch({"metadata": {"annotations": inherited}}, manifest)
    if manifest["kind"] == "Pod":
        return merge_patch(_guess_pod_fields(owner[0], controller, manifest["metadata"]["name"]), manifest)
    return manifest


def _guess_pod_fields(kind: str, controller: Workload, name: str) -> Manifest:
    """Return fields that only policies read. A label belongs in `build_pod`, where the scheduler sees it too."""
    spec = build_host_fields(kind, controller, name)  # the engine's form of a pod lacks them
    return {"metadata": {"generateName": f"{controller.name}-", "labels": {}, "annotations": {}}, "spec": spec}
