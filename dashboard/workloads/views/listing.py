"""All workloads with their replica counts."""

from functools import partial

from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.urls import reverse
from django.views.decorators.http import require_POST

from dashboard.common import actions
from dashboard.common.views import cluster_or_404, paged, past_view, show
from scheduler import services, store
from scheduler.engine.analysis.diagnosis.reported import is_pending
from scheduler.engine.analysis.workloads import summarize_workloads
from scheduler.models import Cluster


@past_view
def list_workloads(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    with store.reading(cluster.pk, cluster.seq) as simulation:
        summaries, controllers = summarize_workloads(simulation), simulation.settings.controllers
    keys = sorted((key for key in summaries if key[0] not in ("Pod", "Node")), key=lambda key: (key[1:], key[0]))
    wanted = request.GET.get("q", "").strip().lower()
    page = paged(request, [summaries[key] for key in keys if wanted in "{} {}/{}".format(*key).lower()])
    return show(
        request,
        "workloads/list.html",
        "workloads",
        cluster,
        rows=[(one, sum(map(is_pending, one.pods))) for one in page],
        paging=page,
        total=len(keys),
        incomplete=sum(summaries[key].ready < summaries[key].desired for key in keys),
        offers_controllers=bool(keys) and not controllers,
    )


@require_POST
def enable_controllers(request: HttpRequest, cluster: str) -> HttpResponseBase:
    actions.check(request)
    row = cluster_or_404(cluster)
    enable = partial(services.controllers_switch, row.pk, request.user.get_username(), on=True)
    message = "Controllers enabled. Run the simulation to create the missing pods."
    return actions.apply_and_redirect(request, row, enable, message, reverse("workloads", args=(row.name,)))
