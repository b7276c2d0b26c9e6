"""Times and removes the empty nodes of either autoscaler."""

from collections.abc import Iterable

from scheduler.engine.clock import LATEST_US, parse_time, to_rfc3339
from scheduler.engine.commands import UpdateObject
from scheduler.engine.events import ReconcilePlanned
from scheduler.engine.objects import Node, ObjectKey, merge_patch
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.state import objects
from scheduler.engine.state.node_copies import EMPTY_SINCE, LAUNCHED_BY, STARTING
from scheduler.engine.state.nodes import delete_node
from scheduler.engine.state.removal import remove
from scheduler.engine.state.state import SimulationState


def is_fresh(node: Node) -> bool:
    """Return whether an autoscaler added the node and it is in order. If it were removed, it would be added again."""
    is_retired = (node.spec.unschedulable and STARTING not in node.annotations) or is_down(node)
    return LAUNCHED_BY in node.annotations and not is_retired


def track_emptiness(state: SimulationState, node: Node, is_empty: bool) -> int | None:
    """Note on the node since when it has been seen empty, and return that time."""
    since_us = parse_time(node.annotations.get(EMPTY_SINCE))
    if is_empty == (since_us is not None):
        return since_us
    fields = {"metadata": {"annotations": {EMPTY_SINCE: to_rfc3339(state.now_us) if is_empty else None}}}
    objects.update(state, UpdateObject("Node", merge_patch(state.get_manifest(("Node", "", node.name)), fields)))
    return state.now_us if is_empty else None


def plan_removal(state: SimulationState, key: ObjectKey, times_us: Iterable[int]) -> None:
    """Plan the autoscaler's pass for the earliest of these times, unless it has an earlier one."""
    due_us = state.work.reconciles.get_due_us(key) or LATEST_US
    if (first_us := min(times_us, default=due_us)) < due_us:
        state.emit(ReconcilePlanned(*key, first_us))


def remove_empty_node(state: SimulationState, node: Node) -> None:
    for pod in [info.pod for info in state.cluster.pods_on(node.name) if info.pod.is_terminating]:
        remove(state, *get_key("Pod", pod), cause="node deleted", by=f"Node/{node.name}")
    delete_node(state, node.name, is_forced=True, is_immediate=True)
