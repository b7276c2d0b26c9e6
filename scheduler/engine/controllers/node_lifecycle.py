"""The node lifecycle and taint eviction controllers."""

from collections import defaultdict

import msgspec

from scheduler.engine.clock import LATEST_US, SECOND_US, to_rfc3339
from scheduler.engine.commands import OWN_GRACE_PERIOD
from scheduler.engine.controllers.creation import record_event
from scheduler.engine.controllers.kubelet import retry_pulls
from scheduler.engine.events import EvictionPlanned, NodeCheckPlanned, NodesChecked
from scheduler.engine.objects import Node, Pod, Taint, merge_patch
from scheduler.engine.objects.base import Manifest, get_controller, get_key
from scheduler.engine.objects.nodes import get_readiness, is_down
from scheduler.engine.objects.pods import PodCondition, build_condition_patch, get_ready_condition, is_active, is_static
from scheduler.engine.objects.pods import get_readiness as get_pod_readiness
from scheduler.engine.state import objects, termination
from scheduler.engine.state.bindings import confirm_binding
from scheduler.engine.state.drain_retries import retry_drains
from scheduler.engine.state.draining import continue_drain
from scheduler.engine.state.node_conditions import (
    UNREADY_TAINTS,
    NodeHealth,
    ZoneHealth,
    awaits_taint,
    derive_taints,
    find_unready_taint,
    is_out_of_service,
    measure_toleration,
    read_node_health,
)
from scheduler.engine.state.operator_pods import has_switchovers, switch_primaries
from scheduler.engine.state.policies import explain_staying
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import get_grace_seconds, get_pod_node, is_orphaned
from scheduler.engine.values.taints import NO_EXECUTE

TAINT_EVICTION = "TaintManagerEviction"
"""The reason of the event that is recorded when a pod's toleration ends."""
TAINT_NOT_TOLERATED = "TaintNotTolerated"
"""The reason instead if a new taint evicts a pod at once. Undo takes that back together with the taint."""
NODE_NOT_READY, NODE_READY = "NodeNotReady", "NodeReady"
"""The reasons of the Ready condition of a pod whose node has gone down, and has come back."""
DELETION_REFUSED = "podium.dev/deletion-refused"
"""A pod's annotation with the reason why admission keeps the node controllers from evicting it."""
_DISRUPTION = "DeletionByTaintManager"


def add_condition_taints(state: SimulationState, old: Node, manifest: Manifest) -> Manifest:
    """Return a node's new manifest with the taints that its changed conditions call for. Raises Invalid."""
    new = objects.decode_manifest("Node", manifest)
    assert isinstance(new, Node)
    taints = derive_taints(old, new)
    unready = find_unready_taint(old.taints)
    if unready and is_down(old) and _reports_ready(new) and state.has_grace_periods:  # the next check removes it
        taints = list(dict.fromkeys([*taints, unready]))
    return manifest if taints == new.taints else merge_patch(manifest, _build_taint_patch(taints))


def react_to_node(state: SimulationState, old: Node, name: str) -> None:
    """Act on a node that has just changed from `old`, which is empty for a new node."""
    new = state.cluster.get("Node", "", name)
    assert isinstance(new, Node)
    if not old.name and len(state.node_timers.evictions):  # a deleted node is back before its pods were collected
        for pod in _list_pods(state, new):
            if state.node_timers.evictions.get_due_us(pod.key) is not None:
                state.emit(EvictionPlanned(pod.key))
    if is_down(old) != is_down(new):
        _mark_pods(state, new)
        retry_pulls(state, _list_pods(state, new))
    may_resume = not old.name and any(awaits_taint(node) for node in objects.list_nodes(state) if node.taints)
    if may_resume or get_readiness(old) != get_readiness(new):
        _plan_check(state, state.now_us + max(state.settings.controller_us, 1))
    if _list_evicting_taints(old) != _list_evicting_taints(new):
        _check_tolerations(state, new, _list_pods(state, new))
    if is_out_of_service(new) and not is_out_of_service(old):
        for pod in _list_pods(state, new):
            if pod.is_terminating and pod.key in state.pods:
                termination.remove_stopped_pod(state, pod)


def is_behind_condition(state: SimulationState, node: Node) -> bool:
    """Return whether the node's Ready condition calls for a change of its pods, or of the taints that evict them."""
    pods = _list_pods(state, node)
    if _may_have_outdated_pods(node) and any(_plan_readiness(state, node, pod) for pod in filter(is_active, pods)):
        return True
    if not is_down(node):
        return _reports_ready(node) and any(taint.key in UNREADY_TAINTS.values() for taint in node.taints)
    coming = [Taint(UNREADY_TAINTS.get(get_readiness(node), ""), effect=NO_EXECUTE)]
    is_awaited = any(may_evict(pod) and measure_toleration(pod, coming) is not None for pod in pods)
    return is_awaited and not find_unready_taint(node.taints)


