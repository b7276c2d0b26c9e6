"""The node that a form for a new one starts from, and what keeps a node from running pods."""

from collections import Counter

from scheduler.engine.formatting import join_words
from scheduler.engine.framework.fixes.node_models import is_control_plane, is_virtual
from scheduler.engine.framework.node_labels import HOST_LABEL_NAMES
from scheduler.engine.objects import Node
from scheduler.engine.objects.base import Manifest, get_key
from scheduler.engine.objects.pool_labels import get_pool_name
from scheduler.engine.state.node_copies import copy_node_manifest
from scheduler.engine.state.objects import list_nodes
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.quantity import compare

_LABELS = {
    "beta.kubernetes.io/arch": "amd64",  # deprecated, but real nodes still get both
    "beta.kubernetes.io/os": "linux",
    "kubernetes.io/arch": "amd64",
    "kubernetes.io/os": "linux",
}
_ALLOCATABLE = {"cpu": "4", "memory": "16Gi", "ephemeral-storage": "100Gi", "pods": "110"}
_NEEDED = ("pods", "cpu", "memory")


def draft_node(state: SimulationState | None, like: str = "") -> Manifest:
    """Return a Node without a name or a hostname label, like the node `like` or else one of the most common pool.

    Without such a node, it has 4 CPUs and 16Gi of memory.
    """
    labels, spec, allocatable = _LABELS, {}, _ALLOCATABLE
    if state is not None and (model := _choose_model(list_nodes(state), like)):
        copy = copy_node_manifest(state.get_manifest(get_key("Node", model)), "new")
        labels = {key: value for key, value in copy["metadata"]["labels"].items() if not key.endswith(HOST_LABEL_NAMES)}
        spec = {"taints": copy["spec"]["taints"]} if "taints" in copy["spec"] else {}
        allocatable = copy["status"].get("allocatable") or allocatable
    metadata, status = {"labels": dict(labels)}, {"allocatable": dict(allocatable)}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "spec": spec, "status": status}


def _choose_model(nodes: list[Node], like: str) -> Node | None:
    workers = [node for node in nodes if not (is_control_plane(node) or is_virtual(node))]
    sizes = Counter(get_pool_name(node) for node in workers)
    typical = min(workers, key=lambda node: (bool(node.taints), -sizes[get_pool_name(node)], node.name), default=None)
    return next((node for node in nodes if node.name == like), typical)


def describe_unusable(manifest: Manifest) -> str:
    """Return a warning if a valid node has none of a resource that pods need, or else ""."""
    status = manifest.get("status") or {}
    allocatable = status.get("allocatable") or status.get("capacity") or {}
    lacking = [name for name in _NEEDED if compare(allocatable.get(name) or 0, 0) <= 0]
    if not lacking:
        return ""
    victims = "No pod" if "pods" in lacking else f"No pod that requests {join_words(lacking, 'or')}"
    return f"{victims} can run on this node: it has no allocatable {join_words(lacking, 'or')}."
