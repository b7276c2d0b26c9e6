"""Suggests fewer replicas for a workload whose own rule has no place for more."""

from scheduler.analysis.causes.root_causes import format_key
from scheduler.analysis.room.suspects import Suspects
from scheduler.analysis.workloads.summaries import summarize_workload
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.diagnosis import find_failures, union_rows
from scheduler.engine.formatting import count
from scheduler.engine.framework.fixes.change import Candidate, Effort, Fix, Patch, Put
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.objects import get_kind
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import controller_of
from scheduler.fixes.plan import find_workload

FEWER_REPLICAS = "fewer-replicas"
_EXCLUSIONS = (
    ReasonCode.POD_ANTI_AFFINITY, ReasonCode.EXISTING_ANTI_AFFINITY, ReasonCode.POD_AFFINITY_OR_ANTI_AFFINITY,
    ReasonCode.HOST_PORT, ReasonCode.READ_WRITE_ONCE_POD, ReasonCode.DISK_CONFLICT, ReasonCode.TOPOLOGY_SPREAD,
)  # fmt: skip


def suggest_fewer_replicas(state: Simulation, cycle: Cycle) -> list[Candidate]:
    """Suggest as many replicas as have a node, if they keep the pod off every node that is meant for it."""
    pod, failures = cycle.pod.pod, find_failures(cycle)
    codes = set(_EXCLUSIONS)
    if not any(rule.min_domains for rule in pod.spec.topology_spread_constraints or ()):
        codes.remove(ReasonCode.TOPOLOGY_SPREAD)  # any other skew comes from a domain that lacks room
    exclusions = [failure for failure in failures if failure.reason.code in codes]
    key = find_workload(state, pod) if exclusions else None
    if key is None or not get_kind(key[0]).scales or key[0] == "UnitedDeployment":
        return []
    summary, size = summarize_workload(state, key), len(cycle.snapshot)
    placed = [other for other in summary.pods if other.node_name]
    if not 0 < len(placed) < summary.desired or any(controller_of(other) != controller_of(pod) for other in placed):
        return []
    excluded = union_rows(exclusions, size)
    unselected = union_rows((failure for failure in failures if failure.plugin == "NodeAffinity"), size)
    tainted = union_rows((failure for failure in failures if failure.plugin == "TaintToleration"), size)
    for row in (~(excluded | unselected)).nonzero()[0]:
        node = cycle.snapshot.columns.nodes[row]
        if not tainted[row] or node.spec.unschedulable or is_down(node):
            return []
    if summary.stranded or not Suspects(state, placed).find_blockers(pod):
        return []
    title = f"Scale {format_key(key)} down to **{count(len(placed), 'replica')}**"
    edits = (Patch(key, (Put(("spec", "replicas"), len(placed)),)),)
    effort = Effort.SETTING if 2 * len(placed) >= summary.desired or len(placed) == 1 else Effort.GIVE_UP
    return [(Fix(FEWER_REPLICAS, title, edits, effort, summary.desired - len(placed), named=(key,)),)]
