"""Drains a deleted node that has Karpenter's finalizer, and then removes it.

Source: kubernetes-sigs/karpenter pkg/controllers/node/termination, and nodeclaim/lifecycle for a deleted NodeClaim.
"""

from collections.abc import Collection
from typing import NamedTuple

from scheduler.engine.admission.admission import SYSTEM_PRIORITIES
from scheduler.engine.clock import LATEST_US, SECOND_US, duration_us, parse_time
from scheduler.engine.commands import OWN_GRACE_PERIOD, UpdateObject
from scheduler.engine.events import TerminationPlanned
from scheduler.engine.objects import KubernetesObject, Node, Pod, merge_patch
from scheduler.engine.objects.base import to_json_data
from scheduler.engine.objects.karpenter import DISRUPTED_TAINT, TERMINATION_FINALIZER, NodeClaim
from scheduler.engine.objects.nodes import get_readiness
from scheduler.engine.objects.pods import is_daemon, is_static, is_stopping, uid_of
from scheduler.engine.state import objects
from scheduler.engine.state.autoscaler_presence import explain_stopped
from scheduler.engine.state.do_not_disrupt import DO_NOT_DISRUPT, find_protection_end_us, forbids_disruption
from scheduler.engine.state.draining import drain_pods, try_evictions
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.finalizers import list_finalizers, list_foreign_finalizers, mark_held, mark_resumed
from scheduler.engine.state.nodes import delete_node, list_node_claims
from scheduler.engine.state.operator_pods import find_successor
from scheduler.engine.state.policies import explain_staying
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import get_grace_seconds
from scheduler.engine.state.termination import leave_to_controllers
from scheduler.engine.state.work import KARPENTER
from scheduler.engine.values.taints import is_tolerated

_DEADLINE = "karpenter.sh/nodeclaim-termination-timestamp"
_STUCK_US = 60 * SECOND_US  # Karpenter waits this long for a pod after its grace period


class _Pass(NamedTuple):
    """What Karpenter finds on a deleted node now.

    It waits for the `awaited` pods. Of those, it deletes the `overdue` ones whatever their budgets say, and tries to
    evict the `evictable` ones. `due_us` is when time alone changes that, and `deadline_us` when all must be gone.
    """

    awaited: list[Pod]
    overdue: list[Pod]
    evictable: list[Pod]
    due_us: int | None
    deadline_us: int | None


def has_termination_finalizer(found: KubernetesObject) -> bool:
    return TERMINATION_FINALIZER in list_finalizers(found)


def needs_termination(node: Node) -> bool:
    """Return whether Karpenter drains the node once it is deleted. An unreachable node's machine counts as gone."""
    return has_termination_finalizer(node) and get_readiness(node) != "Unknown"


def find_claimed_node(state: SimulationState, claim: KubernetesObject | None) -> Node | None:
    """Return the node that Karpenter deletes before it lets this deleted object go, if that is a NodeClaim."""
    if not isinstance(claim, NodeClaim) or not has_termination_finalizer(claim):
        return None
    return next((node for node in objects.list_nodes(state) if claim.is_for(node)), None)


def begin_termination(state: SimulationState, node: Node) -> None:
    """Make the node and its NodeClaims Terminating, taint it, and evict its first pods."""
    if node.name in state.node_timers.drains.terminations:
        return
    _mark_deleted(state, node)
    continue_termination(state, node.name, _list_uids(state, node.name))


def resume_termination(state: SimulationState, name: str) -> None:
    """Take over a node that a real cluster has deleted. Karpenter's first pass comes a moment later."""
    node = _get_node(state, name)
    for kind, found in (("Node", node), *(("NodeClaim", claim) for claim in list_node_claims(state, node))):
        if found.metadata.deletion_timestamp:
            mark_resumed(state, kind, found)
    _mark_deleted(state, _get_node(state, name))
    state.emit(TerminationPlanned(name, _list_uids(state, name), state.now_us + max(state.settings.controller_us, 1)))


def _list_uids(state: SimulationState, name: str) -> list[str]:
    return [uid_of(info.pod) for info in state.cluster.pods_on(name)]


def _mark_deleted(state: SimulationState, node: Node) -> None:
    key = ("Node", "", node.name)
    mark_held(state, "Node", node, "", "")
    for claim in list_node_claims(state, node):
        mark_held(state, "NodeClaim", claim, "node deleted", f"Node/{node.name}")
    if not any((taint.key, taint.effect) == (DISRUPTED_TAINT.key, DISRUPTED_TAINT.effect) for taint in node.taints):
        manifest = state.get_manifest(key)
        others = (manifest.get("spec") or {}).get("taints") or ()
        taints = [*(one for one in others if one.get("key") != DISRUPTED_TAINT.key), to_json_data(DISRUPTED_TAINT)]
        objects.update(state, UpdateObject("Node", merge_patch(manifest, {"spec": {"taints": taints}})))


def continue_termination(state: SimulationState, name: str, uids: Collection[str]) -> None:
    """Evict what is due of the pods with these UIDs, or remove the node if none of them is awaited any more.

    Later arrivals go with the node: a pod that names its node would otherwise be evicted and replaced for ever.
    """
    node = _get_node(state, name)
    if explain_stopped(state, KARPENTER):
        state.emit(TerminationPlanned(name, list(uids)))
        return
    found = _plan_pass(state, node, uids)
    if not found.awaited:
        _remove_finalizer(state, node)
        return
    state.emit(TerminationPlanned(name, list(map(uid_of, found.awaited)), found.due_us))
    leave_to_controllers(state, found.overdue)
    for pod in found.overdue:
        if pod.key in state.pods:
            try_evictions(state, [pod], _shorten_grace(state, pod, found.deadline_us or 0), ignore_budgets=True)
    drain_pods(state, [pod for pod in found.evictable if pod.key in state.pods])


