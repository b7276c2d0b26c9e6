"""The JSON from which releases up to 0.5.0 drew an edit's effect on the nodes."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import cluster_view, json_response, past_view, read_at_seq
from dashboard.compat.edit_picture import load_edit_picture, present_forecast_picture
from dashboard.compat.forecast_rows import present_forecast_rows
from dashboard.compat.panel_views import get_drawn_pair
from dashboard.cycles.rows.views import read_row_query
from scheduler import store
from scheduler.models import Cluster
from scheduler.selectors.past import as_of


@past_view
def get_rows(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the board's rows for the edit that ends at this event."""
    _, pair = get_drawn_pair(request, cluster)
    with store.reading(cluster.pk, cluster.seq) as state:
        return json_response(present_forecast_rows(cluster.pk, state, pair, read_row_query(request)))


@past_view
def get_picture(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the nodes and the harmed workloads after the edit that ends at this event. `?q=` finds nodes."""
    _, pair = get_drawn_pair(request, cluster)
    return json_response(present_forecast_picture(cluster, pair, read_row_query(request).search))


@cluster_view
def get_edit_picture(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return a large cluster's nodes at `?at=`, and the workloads that its latest edit harms."""
    seq = read_at_seq(request, cluster) or cluster.seq
    shown = cluster if seq == cluster.seq else as_of(cluster, seq)  # the latest step links to live pages
    return json_response(load_edit_picture(shown, seq))
