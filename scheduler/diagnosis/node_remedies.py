"""The remedies for a node whose kubelet has stopped reporting, with the edits that simulate them."""

import shlex

import msgspec

from scheduler.analysis.causes import Remedy
from scheduler.engine.formatting import list_names
from scheduler.engine.framework.fixes.change import Clone, Delete, Patch, Put
from scheduler.engine.framework.fixes.manifests import name_copy
from scheduler.engine.objects import Node
from scheduler.engine.objects.base import get_controller, get_key
from scheduler.engine.objects.kinds import identify
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.state.node_conditions import OUT_OF_SERVICE, UNREADY_TAINTS
from scheduler.engine.state.state import SimulationState
from scheduler.engine.volumes.zones import get_zone
from scheduler.fixes.kubectl import format_kubectl

_TAINTS = ("spec", "taints")
_READY = Put(("status", "conditions"), [{"type": "Ready", "status": "True"}])
_RUNNING = Put(("status", "phase"), "Running")


def format_taint_command(node: Node, change: str) -> str:
    return shlex.join(["kubectl", "taint", "node", "--", node.name, change])


def suggest_node_remedies(state: SimulationState, node: Node) -> tuple[Remedy, ...]:
    """Return the remedies: to bring the node back, to replace it, and to release its pods."""
    key, pods = identify("Node", node), [info.pod for info in state.cluster.pods_on(node.name)]
    taints = msgspec.to_builtins(list(node.taints))
    recovery = (
        Put(_TAINTS, [taint for taint in taints if taint["key"] not in UNREADY_TAINTS.values()]),
        _READY,
    )
    resumed = (
        Delete(get_key("Pod", pod)) if pod.is_terminating else Patch(get_key("Pod", pod), (_RUNNING, _READY))
        for pod in pods
    )
    assumption = "This assumes that its pods become ready again."
    restore = Remedy(
        f"Bring `{node.name}` and its kubelet back",
        risks=(assumption,),
        edits=(Patch(key, recovery), *resumed),
        is_recovery=True,
    )
    bare = [pod.key for pod in pods if get_controller(pod) is None and not is_node_bound(pod)]
    losses = [f"No controller recreates {list_names(bare)}."] if bare else []
    place = f" in zone `{zone}`" if (zone := get_zone(node)) else ""
    replace = Remedy(
        f"If the machine no longer exists, delete its Node object, which releases its pods, "
        f"and add a node like it{place}",
        "medium",
        ("If the Node is deleted while the machine still runs, two pods can write to one volume.", *losses),
        (format_kubectl("delete", key),),
        (
            Clone(key, name_copy(state.cluster.objects["Node"], node.name)),
            *(Delete(get_key("Pod", pod)) for pod in pods),
            Delete(key),
        ),
    )
    taint = {"key": OUT_OF_SERVICE, "value": "nodeshutdown", "effect": "NoExecute"}
    released = (Delete(get_key("Pod", pod)) for pod in pods if not is_node_bound(pod))
    give_up = Remedy(
        f"If `{node.name}` is powered off or gone, mark it out of service, so that its pods and volumes are released",
        "high",
        (
            "If the machine still runs, two pods can write to one volume. Remove the taint when the node is repaired.",
            *losses,
        ),
        (format_taint_command(node, "{key}={value}:{effect}".format(**taint)),),
        (
            Patch(key, (Put(_TAINTS, [*(other for other in taints if other["key"] != OUT_OF_SERVICE), taint]),)),
            *released,
        ),
    )
    return restore, replace, give_up
