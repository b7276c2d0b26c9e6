"""The NodePools that Karpenter would use: those of the input, and stand-ins for those that only nodes show."""

from collections import defaultdict
from collections.abc import Sequence

from msgspec import to_builtins
from msgspec.structs import replace

from scheduler.engine.autoscalers.karpenter.labels import ALIASES, is_restricted, is_well_known
from scheduler.engine.framework.node_labels import HOST_LABEL_NAMES
from scheduler.engine.framework.taint_sources import is_surely_temporary
from scheduler.engine.objects import Node, kind_of
from scheduler.engine.objects.base import REDUCED_ANNOTATION, Manifest, ObjectMeta, read_field
from scheduler.engine.objects.karpenter import POOL_LABEL, NodeClaim, NodeClass, NodePool
from scheduler.engine.state.listing import is_listed
from scheduler.engine.state.state import SimulationState

INFERRED = "podium.dev/inferred"
CLASS_NOT_FOUND = "NodeClassNotFound"


def list_pools(state: SimulationState) -> list[NodePool]:
    """Return the NodePools, with a stand-in for each that has nodes but may be missing from the input."""
    stored = (pool for pool in state.objects("NodePool") if isinstance(pool, NodePool))
    pools = {pool.name: _check_node_class(state, pool) for pool in stored if REDUCED_ANNOTATION not in pool.annotations}
    missing = {name: nodes for name, nodes in group_pool_nodes(state).items() if name not in pools}
    if missing and not (pools and is_listed(state, "NodePool")):
        pools |= {name: _infer_pool(name, nodes) for name, nodes in missing.items()}
    return list(pools.values())


def is_inferred(pool: NodePool) -> bool:
    """Return whether the pool is a stand-in, whose requirements, limits and budgets are unknown."""
    return INFERRED in pool.annotations


def group_pool_nodes(state: SimulationState) -> dict[str, list[Node]]:
    """Return Karpenter's nodes by the name of their pool."""
    groups = defaultdict(list)
    for node in state.cluster.select("Node", _has_pool):
        groups[node.labels[POOL_LABEL]].append(node)
    return dict(groups)


def _has_pool(node: Node) -> bool:
    return bool(node.labels.get(POOL_LABEL))


def list_claims(state: SimulationState) -> list[NodeClaim]:
    claims = (claim for claim in state.objects("NodeClaim") if isinstance(claim, NodeClaim))
    return [claim for claim in claims if REDUCED_ANNOTATION not in claim.annotations]


def get_node_class(state: SimulationState, pool: NodePool) -> NodeClass | None:
    found = (
        state.cluster.get(_get_class_kind(pool), "", pool.parsed.template.spec.node_class_ref.name)
        if pool.parsed
        else None
    )
    return found if isinstance(found, NodeClass) else None


def _get_class_kind(pool: NodePool) -> str:
    assert pool.parsed is not None
    reference = pool.parsed.template.spec.node_class_ref
    return kind_of(f"{reference.group}/v1", reference.kind)


def _check_node_class(state: SimulationState, pool: NodePool) -> NodePool:
    """Return the pool with the readiness that its node class implies, if a change has outdated its status."""
    if pool.parsed is None:
        return pool
    name, node_class = pool.parsed.template.spec.node_class_ref.name, get_node_class(state, pool)
    reported = pool.get_condition("NodeClassReady")
    was_missing = reported is not None and reported.reason == CLASS_NOT_FOUND
    if node_class is not None:
        failure = node_class.get_condition("Ready")
        if failure is not None and failure.status == "False":
            return _set_readiness(pool, "False", failure.reason or "NodeClassNotReady", failure.message or "")
        return _set_readiness(pool, "True") if was_missing else pool
    if not was_missing and is_listed(state, _get_class_kind(pool)) and any(state.objects(_get_class_kind(pool))):
        return _set_readiness(pool, "False", CLASS_NOT_FOUND, f"{_get_class_kind(pool)} {name} does not exist")
    return pool


def _set_readiness(pool: NodePool, status: str, reason: str = "", message: str = "") -> NodePool:
    names = ("NodeClassReady", "Ready")
    conditions = [to_builtins(found) for found in pool.conditions if found.type not in names]
    conditions += [{"type": name, "status": status, "reason": reason, "message": message} for name in names]
    return replace(pool, status=read_field(pool.status, Manifest, {}) | {"conditions": conditions})


def _infer_pool(name: str, nodes: Sequence[Node]) -> NodePool:
    """Return a pool without limits whose nodes have the labels and the lasting taints that all these nodes share."""
    first, *others = nodes
    labels = {
        key: value
        for key, value in first.labels.items()
        if not (is_well_known(key) or is_restricted(key) or key in ALIASES or key.endswith(HOST_LABEL_NAMES))
        and all(node.labels.get(key) == value for node in others)
    }
    taints = [
        taint
        for taint in first.taints
        if not is_surely_temporary(taint) and all(taint in node.taints for node in others)
    ]
    template = {"metadata": {"labels": labels}, "spec": {"taints": to_builtins(taints)}}
    spec = {"template": template, "disruption": {"consolidateAfter": "Never"}}
    return NodePool(ObjectMeta(name, annotations={INFERRED: "true"}), spec=spec)
