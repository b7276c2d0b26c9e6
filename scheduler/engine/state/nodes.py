"""Cordoning, draining and deleting nodes, with the same effect wherever the request comes from."""

from collections.abc import Collection
from typing import Any

from scheduler.engine.clock import LATEST_US, SECOND_US
from scheduler.engine.commands import DeleteNodes, DrainNodes, UpdateObject
from scheduler.engine.errors import Refused
from scheduler.engine.events import DrainBlocked, DrainRetried, EvictionPlanned
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.karpenter import NodeClaim
from scheduler.engine.objects.pods import LEFT_TO_CONTROLLER, is_node_bound, uid_of
from scheduler.engine.state import objects
from scheduler.engine.state.drains import Drain
from scheduler.engine.state.evictions import EvictionApi, PodEviction, plan_node_deletion
from scheduler.engine.state.operator_pods import find_successor, switch_primaries
from scheduler.engine.state.policies import check_patch, explain_staying
from scheduler.engine.state.removal import remove
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import is_orphaned, never_stops
from scheduler.engine.state.termination import evict_pods
from scheduler.engine.values.endings import find_exit_node

CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
"""The taint of a cordoned node. Cordoning sets and removes it together with the field, in one update."""
_COLLECTION_US = 50 * SECOND_US  # the collector notices a missing node within 20 s, and then waits for 40 s


def drain_nodes(state: SimulationState, command: DrainNodes) -> None:
    """Cordon all the nodes, then evict their pods. Raises Refused and Denied."""
    names = _check_names(state, command.names)
    if command.order is None:
        for name in names:
            check_cordon(state, name)
        for name in names:
            objects.update(state, UpdateObject("Node", with_cordon(state.get_manifest(("Node", "", name)), True)))
        pods = [pod for name in names for pod in list_drained_pods(state, name)]
    else:
        pods = [pod for key in command.order if (pod := state.pod(key)) and pod.node_name in names]
    _mark_pods(state, pods, requeues=command.requeues)
    _try_evictions(state, pods, command.grace_seconds, ignore_budgets=command.ignore_budgets)


def check_cordon(state: SimulationState, name: str) -> None:
    """Raise Denied if an admission policy denies the cordon of the node."""
    check_patch(state, ("Node", "", name), {"spec": {"unschedulable": True}})


def _mark_pods(state: SimulationState, pods: list[Pod], *, requeues: bool) -> None:
    """Note on each pod whether it is left to its controller. A budget or a grace period may keep it for long."""
    if state.settings.controllers:
        return
    for pod in pods:
        is_left = not requeues and objects.has_simulated_controller(state, pod)
        if is_left != (LEFT_TO_CONTROLLER in pod.annotations):
            annotations = {LEFT_TO_CONTROLLER: "true" if is_left else None}
            objects.patch(state, "Pod", pod, {"metadata": {"annotations": annotations}})


def evict_from_node(state: SimulationState, name: str, *, ignore_budgets: bool = False, grace_seconds: int = 0) -> None:
    """Drain a node that is cordoned already."""
    _try_evictions(state, list_drained_pods(state, name), grace_seconds, ignore_budgets=ignore_budgets)


def list_drained_pods(state: SimulationState, name: str) -> list[Pod]:
    return [info.pod for info in state.cluster.pods_on(name) if not is_node_bound(info.pod)]


def list_blocked_pods(state: SimulationState, drain: Drain) -> list[Pod]:
    present = {uid_of(info.pod): info.pod for info in state.cluster.pods_on(drain.node)}
    return [present[uid] for uid in drain.uids if uid in present]


def list_stuck_pods(state: SimulationState, name: str) -> list[Pod]:
    """Return the Terminating pods for which a drain of the node waits without end."""
    return [pod for pod in list_drained_pods(state, name) if pod.is_terminating and never_stops(state, pod)]


def retry_drains(state: SimulationState) -> None:
    drains, waiting = state.node_timers.drains, dict[int, list[Pod]]()
    failed_uids: set[str] = set()
    while (name := drains.retries.first(state.now_us)) is not None:
        drain = drains.blocked[name]
        state.emit(DrainRetried(name))
        waiting.setdefault(drain.grace_seconds, []).extend(list_blocked_pods(state, drain))
        failed_uids.update(drain.failed_uids)
    for grace_seconds, pods in waiting.items():
        _try_evictions(state, pods, grace_seconds, failed_uids=failed_uids)


def list_unblocked_drains(state: SimulationState) -> list[str]:
    """Return the nodes whose drains would get further, or end, if they were retried now."""
    drains = state.node_timers.drains
    if not len(drains.retries):
        return []
    api, names = EvictionApi(state), []
    for name in drains.retries:
        drain = drains.blocked[name]
        pods = [pod for pod in list_blocked_pods(state, drain) if uid_of(pod) not in drain.failed_uids]
        if not pods or any(_would_change(state, api, pod) for pod in pods):
            names.append(name)
    return names


