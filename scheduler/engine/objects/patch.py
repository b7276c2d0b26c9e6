"""Applies JSON merge patches (RFC 7386) to manifests and typed objects, and resets pod manifests for recreation."""

from __future__ import annotations

from typing import Any

import msgspec

from scheduler.engine.objects.base import KubernetesObject, ObjectMeta
from scheduler.engine.objects.kinds import decode
from scheduler.engine.objects.pods import Pod, PodStatus

_POD_PARTS = {"metadata": ObjectMeta, "status": PodStatus}
_IDENTITY_FIELDS = ("uid", "creationTimestamp", "resourceVersion", "deletionTimestamp", "generation", "managedFields")


def patch_object(kind: str, value: KubernetesObject, patch: dict[str, Any]) -> KubernetesObject:
    """Return a copy of a typed object with a JSON merge patch applied."""
    if isinstance(value, Pod) and patch.keys() <= _POD_PARTS.keys() and None not in patch.values():
        parts = {
            name: msgspec.convert(
                merge_patch(msgspec.to_builtins(getattr(value, name)) or {}, fields), _POD_PARTS[name]
            )
            for name, fields in patch.items()
        }
        return msgspec.structs.replace(value, **parts)  # keeps the spec object that replicas share
    return decode(kind, merge_patch(msgspec.to_builtins(value), patch))


def merge_patch(target: dict[str, Any], patch: dict[str, Any]) -> dict[str, Any]:
    """Return a copy of `target` with a JSON merge patch applied: maps are merged, nulls delete, and other values
    replace.
    """
    patched = dict(target)
    for key, value in patch.items():
        if value is None:
            patched.pop(key, None)
        elif isinstance(value, dict):
            old = patched.get(key)
            patched[key] = merge_patch(old if isinstance(old, dict) else {}, value)
        else:
            patched[key] = value
    return patched


def reset_pod(manifest: dict[str, Any]) -> dict[str, Any]:
    """Return a pod manifest as its controller would recreate it: without nodeName, status, uid or other server-set
    metadata.
    """
    spec = {name: value for name, value in (manifest.get("spec") or {}).items() if name != "nodeName"}
    rest = {name: value for name, value in manifest.items() if name != "status"}
    return {**rest, "metadata": strip_identity(manifest["metadata"]), "spec": spec}


def strip_identity(metadata: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in metadata.items() if name not in _IDENTITY_FIELDS}


def build_merge_patch(old: dict[str, Any], new: dict[str, Any]) -> dict[str, Any]:
    """Return the JSON merge patch from one manifest to another. Neither may hold nulls."""
    patch: dict[str, Any] = dict.fromkeys(name for name in old if name not in new)
    for name, value in new.items():
        before = old.get(name)
        if value != before:
            are_maps = isinstance(before, dict) and isinstance(value, dict)
            patch[name] = build_merge_patch(old[name], value) if are_maps else value
    return patch
