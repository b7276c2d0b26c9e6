"""Finds the NodePools that can add no node, because the cluster knows no instance type that they allow."""

from scheduler.analysis.autoscaling.pool_answers import ask_karpenter
from scheduler.analysis.autoscaling.refusals import list_label_conflicts, read_pool_labels
from scheduler.engine.autoscalers.karpenter.catalog import get_catalog
from scheduler.engine.autoscalers.karpenter.instance_types import find_instance_types
from scheduler.engine.autoscalers.karpenter.node_pools import list_pools
from scheduler.engine.objects import Pod
from scheduler.engine.objects.karpenter import NodePool
from scheduler.engine.queue.entry import GATED
from scheduler.engine.state.state import SimulationState


def lacks_types(state: SimulationState, pool: NodePool) -> bool:
    """The state need not have the pool yet."""
    others = [other for other in list_pools(state) if other.name != pool.name]
    types = find_instance_types(state, [*others, pool])[pool.name]
    return not get_catalog(types).match(read_pool_labels(pool).values())


def find_typeless_pool(state: SimulationState, pod: Pod) -> str:
    """Return the name of a pool without types that might take an unschedulable pod if it had some, or ""."""
    queued = state.queued(pod.key)
    if not state.cluster.objects.get("NodePool") or queued is None or queued.place == GATED:
        return ""
    if not any(lacks_types(state, pool) for pool in list_pools(state) if not list_label_conflicts(pool, pod)):
        return ""  # without a round of Karpenter, which is costly
    answer = ask_karpenter(state, pod)
    if answer is None or answer.caveat is None or answer.caveat.code != "unseen-types":
        return ""
    nearest = answer.refusals[0]
    return nearest.pool if nearest.code == "no-types" else ""
