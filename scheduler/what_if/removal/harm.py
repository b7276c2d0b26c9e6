"""Finds the harm that removing a node would do, or may do, although no rule of its autoscaler forbids that."""

from collections.abc import Iterator

from scheduler.engine.autoscalers.cluster_autoscaler.flags import EXPENDABLE_BELOW
from scheduler.engine.autoscalers.cluster_autoscaler.scale_down_rules import SAFE_TO_EVICT
from scheduler.engine.objects import Node, ObjectKey, Pod
from scheduler.engine.objects.base import get_controller
from scheduler.engine.objects.described import has_unknown_owner
from scheduler.engine.objects.pods import is_active, is_node_bound
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.job_failures import check_job
from scheduler.engine.state.objects import has_matching_profile
from scheduler.engine.state.owners import controller_of, is_orphan
from scheduler.engine.state.work import KARPENTER
from scheduler.what_if.drain import is_unreachable
from scheduler.what_if.run import needs_copy
from scheduler.what_if.unknowns import judge_controller


def needs_room(pod: Pod, owner: ObjectKey | None = None, cutoff: int = EXPENDABLE_BELOW) -> bool:
    """Return whether the pod must run elsewhere if this autoscaler removes its node. Karpenter gives up no pod."""
    if not is_active(pod) or is_node_bound(pod):
        return False
    is_disposable = is_orphan(pod) and pod.annotations.get(SAFE_TO_EVICT) == "true"
    return owner == KARPENTER or (pod.priority >= cutoff and not is_disposable)


def find_harm(state: Simulation, node: Node, owner: ObjectKey | None) -> str:
    """Return a clause on the first pod that its eviction may harm, or "". Pods without a controller go first."""
    pods = [info.pod for info in state.cluster.pods_on(node.name) if needs_room(info.pod, KARPENTER)]
    for pod in sorted(pods, key=is_orphan, reverse=True):
        if harm := next(_list_harm(state, node, pod, owner), ""):
            return f"Pod {pod.key} {harm}"
    return ""


def _list_harm(state: Simulation, node: Node, pod: Pod, owner: ObjectKey | None) -> Iterator[str]:
    safe = None if owner == KARPENTER else pod.annotations.get(SAFE_TO_EVICT)
    if is_unreachable(node):
        yield "cannot be evicted, because the node is unreachable"
    if safe in ("false", "on-completion"):
        yield f"is annotated {SAFE_TO_EVICT}={safe}, which cluster-autoscaler ignores in this case"
    if not needs_room(pod, owner):
        return
    if has_unknown_owner(pod):
        yield "has an unknown owner"
    elif (controller := get_controller(pod)) is None:
        yield "has no controller, so it will be evicted and lost with the node"
    elif safe != "true" and needs_copy(state, pod) and (owner is None or judge_controller(state, pod)):
        yield f"belongs to {controller.kind} {controller.name}, which is not simulated or not in the input"
    if not has_matching_profile(state, pod):
        yield f"uses the scheduler {pod.spec.scheduler_name}, which is not simulated"
    if key := controller_of(pod):
        for text in filter(None, check_job(state, key, 1, never_terminate=False)):
            yield f"belongs to a Job. {text.removesuffix('.')}"
