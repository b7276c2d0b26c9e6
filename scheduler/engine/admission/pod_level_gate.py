"""Drops pod-level resources, as an API server does while the feature gate PodLevelResources is off.

Source: kubernetes v1.33.4, `dropDisabledFields` in pkg/api/pod/util.go.
"""

from collections.abc import Iterable
from typing import Any

from scheduler.engine.objects import merge_patch, select_kinds
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.kinds import identify_kind, is_custom_resource
from scheduler.engine.versions import Behavior

_TEMPLATE = ("spec", "template", "spec", "resources")
_BUILT_IN_WORKLOADS = select_kinds(lambda kind: kind.is_workload and not is_custom_resource(kind.api_version))
PATHS = dict.fromkeys(_BUILT_IN_WORKLOADS, _TEMPLATE) | {
    "CronJob": ("spec", "jobTemplate", *_TEMPLATE),
    "Pod": ("spec", "resources"),
}
"""Where each kind has the field. A custom resource keeps it in its template, and only its pods lose it."""


def is_gate_off_by_default(behavior: Behavior) -> bool:
    """Return whether a version drops the field. 1.16 and 1.17 store it here, and their plugins ignore it."""
    return not (behavior.keeps_pod_level_resources or behavior.is_classic)


def has_pod_level_resources(kind: str, manifest: Manifest) -> bool:
    """Return whether a pod, or the template of a built-in workload, has the field."""
    value: Any = manifest if kind in PATHS else None
    for field in PATHS.get(kind, ()):
        value = value.get(field) if isinstance(value, dict) else None
    return value is not None


def is_gate_shown(manifests: Iterable[Manifest]) -> bool:
    """Return whether one of the objects has the field although an API server has stored it."""
    return any(
        has_pod_level_resources(identify_kind(manifest), manifest) and is_stored(manifest) for manifest in manifests
    )


def is_stored(manifest: Manifest) -> bool:
    return bool(manifest.get("metadata", {}).get("creationTimestamp"))


def remove_pod_level_resources(kind: str, manifest: Manifest) -> Manifest:
    """Return a copy without the field, which the manifest must have."""
    patch: Any = None
    for field in reversed(PATHS[kind]):
        patch = {field: patch}
    return merge_patch(manifest, patch)
