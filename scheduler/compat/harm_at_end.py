"""Deprecated: the workloads that an edit has harmed by the end of its run. Use `selectors.command_results`."""

from datetime import datetime

from scheduler import store
from scheduler.analysis.lost_nodes import list_lost_nodes
from scheduler.analysis.workload_changes import WorkloadChange
from scheduler.analysis.workloads import WorkloadSummary, count_all_replicas
from scheduler.engine.simulation.fork import fork
from scheduler.models import Cluster
from scheduler.reports.harmed_workloads import WorkloadGroup, group_workloads
from scheduler.store.cache import LRUCache
from scheduler.what_if.assessment import explain_stateful_loss, find_shortfall
from scheduler.what_if.result import WorkloadResult

_groups: LRUCache[tuple[int, datetime, int, int], list[WorkloadGroup]] = LRUCache(
    4, lambda groups: sum(len(group.members) for group in groups)
)


def load_groups_at_end(cluster: Cluster, edit_seq: int, seq: int) -> list[WorkloadGroup]:
    """Compare the state at event `seq` with that before the edit which begins at `edit_seq`."""
    key = cluster.pk, cluster.created, edit_seq, seq
    return _groups.get_or_create(key, lambda: group_workloads(_compare_states(cluster.pk, edit_seq - 1, seq)))


def _compare_states(cluster_id: int, old_seq: int, new_seq: int) -> list[WorkloadResult]:
    with store.reading(cluster_id, old_seq) as lent:
        old_counts = count_all_replicas(fork(lent))
    with store.reading(cluster_id, new_seq) as lent:
        state = fork(lent)
    rows, lost = [], list_lost_nodes(state)
    for key, after in count_all_replicas(state).items():
        before = old_counts.get(key) or WorkloadSummary(key)
        row = WorkloadResult.from_summary(after, before.ready, after.ready, after.desired)
        row.is_harmed = WorkloadChange(before, after).is_harmed
        if row.is_harmed:
            row.status = "degraded"
            find_shortfall(state, key, after, lost=lost).copy_to(row)
            explain_stateful_loss(row, after, lost)
        rows.append(row)
    return rows
