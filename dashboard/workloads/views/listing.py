"""All workloads with their replica counts."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import paginate_rows, past_view, show
from dashboard.workloads.presenters.replicas import build_bar
from scheduler import store
from scheduler.analysis.expansion import is_expandable
from scheduler.analysis.health import Health
from scheduler.analysis.reconcile_errors import find_reconcile_error
from scheduler.models import Cluster
from scheduler.selectors.inventory import get_workloads


@past_view
def list_workloads(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    workloads, wanted = get_workloads(cluster).values(), request.GET.get("q", "").strip().lower()
    matches = [workload for workload in workloads if wanted in workload.title.lower()]
    matches.sort(key=lambda workload: list(Health).index(workload.health))
    page = paginate_rows(request, matches)
    with store.reading(cluster.pk, cluster.seq) as simulation:
        unrun = (is_expandable(simulation, workload) for workload in workloads if not workload.omitted)
        is_unsettled = any(unrun) and not simulation.settings.controllers
        errors = [(one.key, error) for one in page if (error := find_reconcile_error(simulation, one.key))]
    return show(
        request,
        "workloads/list.html",
        "workloads",
        cluster,
        rows=[(workload, build_bar(workload)) for workload in page],
        reconcile_errors=errors,
        paging=page,
        total=len(workloads),
        short=sum(workload.health.is_short for workload in workloads),
        stuck=sum(workload.health is Health.STUCK for workload in workloads),
        has_unknown=not all(workload.is_desired_known for workload in page),
        is_unsettled=is_unsettled,
        omitted_kinds=sorted({workload.omitted_kind for workload in workloads if workload.omitted}),
    )
