"""Finds changes to the immutable fields of kinds other than pods, except those that `updates` covers."""

from collections.abc import Iterator
from typing import Any

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.storage import STARTER_PROVISIONER
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.rules import IMMUTABLE, forbidden, invalid_value
from scheduler.engine.validation.service_updates import complete_service_update, validate_service_update
from scheduler.engine.validation.structs.storage import VOLUME_SETTINGS, normalize_data_source

_FIELDS: dict[str, dict[str, Any]] = {
    "StorageClass": {
        "provisioner": None,
        "parameters": None,
        "reclaimPolicy": "Delete",
        "volumeBindingMode": "Immediate",
    },
    "PriorityClass": {"value": 0, "preemptionPolicy": "PreemptLowerPriority"},
    "RuntimeClass": {"handler": None},
    "CSIDriver": {"spec.attachRequired": True, "spec.volumeLifecycleModes": ["Persistent"]},
    "CSIStorageCapacity": {"storageClassName": None, "nodeTopology": None},
    "VolumeAttachment": {"spec": None},
    "ControllerRevision": {"data": None},
    "ResourceQuota": {"spec.scopes": None},
    "Job": dict.fromkeys(
        ("spec.podFailurePolicy", "spec.backoffLimitPerIndex", "spec.managedBy", "spec.successPolicy")
    ),
    "Node": dict.fromkeys(("spec.podCIDR", "spec.providerID")),
    "PersistentVolume": {"spec.volumeMode": "Filesystem", "spec.nodeAffinity": None},
    "PersistentVolumeClaim": {
        **dict.fromkeys(("spec.storageClassName", "spec.volumeName", "spec.accessModes", "spec.selector")),
        **dict.fromkeys(("spec.dataSource", "spec.dataSourceRef", "spec.resources")),
        "spec.volumeMode": "Filesystem",
    },
}
"""The immutable fields of each kind, with their defaults."""
_EMPTY_IS_A_VALUE = ("storageClassName", "selector")
_SET_ONCE = ("spec.storageClassName", "spec.volumeName", "spec.nodeAffinity", "spec.podCIDR", "spec.providerID")


def find_forbidden_changes(kind: str, live: Manifest, new: Manifest) -> Iterator[Invalid]:
    """Yield an error for each immutable field that differs. Both manifests must have the same set of known fields."""
    if kind == "StorageClass" and live.get("provisioner") == STARTER_PROVISIONER:
        return
    fields = _FIELDS.get(kind, {})
    old_spec, new_spec = (read_field(manifest.get("spec"), Manifest, {}) for manifest in (live, new))
    if kind == "Service":
        yield from validate_service_update(old_spec, complete_service_update(old_spec, new_spec))
    elif kind == "PersistentVolume":
        fields = fields | {f"spec.{name}": None for name in old_spec | new_spec if name not in VOLUME_SETTINGS}
    elif kind == "PersistentVolumeClaim":
        live, new = ({"spec": _drop_size(normalize_data_source(spec))} for spec in (old_spec, new_spec))
    for path, default in fields.items():
        before, after = (_get_field(manifest, path, default) for manifest in (live, new))
        is_first = path in _SET_ONCE and before is None
        if not is_first and not are_equivalent(before, after, path.rpartition(".")[2]):
            yield Invalid(IMMUTABLE, path)
    yield from _find_inert_changes(kind, live, new)


def _drop_size(claim_spec: Manifest) -> Manifest:
    """Whether a claim's size may change depends on the cluster."""
    return merge_patch(claim_spec, {"resources": {"requests": {"storage": None}}})


def _find_inert_changes(kind: str, old: Manifest, new: Manifest) -> Iterator[Invalid]:
    if kind == "Secret" and (old.get("type") or "Opaque") != (secret_type := new.get("type") or "Opaque"):
        yield invalid_value("type", secret_type, IMMUTABLE)
    if kind in ("ConfigMap", "Secret") and old.get("immutable"):
        changed = (
            name for name in ("immutable", "data", "binaryData") if (old.get(name) or {}) != (new.get(name) or {})
        )
        yield from (forbidden(name, "field is immutable when `immutable` is set") for name in changed)
    if kind in ("RoleBinding", "ClusterRoleBinding"):
        before, after = (merge_patch(binding.get("roleRef", {}), {"apiGroup": None}) for binding in (old, new))
        if before != after:
            yield invalid_value("roleRef", dict(sorted(after.items())), "cannot change roleRef")


def _get_field(manifest: Manifest, path: str, default: Any) -> Any:
    holder, _, name = path.rpartition(".")
    value = (read_field(manifest.get(holder), Manifest, {}) if holder else manifest).get(name)
    if isinstance(value, dict) and value.get("readOnly") is False:  # of a volume's source
        return value | {"readOnly": None}
    if name == "scopes":
        return sorted(set(read_field(value, list[str], [])))
    return default if value in (None, "", {}, []) and name not in _EMPTY_IS_A_VALUE else value
