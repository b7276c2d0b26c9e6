"""Selects the nodes that a question names, and adds copies of nodes as an autoscaler would."""

from collections.abc import Iterable
from itertools import count
from typing import Any

import msgspec

from scheduler.engine.analysis.fixes.execution import copy_resource_slices
from scheduler.engine.analysis.what_if.question import Question
from scheduler.engine.analysis.what_if.replicas import is_active, is_node_bound, list_nodes
from scheduler.engine.analysis.what_if.run import Run, needs_copy
from scheduler.engine.errors import Invalid
from scheduler.engine.framework.fixes.manifests import HOSTNAME
from scheduler.engine.labels.text import parse
from scheduler.engine.objects import Node
from scheduler.engine.objects.patch import reset_pod
from scheduler.engine.state.nodes import with_cordon
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.daemon_template import pod_template

_CONTROL_PLANE_LABELS = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")
_TRANSIENT_TAINTS = (
    *(f"node.kubernetes.io/{name}" for name in ("not-ready", "unreachable", "unschedulable", "out-of-service")),
    *(f"node.kubernetes.io/{name}-pressure" for name in ("disk", "memory", "pid")),
    "node.kubernetes.io/network-unavailable",
    "node.cloudprovider.kubernetes.io/uninitialized",
    "node.cloudprovider.kubernetes.io/shutdown",
    "ToBeDeletedByClusterAutoscaler",
    "DeletionCandidateOfClusterAutoscaler",
    "karpenter.sh/disrupted",
)


def get_node(state: SimulationState, name: str, field: str = "nodes") -> Node:
    """Raises Invalid."""
    node = state.cluster.get("Node", "", name)
    if not isinstance(node, Node):
        raise Invalid(f'node "{name[:253]}" not found', field)
    return node


def select_nodes(state: SimulationState, question: Question) -> list[str]:
    """Return the named nodes, or those that the selector matches by name. Raises Invalid if there are none."""
    if question.nodes:
        return [get_node(state, name).name for name in dict.fromkeys(question.nodes)]
    selector = parse(question.selector)
    if names := sorted(node.name for node in list_nodes(state) if selector.matches(node.labels)):
        return names
    raise Invalid(f'no node matches "{question.selector[:200]}"', "selector")


def is_control_plane(node: Node) -> bool:
    return any(label in node.labels for label in _CONTROL_PLANE_LABELS)


def set_cordon(run: Run, name: str, cordoned: bool) -> None:
    spec = with_cordon(run.after.get_manifest(("Node", "", name)), cordoned)["spec"]
    fields = {field: spec.get(field) for field in ("unschedulable", "taints")}
    run.change("patch", ("Node", "", name), {"spec": fields})


def add_copies(run: Run, originals: Iterable[str]) -> list[str]:
    """Add a healthy, empty copy of each node and return the names. They open once their DaemonSet pods are placed."""
    state, names = run.after, []
    numbers: dict[str, count[int]] = {}
    for original in originals:
        stem = original[:50].rstrip("-.")
        free = (f"{stem}-new-{number}" for number in numbers.setdefault(stem, count(1)))
        names.append(next(name for name in free if name not in state.cluster.infos))
        _add_copy(run, get_node(run.before, original), names[-1])
    if names:
        run.settle()
    for name in names:
        set_cordon(run, name, False)
    return names


def _add_copy(run: Run, node: Node, name: str) -> None:
    state, source = run.after, run.before
    own_names = {node.name, node.labels.get(HOSTNAME)}
    labels = {
        key: name
        if value in own_names and (key == HOSTNAME or key.endswith(("node", "nodename", "hostname")))
        else value
        for key, value in node.labels.items()
    }
    plain = msgspec.to_builtins(node)
    status = {field: value for field, value in plain.get("status", {}).items() if field not in ("images", "conditions")}
    manifest = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "spec": {"taints": [msgspec.to_builtins(one) for one in node.taints if one.key not in _TRANSIENT_TAINTS]},
        "status": status | {"conditions": [{"type": "Ready", "status": "True"}]},
    }
    run.add("Node", with_cordon(manifest, True))
    if drivers := source.cluster.get("CSINode", "", node.name):
        plain = msgspec.to_builtins(drivers)
        metadata = {"name": name, "annotations": drivers.annotations}
        run.add("CSINode", {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", **plain, "metadata": metadata})
    for one in copy_resource_slices(state, node.name, name):
        run.add("ResourceSlice", one)
    for pod in [info.pod for info in source.cluster.pods_on(node.name)]:
        if is_active(pod) and is_node_bound(pod) and (needs_copy(state, pod) or not pod.metadata.owner_references):
            copy: dict[str, Any] = reset_pod({"apiVersion": "v1", "kind": "Pod", **msgspec.to_builtins(pod)})
            copy["metadata"]["name"] = f"{pod.name[:180]}-{name}"
            copy["spec"] = pod_template(copy, name)["spec"] | {"nodeName": name}
            run.add("Pod", copy)
