"""The rules by which Karpenter may remove a node of a pool. Source: Karpenter v1.14.1 pkg/controllers/disruption."""

import re
from collections.abc import Iterable, Iterator, Sequence

from scheduler.engine.clock import duration_us
from scheduler.engine.karpenter.daemons import is_owned_by
from scheduler.engine.karpenter.machines import Machine
from scheduler.engine.objects import Node, Pod, PodDisruptionBudget, Taint
from scheduler.engine.objects.karpenter import NodeBudget, NodePoolSpec
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import is_active, is_node_bound, is_static
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.node_copies import LAUNCHED_BY
from scheduler.engine.state.scale_down_rules import DO_NOT_DISRUPT, forbids_disruption
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.values.taints import NO_SCHEDULE, is_tolerated
from scheduler.engine.workloads.amounts import resolve_int_or_percent
from scheduler.engine.workloads.deletion_order import get_deletion_cost

_NO_TIME = re.compile("(0+[hms])+")
_DISRUPTED_TAINT = Taint("karpenter.sh/disrupted", effect=NO_SCHEDULE)


def list_managed(machines: Sequence[Machine]) -> list[Machine]:
    """Return the machines that have a NodeClaim or, if the input has no NodeClaims, the label of a pool."""
    has_claims = any(
        machine.claim and machine.node and LAUNCHED_BY not in machine.node.annotations for machine in machines
    )
    return [machine for machine in machines if machine.pool and (machine.claim or not has_claims)]


def list_blocks(state: SimulationState, node: Node, api: EvictionApi) -> Iterator[str]:
    """Yield, as sentences, what keeps Karpenter from disrupting the node, whatever its pool allows."""
    if node.annotations.get(DO_NOT_DISRUPT) == "true":
        yield f"It is annotated {DO_NOT_DISRUPT}."
    for pod in (info.pod for info in state.cluster.pods_on(node.name) if is_active(info.pod)):
        if forbids_disruption(pod, state.now_us):
            yield f"Pod {pod.key} is annotated {DO_NOT_DISRUPT}."
        budgets = find_binding_budgets(pod, api)
        if len(budgets) > 1:
            yield f"Pod {pod.key} is covered by more than one PodDisruptionBudget."
        for index, budget in budgets.items():
            if api.get_status(index).disruptions_allowed <= 0:
                yield f"Pod {pod.key} is covered by PodDisruptionBudget {budget.name}, which allows no disruptions."


def find_binding_budgets(pod: Pod, api: EvictionApi) -> dict[int, PodDisruptionBudget]:
    """Return the pod's budgets, unless Karpenter would not evict it or its only budget lets it go as unhealthy."""
    budgets = api.find_budgets(pod)
    if not budgets or is_static(pod) or is_tolerated(_DISRUPTED_TAINT, pod.spec.tolerations or ()):
        return {}
    conditions = (pod.status and pod.status.conditions) or ()
    is_unready = any(found.type == "Ready" and found.status == "False" for found in conditions)
    policies = [budget.spec.unhealthy_pod_eviction_policy for budget in budgets.values()]
    return {} if is_unready and policies == ["AlwaysAllow"] else budgets


def measure_eviction_cost(state: SimulationState, node: Node) -> float:
    """Return the summed cost of the pods that would have to move. Karpenter takes a node without cost for empty."""
    pods = (info.pod for info in state.cluster.pods_on(node.name) if not is_node_bound(info.pod))
    moving = (pod for pod in pods if is_active(pod) or is_owned_by(pod, "StatefulSet"))
    return sum(min(max(1 + get_deletion_cost(pod) / 2**27 + pod.priority / 2**25, 0), 10) for pod in moving)


def get_settling_us(spec: NodePoolSpec) -> int | None:
    """Return how long a node's pods must stay unchanged before it is removed, or None if the pool never does that."""
    text = spec.disruption.consolidate_after
    if spec.replicas is not None:
        return None
    return 0 if _NO_TIME.fullmatch(text) else duration_us(text)


def count_allowed(spec: NodePoolSpec, machines: Iterable[Machine], reason: str) -> int:
    """Return how many more of a pool's machines its budgets let Karpenter disrupt for this reason, such as "Empty".

    A budget with a schedule counts as active. Nodes that are not ready or are being deleted use the budgets up.
    """
    nodes = [(machine.node, machine) for machine in machines if machine.node and machine.is_initialized]
    budgets = (budget for budget in spec.disruption.budgets if not budget.reasons or reason in budget.reasons)
    allowed = min((_resolve_budget(budget, len(nodes)) for budget in budgets), default=len(nodes))
    return max(allowed - sum(is_down(node) or machine.is_deleting for node, machine in nodes), 0)


def _resolve_budget(budget: NodeBudget, nodes: int) -> int:
    if budget.nodes.endswith("%"):
        return resolve_int_or_percent(budget.nodes, nodes, up=True)
    return parse_whole_number(budget.nodes) or 0
