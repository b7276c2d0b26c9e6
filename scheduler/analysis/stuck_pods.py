"""Finds the pods that stay Terminating, because their kubelets do not confirm that they have stopped."""

from collections.abc import Sequence

from scheduler.analysis.lost_nodes import list_lost_nodes
from scheduler.engine.formatting import count, list_names
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.pods import DELETION_CAUSE, is_stopping
from scheduler.engine.state.draining import list_stuck_pods
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import describe_node_failure, never_stops


def list_undrainable_pods(state: SimulationState) -> list[Pod]:
    """Return the pods that stay Terminating on cordoned nodes, by node."""
    nodes = (state.cluster.get("Node", "", name) for name in sorted(list_lost_nodes(state)))
    cordoned = (node.name for node in nodes if isinstance(node, Node) and node.spec.unschedulable)
    return [pod for name in cordoned for pod in list_stuck_pods(state, name)]


def list_stuck_deletions(before: SimulationState, after: SimulationState) -> list[Pod]:
    """Return the pods that were deleted, not evicted, between the states, on nodes that were down already."""
    old = (info.pod for name in sorted(list_lost_nodes(before)) for info in before.cluster.pods_on(name))
    pods = filter(None, (after.pod(pod.key) for pod in old if not pod.is_terminating))
    return [
        pod
        for pod in pods
        if is_stopping(pod) and pod.annotations[DELETION_CAUSE] != "evicted" and never_stops(after, pod)
    ]


def explain_stuck_pods(state: SimulationState, pods: Sequence[Pod]) -> str:
    """Return a clause with markup, such as "`db-0` stays Terminating, because `a` is unreachable"."""
    nodes = sorted({pod.node_name for pod in pods})
    subject = count(len(pods), "pod stays", "pods stay") if pods[1:] else f"{list_names([pods[0].name])} stays"
    place = count(len(nodes), "node is", "nodes are") if nodes[1:] else f"{list_names(nodes)} is"
    return f"{subject} Terminating, because {place} {describe_node_failure(state, *pods)}"
