"""Says what Karpenter would do for one Pending pod, and whether something that the input lacks might change that."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Literal

from scheduler.engine.analysis.autoscaling.refusals import describe_refusals
from scheduler.engine.analysis.autoscaling.unseen_types import build_unseen_type
from scheduler.engine.karpenter.results import PlannedClaim, Refusal
from scheduler.engine.objects import Pod
from scheduler.engine.objects.karpenter import NodePool
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.state.instance_types import find_catalog, find_instance_types
from scheduler.engine.state.node_autoscalers import explain_stopped
from scheduler.engine.state.node_pools import is_inferred, list_pools
from scheduler.engine.state.provisioning import plan_provisioning, read_options
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.work import KARPENTER

_OF_POOL_SPEC = ("taint", "requirement", "unknown-label")
_OF_TYPES = (
    "no-types",
    "limit",
    "instance-type",
    "offering",
    "resources",
    "min-values",
    "topology",
    "volume",
    "host-port",
)


@dataclass(frozen=True)
class PoolAnswer:
    """Karpenter's answer if the pod were the only one waiting. `message` and `doubt` are sentences.

    `machine` is the node or NodeClaim that the pod `fits` or that is `on-its-way`. `claim` is what it `would-add`.
    """

    code: Literal["ignored", "stopped", "unsynced", "fits", "on-its-way", "would-add", "refused"]
    message: str
    machine: str = ""
    claim: PlannedClaim | None = None
    refusals: tuple[Refusal, ...] = ()
    doubt: str = ""


def ask_karpenter(state: SimulationState, pod: Pod) -> PoolAnswer | None:
    """Return Karpenter's answer for an unschedulable pod, or None if the cluster shows no pool."""
    if not (pools := list_pools(state)):
        return None
    if is_node_bound(pod):
        return PoolAnswer("ignored", "Karpenter adds no node for a DaemonSet's pod.")
    if stopped := explain_stopped(state, KARPENTER):
        return PoolAnswer("stopped", stopped)
    outcome = plan_provisioning(state, pools, find_instance_types(state, pools), pods=[pod])
    if not outcome.synced:
        return PoolAnswer("unsynced", "Karpenter decides nothing while a NodeClaim awaits its launch.")
    for claim in outcome.claims:
        return PoolAnswer("would-add", f"NodePool {claim.pool} would add a node for it.", claim=claim)
    for name in outcome.existing:
        if name in outcome.starting:
            return PoolAnswer("on-its-way", f"Karpenter expects it to fit on {name}, which is on its way.", name)
        return PoolAnswer("fits", f"Karpenter expects it to fit on {name}, so it adds no node.", name)
    refusals = outcome.refusals.get(pod.key, ())
    doubt = _doubt_refusals(state, pod, pools, refusals)
    return PoolAnswer("refused", describe_refusals(state, refusals), refusals=refusals, doubt=doubt)


def _doubt_refusals(state: SimulationState, pod: Pod, pools: Sequence[NodePool], refusals: Sequence[Refusal]) -> str:
    inferred = {pool.name for pool in pools if is_inferred(pool)}
    if any(refusal.pool in inferred and refusal.code in _OF_POOL_SPEC for refusal in refusals):
        return "Karpenter's NodePools are not in the input, and one of them might add a node for it."
    if find_catalog(state) or not any(refusal.code in _OF_TYPES for refusal in refusals):
        return ""
    types = find_instance_types(state, pools)
    wider = {pool.name: [*types[pool.name], *build_unseen_type(state, pool, pod, types[pool.name])] for pool in pools}
    options = replace(read_options(state), relax_min_values=True)
    for claim in plan_provisioning(state, pools, wider, pods=[pod], options=options).claims:
        return f"NodePool {claim.pool} might add a node of a type that no node has. Pass --instance-types to find out."
    return ""