def resume_node(state: SimulationState, name: str) -> None:
    """Do what is left to do after a real node has gone down or come back."""
    node = state.cluster.get("Node", "", name)
    assert isinstance(node, Node)
    if (taints := derive_taints(msgspec.structs.replace(node, status=None), node)) != node.taints:
        _set_taints(state, node, taints)
    if _may_have_outdated_pods(node):
        _mark_pods(state, node)
    if is_down(node):
        _plan_check(state, state.now_us + max(state.settings.controller_us, 1))


def _may_have_outdated_pods(node: Node) -> bool:
    """Return whether a real node's pods can lag behind it. A kubelet that reports `False` still reports its pods."""
    return get_readiness(node) != "False"


def may_evict(pod: Pod) -> bool:
    """Return whether a NoExecute taint can evict the pod."""
    return is_active(pod) and not is_static(pod) and DELETION_REFUSED not in pod.annotations


def check_placed_pod(state: SimulationState, pod: Pod) -> None:
    """Evict a pod that has just got its node or other tolerations, or plan that, if a NoExecute taint calls for it."""
    node = get_pod_node(state, pod)
    if node is not None and node.spec.taints and state.settings.has_node_lifecycle:
        _check_tolerations(state, node, [pod], is_arrival=True)


def hold_for_node(state: SimulationState, pod: Pod) -> None:
    """Keep a pod that has just got its node unready until that node is ready."""
    node = get_pod_node(state, pod)
    if node is not None and is_down(node) and get_pod_readiness(pod) is not False:
        unready = PodCondition("Ready", "False", NODE_NOT_READY, last_transition_time=to_rfc3339(state.now_us))
        objects.patch(state, "Pod", pod, build_condition_patch(pod, unready))


def run_node_timers(state: SimulationState) -> None:
    while (timer := state.node_timers.find_next()) is not None and timer.due_us <= state.now_us:
        if timer.action == "check":
            _check_nodes(state)
        elif timer.action == "drain":
            retry_drains(state)
        elif timer.action == "turn":
            continue_drain(state, state.node_timers.drains.ends.first(state.now_us) or "")
        elif timer.action == "confirm":
            confirm_binding(state, state.pods[timer.pod])
        elif timer.action == "stop":
            termination.remove_stopped_pod(state, state.pods[timer.pod])
        elif is_orphaned(state, state.pods[timer.pod]):
            termination.evict_pods(state, [state.pods[timer.pod]], 0)
        else:
            _end_toleration(state, state.pods[timer.pod])


def _end_toleration(state: SimulationState, pod: Pod) -> None:
    key = get_key("Pod", pod)
    if denial := explain_staying(state, pod, is_eviction=False):  # as upstream, it soon gives up
        state.emit(EvictionPlanned(pod.key))
        record_event(state, key, "Warning", "FailedDelete", denial)
        return
    _evict(state, pod, TAINT_EVICTION)


def _check_nodes(state: SimulationState) -> None:
    """Give the next unready node of each zone its NoExecute taint. Ready nodes lose it, and all do if none is ready."""
    state.emit(NodesChecked())
    health, zones = ZoneHealth(state.cluster), defaultdict(list)
    for name, found in read_node_health(state.cluster).items():
        if found.is_down:
            zones[found.zone].append((name, found))
        if found.unready_taint and (health.is_all_down or (not found.is_down and _reports_ready(found.node))):
            _set_taints(state, found.node, [taint for taint in found.node.taints if taint is not found.unready_taint])
    down_seqs = state.node_timers.down_seqs
    if has_switchovers(state):
        switch_primaries(state, [info.pod for name in down_seqs for info in state.cluster.pods_on(name)], down_seqs)
    for zone, down in zones.items():
        down.sort(key=lambda named: down_seqs.get(named[0], 0))
        seconds, why_not = health.find_interval(zone)
        if not why_not:
            _taint_next_node(state, [found for _, found in down], seconds * SECOND_US)


