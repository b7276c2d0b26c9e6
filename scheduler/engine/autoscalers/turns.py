"""Gives a node autoscaler its turn."""

from collections.abc import Callable
from typing import Any

from scheduler.engine.autoscalers.cluster_autoscaler.controller import run_scale_up
from scheduler.engine.autoscalers.karpenter.lifecycle import advance_claim
from scheduler.engine.autoscalers.karpenter.provisioner import provision_nodes
from scheduler.engine.autoscalers.node_starts import finish_start
from scheduler.engine.objects import ObjectKey
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.work import CLUSTER_AUTOSCALER, KARPENTER, KARPENTER_DISRUPTION, SCALE_DOWN

_LAUNCHERS: dict[str, Callable[[SimulationState, ObjectKey, Any], int]] = {
    "Node": finish_start,
    "NodeClaim": advance_claim,
}
_AUTOSCALERS: dict[ObjectKey, Callable[[SimulationState], int]] = {
    KARPENTER: provision_nodes,
    KARPENTER_DISRUPTION: provision_nodes,
    CLUSTER_AUTOSCALER: run_scale_up,
    SCALE_DOWN: run_scale_up,
}


def take_turn(state: SimulationState, key: ObjectKey) -> int:
    """Run an autoscaler, or go on with the launch of a node. Return the µs until its next turn, or 0 for none."""
    if key[0] in _LAUNCHERS:
        return _LAUNCHERS[key[0]](state, key, state.cluster.get(*key))
    return _AUTOSCALERS[key](state)
