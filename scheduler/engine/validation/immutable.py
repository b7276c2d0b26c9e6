"""Finds changes to the immutable fields of kinds other than workloads, which `updates` covers."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.storage import STARTER_PROVISIONER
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
    if kind == "StorageClass" and live.get("provisioner") == STARTER_PROVISIONER:
        return
    for path, default in _FIELDS.get(kind, {}).items():
        before, after = (_get_field(manifest, path, default) for manifest in (live, new))
        if after is _ASSIGNED or (
            path in _SET_ONCE and (before in (None, _ASSIGNED) or (before, path) == ("", "spec.volumeName"))
        ):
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


def find_pod_changes(live: Manifest, new: Manifest) -> Iterator[Invalid]:
    """Yield an error for each field that a Pod's manifest sets to another value, although only images may change.

    Commands and variables are compared only if the last-applied annotation has them.
    """
    old, spec, applied = live.get("spec", {}), new.get("spec", {}), {}
    with suppress(msgspec.DecodeError, RecursionError):
        text = live["metadata"].get("annotations", {}).get(LAST_APPLIED, "")
        applied = read_field(msgspec.json.decode(text, type=Manifest).get("spec"), Manifest, {})
    if not spec.get("nodeSelector", {}).items() <= old.get("nodeSelector", {}).items():
        yield Invalid("field is immutable", "spec.nodeSelector")
    running, stated = (
        {str(found.get("name")): found for found in read_field(source.get("containers"), list[Manifest], [])}
        for source in (old, applied)
    )
    for index, container in enumerate(spec.get("containers", ())):
        name, requests = container.get("name"), container.get("resources", {}).get("requests", {})
        present = running.get(name, {}).get("resources", {}).get("requests", {})
        is_same = name in running and are_equivalent(present | requests, present, "requests")
        fields = ("command", "args", "env", "envFrom") if name in stated else ()
        if not is_same or not all(are_equivalent(stated[name].get(key), container.get(key), key) for key in fields):
            yield Invalid("pod updates may not change fields other than the image", f"spec.containers[{index}]")


def _get_field(manifest: Manifest, path: str, default: Any) -> Any:
    holder, _, name = path.rpartition(".")
    value = (read_field(manifest.get(holder), Manifest, {}) if holder else manifest).get(name)
    return (
        default
        if value in (None, {}, []) or (value == "" and name not in ("storageClassName", "volumeName"))
        else value
    )
