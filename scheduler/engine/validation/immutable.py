"""Finds changes to the immutable fields of kinds other than workloads, which `updates` covers."""

from collections.abc import Iterator
from typing import Any

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.validation.equivalence import are_equivalent
from scheduler.engine.validation.services import read_service

_ASSIGNED = object()  # the cluster sets the field, so a manifest that omits it leaves it as it is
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
    "PersistentVolume": {"spec.csi": None, "spec.volumeMode": "Filesystem", "spec.nodeAffinity": None},
    "PersistentVolumeClaim": {
        **dict.fromkeys(("spec.storageClassName", "spec.volumeName"), _ASSIGNED),
        "spec.accessModes": None,
        "spec.selector": None,
        "spec.volumeMode": "Filesystem",
    },
}
"""The immutable fields of each kind, with their defaults."""
_SET_ONCE = ("spec.storageClassName", "spec.volumeName", "spec.nodeAffinity")


def find_forbidden_changes(kind: str, live: Manifest, new: Manifest) -> Iterator[Invalid]:
    """Yield an error for each immutable field that differs. Both manifests must have the same set of known fields."""
    for path, default in _FIELDS.get(kind, {}).items():
        before, after = (_get_field(manifest, path, default) for manifest in (live, new))
        if after is _ASSIGNED or (path in _SET_ONCE and before in (None, _ASSIGNED)):
            continue
        if not are_equivalent(before, after, path.rpartition(".")[2]):
            yield Invalid("field is immutable", path)
    if kind == "Service":
        old, service = read_service(live), read_service(new)
        if old.cluster_ip and service.cluster_ip not in ("", old.cluster_ip):
            yield Invalid("may not change once set", "spec.clusterIP")
        if old.cluster_ip == "None" and not service.cluster_ip and service.has_node_ports:
            yield Invalid(f"a headless Service may not become a {service.type} Service", "spec.clusterIP")
        is_balanced = old.type == service.type == "LoadBalancer"
        if is_balanced and service.load_balancer_class not in ("", old.load_balancer_class):
            yield Invalid("may not change once set", "spec.loadBalancerClass")


def _get_field(manifest: Manifest, path: str, default: Any) -> Any:
    holder, _, name = path.rpartition(".")
    value = (read_field(manifest.get(holder), Manifest, {}) if holder else manifest).get(name)
    return default if value in (None, {}, []) or (value == "" and name != "storageClassName") else value
