"""The board's picture as JSON."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import cluster_view, json_response, past_view, read_at_seq
from dashboard.edits.forecast_views import get_drawn_pair
from dashboard.picture.presenters import load_picture, present_forecast
from scheduler.models import Cluster


@cluster_view
def get_picture(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the cluster at `?at=`. `?hide=1` leaves out what Hide answers hides."""
    seq = read_at_seq(request, cluster) or cluster.seq
    return json_response(load_picture(cluster, seq, hides_answers="hide" in request.GET))


@past_view
def get_forecast(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the cluster at the end of the run, after the edit that ends at this event."""
    _, pair = get_drawn_pair(request, cluster)
    return json_response(present_forecast(cluster, pair))
