"""What a pod's page loads about the attempt that it shows. That is a cycle's number, or 0 for a forecast."""

from collections.abc import Iterator
from contextlib import contextmanager

from django.http import Http404, HttpRequest, HttpResponse

from dashboard.common.colours import OwnerStyles
from dashboard.common.owner_styles import load_owner_styles
from dashboard.common.views import json_response, past_view, show
from dashboard.cycles.presenters.explain import NoSuchCell, explain_cell, explain_node
from dashboard.cycles.presenters.loading import open_styled_attempt
from dashboard.cycles.rows.views import read_row_query
from dashboard.cycles.views.detail import get_cycle_or_404, page_rejected_nodes
from dashboard.pods.presenters.comparison import compare_nodes
from dashboard.pods.presenters.preemption import add_simulated_preemption
from dashboard.pods.presenters.rows import build_attempt_rows, forecast_attempt, name_cordon_edits
from scheduler import store
from scheduler.engine.errors import PluginError, Refused
from scheduler.models import Cluster
from scheduler.selectors.attempts import Attempt


@past_view
def get_rows(request: HttpRequest, cluster: Cluster, namespace: str, name: str, number: int) -> HttpResponse:
    with _open_attempt(cluster, f"{namespace}/{name}", number) as (attempt, styles):
        view = build_attempt_rows(attempt, styles, read_row_query(request))
    name_cordon_edits(view, cluster, attempt.record.popped_seq if number else cluster.seq)
    return json_response(view)


@past_view
def explain_result(request: HttpRequest, cluster: Cluster, namespace: str, name: str, number: int) -> HttpResponse:
    """Explain the score that `?algorithm=` gave to `?node=`, or without one the node's filters."""
    node, plugin = request.GET.get("node", ""), request.GET.get("algorithm")
    with _open_attempt(cluster, f"{namespace}/{name}", number) as (attempt, _):
        try:
            return json_response(explain_cell(attempt, node, plugin) if plugin else explain_node(attempt, node))
        except NoSuchCell as error:
            raise Http404(str(error)) from None


@past_view
def list_rejected(request: HttpRequest, cluster: Cluster, namespace: str, name: str, number: int) -> HttpResponse:
    with _open_attempt(cluster, f"{namespace}/{name}", number) as (attempt, _):
        rejected = page_rejected_nodes(request, attempt)
        add_simulated_preemption(rejected, attempt)
        return json_response(rejected)


@past_view
def show_comparison(request: HttpRequest, cluster: Cluster, namespace: str, name: str, number: int) -> HttpResponse:
    """Render the chosen node against `?vs=`, by default the runner-up, as a piece of a page."""
    with _open_attempt(cluster, f"{namespace}/{name}", number) as (attempt, _):
        try:
            versus, fault = compare_nodes(attempt, request.GET.get("vs", "").strip()), ""
        except LookupError as error:
            versus, fault = None, str(error)
    return show(request, "pods/_comparison.html", "pods", cluster, versus=versus, fault=fault)


@contextmanager
def _open_attempt(cluster: Cluster, key: str, number: int) -> Iterator[tuple[Attempt, OwnerStyles]]:
    if number:
        record = get_cycle_or_404(cluster, number)
        if record.pod != key:
            raise Http404(f"Cycle {number} is not an attempt of {key}.")
        with open_styled_attempt(cluster, record) as opened:
            yield opened
        return
    with store.reading(cluster.pk, cluster.seq) as simulation:
        try:
            attempt = forecast_attempt(simulation, key)
        except (Refused, PluginError) as error:
            raise Http404(str(error)) from None
        yield attempt, load_owner_styles(cluster.pk, simulation)
