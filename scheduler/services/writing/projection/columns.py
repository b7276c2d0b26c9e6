"""Computes an object's table columns from its manifest, in kubectl's wording."""

from typing import Any

from scheduler.engine import objects
from scheduler.engine.clock import parse_time
from scheduler.engine.objects.base import get_controller, namespace_of
from scheduler.engine.objects.kinds import build_key
from scheduler.engine.objects.nodes import is_down, list_roles
from scheduler.engine.objects.pod_status import format_status, get_phase
from scheduler.engine.objects.uniteddeployment import SUBSET_LABEL
from scheduler.engine.values import quantity
from scheduler.engine.values.requests import pod_requests
from scheduler.engine.values.taints import format_taint
from scheduler.engine.volumes.zones import get_zone

OWNER_LENGTH = 320


def created_us(metadata: objects.ObjectMeta, otherwise: int) -> int:
    """Return the creation timestamp in virtual µs, or `otherwise` if it is missing or malformed."""
    at_us = parse_time(metadata.creation_timestamp)
    return otherwise if at_us is None else at_us


def label_text(labels: dict[str, str]) -> str:
    """Format labels as `,key=value,key=value,`, so that a substring search for `,key=value,` matches one label."""
    return "".join(f",{key}={value}" for key, value in sorted(labels.items())) + "," if labels else ""


def taint_text(taints: list[objects.Taint]) -> str:
    """Format taints as kubectl does, `key=value:Effect`, separated by commas."""
    return ", ".join(map(format_taint, taints))


def build_node_columns(node: objects.Node, manifest: dict[str, Any]) -> dict[str, Any]:
    """Return the column values of a node's row. CPU is in millicores and memory in bytes."""
    allocatable = node.allocatable
    return {
        "zone": get_zone(node),
        "roles": ",".join(list_roles(node.labels)),
        "version": kubelet_version(manifest),
        "ready": not is_down(node),
        "unschedulable": bool(node.spec.unschedulable),
        "taints": taint_text(node.taints),
        "milli_cpu": quantity.milli_value(allocatable.get("cpu")),
        "memory": quantity.value(allocatable.get("memory")),
        "max_pods": quantity.value(allocatable.get("pods")),
    }


def kubelet_version(manifest: dict[str, Any]) -> str:
    """Return a node's `status.nodeInfo.kubeletVersion`, or an empty string if it is missing or malformed."""
    status = manifest.get("status")
    info = status.get("nodeInfo") if isinstance(status, dict) else None
    version = info.get("kubeletVersion") if isinstance(info, dict) else None
    return version if isinstance(version, str) else ""


def build_pod_columns(pod: objects.Pod) -> dict[str, Any]:
    """Return the column values of a pod's row, including its status and its requests in millicores and bytes."""
    requests, owner = pod_requests(pod), _build_owner_columns(pod)
    return {
        **build_scheduling_columns(pod),
        "priority": pod.priority,
        "scheduler_name": pod.spec.scheduler_name or "",
        "owner": f"{owner['owner_kind']}/{owner['owner_name']}"[:OWNER_LENGTH] if owner else "",
        **owner,
        "milli_cpu": requests.get("cpu", 0),
        "memory": requests.get("memory", 0),
    }


def build_scheduling_columns(pod: objects.Pod) -> dict[str, Any]:
    """Return the pod's columns that scheduling changes: node, nominated node, phase and status."""
    return {
        "node_name": pod.node_name,
        "nominated_node_name": pod.nominated_node_name,
        "phase": get_phase(pod),
        "status": format_status(pod),
    }


def build_object_columns(kind: str, value: objects.KubernetesObject) -> dict[str, Any]:
    """Return the column values of any other kind: its controller and, for the workload of a subset, that subset."""
    columns = {"kind": kind, **_build_owner_columns(value)}
    if columns.get("owner_kind") == "UnitedDeployment" and SUBSET_LABEL in value.labels:
        columns |= {"united_deployment_name": columns["owner_name"], "subset_name": value.labels[SUBSET_LABEL]}
    return columns


def _build_owner_columns(value: objects.KubernetesObject) -> dict[str, str]:
    """Return the kind, namespace and name of the object's controller as columns, or {} if it has none."""
    if (owner := get_controller(value)) is None:
        return {}
    kind, namespace, name = build_key(objects.kind_of(owner.api_version, owner.kind), namespace_of(value), owner.name)
    return {"owner_kind": kind, "owner_namespace": namespace, "owner_name": name}
