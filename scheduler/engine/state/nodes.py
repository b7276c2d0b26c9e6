"""Cordons and deletes nodes, with the same effect wherever the request comes from."""

from collections.abc import Iterable
from typing import Any

from scheduler.engine.clock import LATEST_US, SECOND_US
from scheduler.engine.errors import Refused
from scheduler.engine.events import EvictionPlanned
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.karpenter import NodeClaim
from scheduler.engine.state.policies import check_patch
from scheduler.engine.state.removal import remove
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import is_orphaned
from scheduler.engine.state.termination import evict_pods, leave_to_controllers
from scheduler.engine.values.endings import find_exit_node

CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
"""The taint of a cordoned node. Cordoning sets and removes it together with the field, in one update."""
_COLLECTION_US = 50 * SECOND_US  # the collector notices a missing node within 20 s, and then waits for 40 s


def check_cordon(state: SimulationState, name: str) -> None:
    """Raise Denied if an admission policy denies the cordon of the node."""
    check_patch(state, ("Node", "", name), {"spec": {"unschedulable": True}})


def delete_node(state: SimulationState, name: str, *, is_forced: bool = False, is_immediate: bool = False) -> None:
    """Delete a node, and leave its pods to the garbage collector. They go at once if forced or without grace periods.

    Unless it `is_immediate`, a node with a finalizer only becomes Terminating. Raises Refused.
    """
    pods = [info.pod for info in state.cluster.pods_on(name)]
    if not remove_node(state, name, is_immediate=is_immediate):
        return
    pods = [pod for pod in pods if pod.key in state.pods]
    leave_to_controllers(state, pods)
    if is_forced or not state.has_grace_periods:
        evict_pods(state, [state.pods[pod.key] for pod in pods], 0)
    else:
        for pod in pods:
            await_collection(state, pod)
    remove_finished_pods(state, name)


def await_collection(state: SimulationState, pod: Pod) -> None:
    """Leave a pod whose node is gone to the garbage collector."""
    state.emit(EvictionPlanned(pod.key, min(state.now_us + _COLLECTION_US, LATEST_US), is_orphaned=True))


def list_orphaned_pods(state: SimulationState) -> set[str]:
    """Return the keys of the pods whose timer in `node_timers.evictions` is for their deleted node, not for a taint."""
    return {key for key in state.node_timers.evictions if is_orphaned(state, state.pods[key])}


def remove_node(state: SimulationState, name: str, *, is_immediate: bool) -> bool:
    """Remove a node with its NodeClaims, but not its pods. Return whether it is gone."""
    node = state.cluster.get("Node", "", name)
    owners = [claim.name for claim in list_node_claims(state, node)] if isinstance(node, Node) else []
    remove(state, "Node", "", name, is_immediate=is_immediate)
    if state.cluster.get("Node", "", name):
        return False
    for owner in owners:
        remove(state, "NodeClaim", "", owner, cause="node deleted", by=f"Node/{name}")
    return True


def list_node_claims(state: SimulationState, node: Node) -> list[NodeClaim]:
    claims = (claim for claim in state.objects("NodeClaim") if isinstance(claim, NodeClaim))
    return [claim for claim in claims if claim.is_for(node) and not claim.namespace]


def remove_finished_pods(state: SimulationState, name: str) -> None:
    for key in tuple(state.cluster.group_keys("Pod", find_exit_node).get(name, ())):
        if pod := state.pod(key):
            remove(state, *get_key("Pod", pod), cause="node deleted", by=f"Node/{name}")


def check_names(state: SimulationState, names: Iterable[str]) -> list[str]:
    """Return each of the names once. Raises Refused if one is not a node's."""
    distinct = list(dict.fromkeys(names))
    for name in distinct:
        if state.cluster.get("Node", "", name) is None:
            raise Refused(f"Node {name} does not exist.")
    return distinct


def with_cordon(manifest: dict[str, Any], cordoned: bool) -> dict[str, Any]:
    """Return a copy of the node's manifest with `spec.unschedulable` and the matching taint
    both set or both removed.
    """
    before = manifest.get("spec") or {}
    spec = {name: value for name, value in before.items() if name not in ("unschedulable", "taints")}
    taints = [one for one in before.get("taints") or [] if not _is_cordon(one)]
    if cordoned:
        spec["unschedulable"] = True
        taints.append(dict(CORDON))
    return {**manifest, "spec": {**spec, "taints": taints} if taints else spec}


def _is_cordon(taint: dict[str, Any]) -> bool:
    return all(taint.get(name) == value for name, value in CORDON.items())
