"""Says whose rules a scale-down follows, and what it takes for granted about them."""

from collections.abc import Collection, Iterator, Sequence

from scheduler.analysis.autoscaling.masked_options import judge_masked_flags, judge_masked_options
from scheduler.analysis.autoscaling.removal_rules import RemovalRules
from scheduler.analysis.autoscaling.review import assume_ready, assume_running, judge_status_age
from scheduler.analysis.caveats.records import Caveat, Mention, instruct
from scheduler.engine.autoscalers.cluster_autoscaler.flags import Flags
from scheduler.engine.autoscalers.cluster_autoscaler.node_groups import NodeGroup, find_node_groups
from scheduler.engine.autoscalers.cluster_autoscaler.plan import find_undercut_total
from scheduler.engine.autoscalers.karpenter.instance_types import find_price
from scheduler.engine.autoscalers.karpenter.machines import Machine
from scheduler.engine.autoscalers.karpenter.node_pools import list_pools
from scheduler.engine.autoscalers.karpenter.pool_disruption import get_settling_us
from scheduler.engine.clock import format_second
from scheduler.engine.formatting import list_some
from scheduler.engine.state.listing import is_hand_written
from scheduler.engine.state.work import KARPENTER


def list_rule_assumptions(rules: RemovalRules, selected: Collection[str]) -> Iterator[Caveat]:
    """`selected` are the nodes that were considered."""
    if machines := [machine for name, machine in rules.machines.items() if name in selected]:
        yield from _list_karpenter_assumptions(rules, machines)
        yield from judge_masked_options(rules.state, removes_nodes=True)
    if groups := [group for name, group in rules.groups.items() if name in selected]:
        yield from judge_masked_flags(rules.state)
        read = Flags(rules.state)
        defaults = f"the default flags of {read.host.name}" if read.host else "its default flags"
        flags = "the flags in its Deployment" if read.given else defaults
        text = f"cluster-autoscaler removes its nodes by its rules, with {flags}. Its waiting times are left out."
        yield Caveat.assumption("scale-down-rules", text)
        if not groups[0].name:
            text = "No node shows its node group, so cluster-autoscaler is assumed to manage them all."
            yield Caveat.assumption("group-identity", text)
    if any(name not in rules.owners for name in selected):
        yield Caveat.assumption(
            "drained-by-hand",
            "Nodes without an autoscaler are drained with kubectl drain --delete-emptydir-data, unless an annotation "
            "for an autoscaler protects them or their pods. The minimum sizes of node groups are ignored for them.",
        )
    text = "No room is left for rollouts or outages. Whether a node's pods fit is judged after the removals before it."
    yield Caveat.assumption("no-headroom", text)


def list_unknown_settings(rules: RemovalRules, removed: Collection[str], *, no_autoscaler: bool) -> Iterator[Caveat]:
    """Yield the unknown settings that might keep one of the removed nodes. `no_autoscaler` is the user's option."""
    pools = {rules.machines[name].pool for name in removed if name in rules.machines}
    is_complete = is_hand_written(rules.state)
    if (unknown := sorted(pools - rules.specs.keys())) and is_complete:
        yield Caveat.not_checked("pools-missing", f"the policy and budgets of NodePool {list_some(unknown)}")
    elif unknown:
        text = (
            f"The policy and budgets of NodePool {list_some(unknown)} may keep nodes. Add the NodePools to the input."
        )
        yield Caveat.unknown("pools-missing", text)
    groups = {rules.groups[name] for name in removed if name in rules.groups}
    is_unread = not no_autoscaler and rules.state.settings.get_coverage().lacks_autoscaler_status
    suspects = _list_unowned_groups(rules, removed) if is_unread else []
    unknown = sorted(group.key or "NAME" for group in (*groups, *suspects) if group.min_size is None)
    if unknown and not is_unread and (is_complete or not any(group.name for group in groups)):
        option = Mention("node_groups", f"{unknown[0]}:MIN:MAX")
        yield Caveat.not_checked("group-minimum", "the minimum sizes of node groups (", option, ")")
    elif unknown:
        text = f"The minimum size of node group {list_some(unknown)} is unknown, and may keep nodes. "
        yield Caveat.unknown("group-minimum", text, instruct("node_groups", f"{unknown[0]}:MIN:MAX"), ".")
    for group in sorted(groups, key=lambda group: group.key):
        yield from judge_status_age(group)
    flags, nodes = Flags(rules.state), [node for group in groups for node in group.nodes if node.name in removed]
    names = [f"--{name}" for name in flags.list_variables("scale-down", "skip")]
    names += ["--min-replica-count"] * (flags.read_number("min-replica-count", 0) > 1)
    if nodes and (names := [*names, *filter(None, [find_undercut_total(rules.state, nodes)])]):
        yield Caveat.unknown(
            "autoscaler-flag", f"cluster-autoscaler may keep some for {list_some(names)}, which this answer leaves out."
        )


def _list_unowned_groups(rules: RemovalRules, removed: Collection[str]) -> list[NodeGroup]:
    """Return the managed pools that lose a node without a known autoscaler. The provider may run one unseen."""
    names = set(removed).difference(rules.owners)
    return [group for group in find_node_groups(rules.state) if any(node.name in names for node in group.nodes)]


def _list_karpenter_assumptions(rules: RemovalRules, machines: Sequence[Machine]) -> Iterator[Caveat]:
    state, pools = rules.state, sorted({machine.pool for machine in machines})
    text = "Karpenter consolidates its nodes until it finds nothing more. Drift and expiry are not played."
    yield Caveat.assumption("consolidation", text)
    if unknown := [pool for pool in pools if pool not in rules.specs]:
        yield Caveat.assumption(
            "pools-missing",
            f"These NodePools are not in the input, so their policy and budgets are unknown: {list_some(unknown)}. "
            "They are assumed to consolidate underutilized nodes without a budget.",
        )
    specs = {pool: rules.specs[pool] for pool in pools if pool in rules.specs}
    yield from assume_ready(pool for pool in list_pools(state) if pool.name in specs)
    if delays := [
        f"{pool} ({spec.disruption.consolidate_after})" for pool, spec in specs.items() if get_settling_us(spec)
    ]:
        text = f"consolidateAfter only delays these pools, if their pods stop changing: {list_some(delays)}."
        yield Caveat.assumption("consolidation-delay", text)
    if any(budget.schedule for spec in specs.values() for budget in spec.disruption.budgets):
        now = format_second(state.now_us)
        yield Caveat.assumption("budget-schedule", f"The schedules of budgets are read at the cluster's time, {now}.")
    if not any(machine.claim for machine in machines):
        yield Caveat.assumption(
            "no-node-claims",
            "The input has no NodeClaims, so each node with a pool's label is assumed to have one and be initialized.",
        )
    yield from assume_running(state, KARPENTER)
    if any(machine.node and find_price(state, machine.node) is None for machine in rules.machines.values()):
        text = "Not every node has a price, so Karpenter's nodes are ranked by size. It may remove others first."
        yield Caveat.assumption("no-prices", text)
