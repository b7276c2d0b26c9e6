"""Derives what the disruption controller reports: that a budget selects no pod."""

from collections.abc import Iterator

from django.db.models import Q, QuerySet

from dashboard.kube.events.records import Report, read_latest
from dashboard.kube.moment import Moment
from scheduler.engine.objects import PodDisruptionBudget
from scheduler.engine.state.disruption import KIND, selects_any_pod
from scheduler.models import Event
from scheduler.services.writing.edit_marks import load_snapshot_seq

_WRITES = Q(kind__in=("ObjectAdded", "ObjectUpdated", "ObjectPatched"), object_key__startswith=f"{KIND}/")


def report_empty_budgets(moment: Moment, rows: QuerySet[Event], kind: str, name: str) -> Iterator[Report]:
    """Yield a report for each budget without pods, dated from its last write in these rows.

    Those about another `kind` or `name`, if given, may be left out.
    """
    if kind not in ("", KIND) or moment.is_mirror:
        return
    named = rows.filter(object_key__endswith=f"/{name}") if name else rows
    for key, record in {record.key: record for record in read_latest(named.filter(_WRITES))}.items():
        budget = moment.state.cluster.get(*key)
        if not isinstance(budget, PodDisruptionBudget) or selects_any_pod(moment.state, budget):
            continue
        is_from_real_cluster = budget.metadata.generation and record.seq <= load_snapshot_seq(moment.cluster_id)
        if not is_from_real_cluster:  # whose own Events are in the input
            yield Report(
                record.seq, record.at_us, key, "Normal", "NoPods", "No matching pods found", "controllermanager"
            )
