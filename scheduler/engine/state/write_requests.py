"""Builds the request that the API server would get for a write to a simulated cluster.

A request never depends on stored manifests, which a forecast lacks, so that it and Run decide alike.
"""

import msgspec

from scheduler.engine.admission.requests import Request
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod, api_kind, get_kind, key_of
from scheduler.engine.objects.base import Manifest, namespace_of
from scheduler.engine.objects.digests import read_digests
from scheduler.engine.objects.pods import STAND_IN_LABEL
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState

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
    if owner and kind == "Pod":
        labels = _guess_controller_labels(owner, metadata["name"]) | (metadata.get("labels") or {})
        manifest["metadata"] = {"generateName": f"{owner[2]}-", **metadata, "labels": labels}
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
    return Request(_identify(key, manifest), "UPDATE", build_stored_manifest(state, key), is_partial, is_redacted)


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


def _guess_controller_labels(owner: ObjectKey, name: str) -> dict[str, str]:
    """Return the labels that the real controller adds to a pod. The simulated one may leave some out."""
    if owner[0] == "Job":
        own = {"job-name": owner[2], "controller-uid": "uid"}
        return own | {f"batch.kubernetes.io/{label}": text for label, text in own.items()}
    if owner[0] == "DaemonSet":
        return {"controller-revision-hash": "hash", "pod-template-generation": "1"}
    if api_kind(owner[0]) == "StatefulSet":
        identity = {"statefulset.kubernetes.io/pod-name": name, "apps.kubernetes.io/pod-index": name.rpartition("-")[2]}
        return identity | {"controller-revision-hash": "hash"}
    return {}