def _taint_next_node(state: SimulationState, down: list[NodeHealth], interval_us: int) -> None:
    waiting = [found.node for found in down if found.awaits_taint]
    times_us = [found.tainted_us for found in down if found.tainted_us and found.tainted_us <= state.now_us]
    turn_us = max(times_us) + interval_us if times_us else state.now_us
    if waiting and turn_us <= state.now_us:
        node, turn_us = waiting.pop(0), state.now_us + interval_us
        taint = Taint(UNREADY_TAINTS[get_readiness(node)], effect=NO_EXECUTE, time_added=to_rfc3339(state.now_us))
        _set_taints(state, node, [*node.taints, taint])
    if waiting:
        _plan_check(state, turn_us)


def _reports_ready(node: Node) -> bool:
    conditions = (node.status and node.status.conditions) or ()
    return not is_down(node) and any(condition.type == "Ready" for condition in conditions)


def _plan_check(state: SimulationState, due_us: int) -> None:
    if due_us < (state.node_timers.check_us or LATEST_US):
        state.emit(NodeCheckPlanned(due_us))


def _set_taints(state: SimulationState, node: Node, taints: list[Taint]) -> None:
    objects.patch(state, "Node", node, _build_taint_patch(taints))
    react_to_node(state, node, node.name)


def _build_taint_patch(taints: list[Taint]) -> Manifest:
    return {"spec": {"taints": msgspec.to_builtins(taints) or None}}


def _mark_pods(state: SimulationState, node: Node) -> None:
    """Mark the pods of a node that has gone down as not ready, and the same pods as ready when it is back."""
    for pod in filter(is_active, _list_pods(state, node)):
        if condition := _plan_readiness(state, node, pod):
            objects.patch(state, "Pod", pod, build_condition_patch(pod, condition))


def _plan_readiness(state: SimulationState, node: Node, pod: Pod) -> PodCondition | None:
    """Return the Ready condition that the node's readiness gives the pod, or None if the pod keeps its own."""
    if pod.key in state.unmarked_pods:
        return None
    if is_down(node) and get_pod_readiness(pod) is not False:
        return PodCondition("Ready", "False", NODE_NOT_READY, last_transition_time=to_rfc3339(state.now_us))
    if not is_down(node) and _is_unready_for_node(pod):
        return PodCondition("Ready", "True", NODE_READY, last_transition_time=to_rfc3339(state.now_us))
    return None


def _is_unready_for_node(pod: Pod) -> bool:
    """The real node controller gives no reason, and leaves the condition ContainersReady true."""
    ready = get_ready_condition(pod)
    if ready is None or ready.status == "True" or ready.reason:
        return ready is not None and ready.reason == NODE_NOT_READY
    conditions = (pod.status and pod.status.conditions) or ()
    return any((condition.type, condition.status) == ("ContainersReady", "True") for condition in conditions)


def _check_tolerations(state: SimulationState, node: Node, pods: list[Pod], *, is_arrival: bool = False) -> None:
    """Evict the pods, or plan or cancel that. As upstream, a further taint does not move a planned eviction."""
    for pod in pods:
        if not may_evict(pod) or pod.key not in state.pods:
            continue
        seconds = measure_toleration(pod, node.taints)
        is_planned = state.node_timers.evictions.get_due_us(pod.key) is not None
        if seconds is None or state.now_us + seconds * SECOND_US > LATEST_US:
            if is_planned:
                state.emit(EvictionPlanned(pod.key))
        elif not seconds and not is_arrival and not _leaves_late(state, pod):
            if not explain_staying(state, pod, is_eviction=False):
                _evict(state, pod, TAINT_NOT_TOLERATED)
        elif not is_planned:
            due_us = state.now_us + max(seconds * SECOND_US, state.settings.controller_us, 1)
            state.emit(EvictionPlanned(pod.key, due_us, repeats=is_arrival and get_controller(pod) is not None))


def _leaves_late(state: SimulationState, pod: Pod) -> bool:
    """Return whether the pod would be gone at once, although a real scheduler sees the taint before the deletion."""
    return state.has_grace_periods and not get_grace_seconds(pod)


def _evict(state: SimulationState, pod: Pod, reason: str) -> None:
    record_event(state, get_key("Pod", pod), "Normal", reason, f"Evicted for a NoExecute taint of {pod.node_name}.")
    termination.evict_pods(state, [pod], 0 if pod.key in state.removable_pods else OWN_GRACE_PERIOD, _DISRUPTION)


def _list_evicting_taints(node: Node) -> set[tuple[str, str]]:
    return {(taint.key, taint.value or "") for taint in node.taints if taint.effect == NO_EXECUTE}


def _list_pods(state: SimulationState, node: Node) -> list[Pod]:
    return [state.pods[info.pod.key] for info in state.cluster.pods_on(node.name)]
