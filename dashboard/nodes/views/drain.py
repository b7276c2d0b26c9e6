"""Views that drain or delete a node. GET shows a preview, and POST applies the change."""

from collections.abc import Callable
from functools import partial

from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.urls import reverse

from dashboard.common.actions import (
    apply_and_redirect,
    form_view,
    get_form_cluster,
    get_node_or_404,
    past_form,
    require_write_access,
)
from dashboard.common.views import cluster_or_404, show
from dashboard.nodes.drain_preview import Preview, delete_preview, drain_preview
from dashboard.what_if.presenters import present_answer
from scheduler import services
from scheduler.admin.confirmations import (
    OUTDATED,
    digest_facts,
    hold_clusters,
    is_confirming,
    is_outdated,
    list_eviction_facts,
    list_object_facts,
)
from scheduler.engine.errors import Refused
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster, Node
from scheduler.selectors.past import read_state
from scheduler.what_if.fit_errors import explain_fit_errors

_SHOWN_REASONS = 10
_Forecast = Callable[[Simulation, int, str], Preview]


@past_form
@form_view
def node_drain(request: HttpRequest, cluster: str, name: str) -> HttpResponseBase:
    """Preview a node drain on GET, and perform it on POST.

    `?budgets=ignore` also removes pods that a PodDisruptionBudget protects, like `kubectl drain --disable-eviction`.
    """
    require_write_access(request, "scheduler.delete_pod", "pods")
    row = get_form_cluster(request, cluster)
    node = get_node_or_404(row, name)
    ignore = (request.POST or request.GET).get("budgets") == "ignore"
    forecast = partial(drain_preview, ignore_budgets=ignore)
    if request.method == "POST":
        actor = request.user.get_username()
        drain = partial(
            services.nodes_drain, row.pk, [name], actor, ignore_budgets=ignore, requeues=False, forces=False
        )
        return apply_and_redirect(
            request,
            row,
            partial(_write_as_shown, request, row, name, forecast, drain),
            f"Started draining {name}.",
            reverse("node", args=(row.name, name)),
            reverse("node-drain", args=(row.name, name)) + ("?budgets=ignore" if ignore else ""),
        )
    return _render_preview(request, row, node, forecast, "Drain", ignore=ignore)


@past_form
@form_view
def node_delete(request: HttpRequest, cluster: str, name: str) -> HttpResponseBase:
    require_write_access(request, "scheduler.delete_node", "nodes")
    row = get_form_cluster(request, cluster)
    node = get_node_or_404(row, name)
    if request.method == "POST":
        delete = partial(services.node_delete, row.pk, name, request.user.get_username(), requeues=False)
        return apply_and_redirect(
            request,
            row,
            partial(_write_as_shown, request, row, name, delete_preview, delete),
            f"Deleted {name}.",
            reverse("nodes", args=(row.name,)),
            reverse("node-delete", args=(row.name, name)),
        )
    return _render_preview(request, row, node, delete_preview, "Delete")


def _write_as_shown(
    request: HttpRequest, cluster: Cluster, name: str, forecast: _Forecast, write: Callable[[], services.Committed]
) -> services.Committed:
    """Call `write`. Raises `Refused` if the node or its forecast is no longer the one that the user confirmed."""
    with hold_clusters(request, [cluster.pk]):
        if is_confirming(request):
            latest = cluster_or_404(cluster.name)
            if is_outdated(request, _build_preview(request, latest, get_node_or_404(latest, name), forecast)[1]):
                raise Refused(OUTDATED)
        return write()


def _build_preview(request: HttpRequest, cluster: Cluster, node: Node, forecast: _Forecast) -> tuple[Preview, str]:
    """Return the forecast for a node, and the digest to which its confirmation is held."""
    with read_state(cluster) as simulation:
        preview = forecast(simulation, cluster.pk, node.name)
    return preview, digest_facts(list_object_facts(request, [node]), list_eviction_facts(preview.rehearsed))


def _render_preview(
    request: HttpRequest, cluster: Cluster, node: Node, forecast: _Forecast, verb: str, *, ignore: bool = False
) -> HttpResponse:
    preview, seen = _build_preview(request, cluster, node, forecast)
    context = {"node": node, "preview": preview, "seen": seen, "verb": verb, "ignore": ignore}
    reasons = preview.rehearsed.list_reasons()
    shown = [explain_fit_errors(reason) for reason in reasons[:_SHOWN_REASONS]]
    context |= {"reasons": shown, "more_reasons": len(reasons[_SHOWN_REASONS:])}
    context |= present_answer(preview.result, cluster)
    return show(request, "nodes/drain.html", "nodes", cluster, **context)