def would_continue(state: SimulationState, api: EvictionApi, name: str) -> bool:
    """Return whether the node's termination would get further now, or has a time at which it does."""
    if explain_stopped(state, KARPENTER):
        return False
    termination = state.node_timers.drains.terminations[name]
    found = _plan_pass(state, _get_node(state, name), termination.uids)
    if not found.awaited or found.overdue or found.due_us is not None:
        return True
    allowed = (pod for pod in found.evictable if not explain_staying(state, pod, is_eviction=True))
    return any(not api.check(pod) or find_successor(state, pod) is not None for pod in allowed)


def explain_termination(state: SimulationState, name: str) -> str:
    """Return a clause on why Karpenter has not removed the deleted node."""
    if explain_stopped(state, KARPENTER):
        return "Karpenter does not run"
    found = _plan_pass(state, _get_node(state, name), state.node_timers.drains.terminations[name].uids)
    for pod in found.awaited:
        if not pod.is_terminating and forbids_disruption(pod, state.now_us):
            return f"Pod {pod.key} is annotated {DO_NOT_DISRUPT}"
    api = EvictionApi(state)
    for pod in found.evictable:
        if why := explain_staying(state, pod, is_eviction=True) or api.check(pod):
            return f"Pod {pod.key} cannot be evicted: {why}"
    return "Karpenter is draining it"


def _get_node(state: SimulationState, name: str) -> Node:
    node = state.cluster.get("Node", "", name)
    assert isinstance(node, Node)
    return node


def _plan_pass(state: SimulationState, node: Node, uids: Collection[str]) -> _Pass:
    now_us, deadline_us = state.now_us, _find_deadline_us(state, node)
    present = (info.pod for info in state.cluster.pods_on(node.name)) if needs_termination(node) else ()
    awaited = [pod for pod in present if uid_of(pod) in uids and _is_awaited(pod, now_us, deadline_us)]
    times_us, overdue, graceful = [deadline_us], [], []
    for pod in awaited:
        if deadline_us is not None and not is_stopping(pod):
            times_us.append(last_us := deadline_us - get_grace_seconds(pod) * SECOND_US)
            if last_us <= now_us and _may_delete(state, pod):
                overdue.append(pod)
                continue
        graceful.append(pod)
    first = min(map(_rank_pod, graceful), default=None)
    running = [pod for pod in graceful if _rank_pod(pod) == first and not is_stopping(pod)]
    times_us += map(find_protection_end_us, running)
    evictable = [pod for pod in running if pod.is_terminating or not forbids_disruption(pod, now_us)]
    due_us = min((at_us for at_us in times_us if at_us is not None and now_us < at_us <= LATEST_US), default=None)
    return _Pass(awaited, overdue, evictable, due_us, deadline_us)


def _is_awaited(pod: Pod, now_us: int, deadline_us: int | None) -> bool:
    if is_static(pod) or is_tolerated(DISRUPTED_TAINT, pod.spec.tolerations or ()):
        return False
    if (end_us := parse_time(pod.metadata.deletion_timestamp)) is None:
        return True
    return now_us <= end_us + _STUCK_US and (
        deadline_us is None or now_us < deadline_us or end_us <= now_us + SECOND_US
    )


def _rank_pod(pod: Pod) -> tuple[bool, bool]:
    """Return the pod's place in the drain. Critical pods go after all others, and daemons last among either."""
    return pod.spec.priority_class_name in SYSTEM_PRIORITIES, is_daemon(pod)


def _may_delete(state: SimulationState, pod: Pod) -> bool:
    is_denied = explain_staying(state, pod, is_eviction=False)
    return not is_denied and EvictionApi(state).webhook.find_refusing(pod, "DELETE") is None


def _find_deadline_us(state: SimulationState, node: Node) -> int | None:
    """Return when the `terminationGracePeriod` of the node's NodeClaim ends, or None if it has none."""
    for claim in list_node_claims(state, node):
        if (deadline_us := parse_time(claim.annotations.get(_DEADLINE))) is not None:
            return deadline_us
        period_us = duration_us(claim.parsed.termination_grace_period or "Never")
        if period_us is not None and (since_us := parse_time(claim.metadata.deletion_timestamp)) is not None:
            return since_us + period_us
    return None


def _shorten_grace(state: SimulationState, pod: Pod, deadline_us: int) -> int:
    """Return the grace period with which the pod is gone by the deadline, or a second from now."""
    seconds = max((deadline_us - state.now_us) // SECOND_US, 1)
    return seconds if state.has_grace_periods and seconds < get_grace_seconds(pod) else OWN_GRACE_PERIOD


def _remove_finalizer(state: SimulationState, node: Node) -> None:
    if list_foreign_finalizers(node):
        others = [name for name in list_finalizers(node) if name != TERMINATION_FINALIZER]
        objects.patch(state, "Node", node, {"metadata": {"finalizers": others}})
    else:
        delete_node(state, node.name)
