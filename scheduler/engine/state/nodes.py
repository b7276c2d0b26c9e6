"""Cordoning, draining and deleting nodes, with the same effect wherever the request comes from."""

from typing import Any

from scheduler.engine.clock import LATEST_US, SECOND_US
from scheduler.engine.commands import DeleteNodes, DrainNodes, UpdateObject
from scheduler.engine.errors import Refused
from scheduler.engine.events import ScenarioLoaded
from scheduler.engine.objects import Pod
from scheduler.engine.objects.karpenter import NodeClaim
from scheduler.engine.scenario import DRAIN, ScenarioStep
from scheduler.engine.state import objects
from scheduler.engine.state.evictions import EvictionApi, PodEviction, plan_drain, plan_node_deletion
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.termination import evict_pods

CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
"""The taint of a cordoned node. Cordoning sets and removes it together with the field, in one update."""


RETRY_US, PATIENCE_US = 5 * SECOND_US, 120 * SECOND_US


def drain_nodes(state: SimulationState, command: DrainNodes) -> None:
    """Cordon all the nodes, then evict their pods. Raises Refused."""
    names = _check_names(state, command.names)
    for name in names:
        objects.update(state, UpdateObject("Node", with_cordon(state.get_manifest(("Node", "", name)), True)))
    for name in names:
        evict_from_node(state, name, ignore_budgets=command.ignore_budgets, grace_seconds=command.grace_seconds)


def evict_from_node(state: SimulationState, name: str, *, ignore_budgets: bool = False, grace_seconds: int = 0) -> None:
    """Evict the node's pods as far as the disruption budgets allow.

    Like kubectl, retry blocked evictions in five seconds, but only while other activity may let the budgets recover.
    """
    api = EvictionApi(state)
    evictions = plan_drain(state, name, ignore_budgets=ignore_budgets, api=api)
    evict_pods(state, _list_leaving(evictions), grace_seconds)
    api.save()
    due_us = state.work.next_us()
    is_busy = state.can_schedule or state.has_pods_in_backoff or (due_us or LATEST_US) < state.now_us + PATIENCE_US
    is_busy = is_busy or state.node_timers.is_awaited(state.now_us)
    if is_busy and any(one.fate == "blocked" for one in evictions):
        retry = ScenarioStep(state.now_us + RETRY_US, DRAIN, "Node", "", name, grace_seconds=grace_seconds)
        state.emit(ScenarioLoaded(f"drain {name}", [retry]))


def delete_nodes(state: SimulationState, command: DeleteNodes) -> None:
    """Delete the nodes and, as Karpenter and the garbage collector do, their NodeClaims and pods. Raises Refused."""
    for name in _check_names(state, command.names):
        evictions = plan_node_deletion(state, name)
        claims = (claim for claim in state.objects("NodeClaim") if isinstance(claim, NodeClaim))
        owners = [claim.name for claim in claims if claim.parsed_status.node_name == name and not claim.namespace]
        objects.remove(state, "Node", "", name)
        for owner in owners:
            objects.remove(state, "NodeClaim", "", owner, cause="node deleted", by=f"Node/{name}")
        evict_pods(state, _list_leaving(evictions), 0)


def _check_names(state: SimulationState, names: tuple[str, ...]) -> list[str]:
    for name in names:
        if state.cluster.get("Node", "", name) is None:
            raise Refused(f"Node {name} does not exist.")
    return list(dict.fromkeys(names))


def _list_leaving(evictions: list[PodEviction]) -> list[Pod]:
    return [eviction.pod for eviction in evictions if eviction.goes]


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