def _would_change(state: SimulationState, api: EvictionApi, pod: Pod) -> bool:
    return not api.check(pod) or api.has_several_budgets(pod) or find_successor(state, pod) is not None


def _try_evictions(
    state: SimulationState,
    pods: list[Pod],
    grace_seconds: int,
    *,
    ignore_budgets: bool = False,
    failed_uids: Collection[str] = (),
) -> None:
    """Evict the pods as far as the disruption budgets allow, and leave the others to later retries.

    Like kubectl, this gives up on a pod that a policy protects or that has several budgets. It has given up on
    `failed_uids` before.
    """
    switch_primaries(state, pods)
    api, leaving, blocked, failed = EvictionApi(state), [], dict[str, list[str]](), set(failed_uids)
    for pod in (state.pods[pod.key] for pod in pods):  # with their new roles
        if explain_staying(state, pod, is_eviction=not ignore_budgets):
            failed.add(uid_of(pod))
        if uid_of(pod) not in failed and (ignore_budgets or not api.evict(pod)):
            leaving.append(pod)
            continue
        blocked.setdefault(pod.node_name, []).append(uid_of(pod))
        if api.has_several_budgets(pod):
            failed.add(uid_of(pod))
    evict_pods(state, leaving, grace_seconds)
    api.save()
    for name, uids in blocked.items():
        present = {uid_of(info.pod) for info in state.cluster.pods_on(name)}  # one may have gone with its owner
        if staying := [uid for uid in uids if uid in present]:
            state.emit(DrainBlocked(name, staying, grace_seconds, [uid for uid in staying if uid in failed] or None))


def delete_nodes(state: SimulationState, command: DeleteNodes) -> None:
    """Delete the nodes and, as Karpenter and the garbage collector do, their NodeClaims and pods. Raises Refused."""
    for name in _check_names(state, command.names):
        evictions = plan_node_deletion(state, name)
        _remove_node(state, name)
        _mark_pods(state, _list_leaving(state, evictions), requeues=command.requeues)
        evict_pods(state, _list_leaving(state, evictions), 0)
        _remove_finished_pods(state, name)


def delete_node_gracefully(state: SimulationState, name: str) -> None:
    """Delete a node, and leave its pods to the garbage collector. Without grace periods, they go at once."""
    if not state.has_grace_periods or not state.settings.has_node_lifecycle:
        delete_nodes(state, DeleteNodes((name,)))
        return
    _remove_node(state, name)
    for pod in [info.pod for info in state.cluster.pods_on(name)]:
        state.emit(EvictionPlanned(pod.key, min(state.now_us + _COLLECTION_US, LATEST_US), is_orphaned=True))
    _remove_finished_pods(state, name)


def list_orphaned_pods(state: SimulationState) -> set[str]:
    """Return the keys of the pods whose timer in `node_timers.evictions` is for their deleted node, not for a taint."""
    return {key for key in state.node_timers.evictions if is_orphaned(state, state.pods[key])}


def collect_orphaned_pod(state: SimulationState, pod: Pod) -> None:
    """Delete a pod whose node is gone."""
    _mark_pods(state, [pod], requeues=True)
    evict_pods(state, [state.pods[pod.key]], 0)


def _remove_node(state: SimulationState, name: str) -> None:
    """Remove a node with its NodeClaims, but not its pods."""
    claims = (claim for claim in state.objects("NodeClaim") if isinstance(claim, NodeClaim))
    owners = [claim.name for claim in claims if claim.parsed_status.node_name == name and not claim.namespace]
    remove(state, "Node", "", name)
    for owner in owners:
        remove(state, "NodeClaim", "", owner, cause="node deleted", by=f"Node/{name}")


def _remove_finished_pods(state: SimulationState, name: str) -> None:
    for key in tuple(state.cluster.group_keys("Pod", find_exit_node).get(name, ())):
        if pod := state.pod(key):
            remove(state, *get_key("Pod", pod), cause="node deleted", by=f"Node/{name}")


def _check_names(state: SimulationState, names: tuple[str, ...]) -> list[str]:
    for name in names:
        if state.cluster.get("Node", "", name) is None:
            raise Refused(f"Node {name} does not exist.")
    return list(dict.fromkeys(names))


def _list_leaving(state: SimulationState, evictions: list[PodEviction]) -> list[Pod]:
    return [pod for eviction in evictions if eviction.goes and (pod := state.pod(eviction.pod.key))]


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
