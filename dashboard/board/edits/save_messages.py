"""Adds its forecast to the message of a Save in the admin."""

from django.http import Http404, HttpRequest, HttpResponse
from django.template.loader import render_to_string

from dashboard.board.frames.forecasts import complete_forecast
from dashboard.board.status.markers import list_markers
from dashboard.board.status.titles import number_change
from dashboard.common.forecasts import build_forecast_bar
from dashboard.common.views import cluster_view, read_number
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.edits import load_edits
from scheduler.selectors.past import as_of
from scheduler.services.accounts.access import may_write


@cluster_view
def show_forecast(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Render the forecast of the change that has the edits from event `since` to `until`, whatever has followed.

    A missing forecast is computed, and saved if the user may write. Raises `Http404` without such an edit.
    """
    since, until = read_number(request, "since", 0), read_number(request, "until", 0)
    edit = Edit.objects.filter(cluster=cluster, first_seq__range=(since, until), end_seq__lte=cluster.seq).last()
    if edit is None:
        raise Http404("No edit lies between the events `since` and `until`.")
    log = load_edits(cluster.pk, edit.end_seq)
    bar = build_forecast_bar(cluster, log, since)
    if bar:
        saved = cluster if edit.end_seq == cluster.seq else as_of(cluster, edit.end_seq)
        complete_forecast(saved, bar, can_write=may_write(request.user))
    markers = list_markers(bar.forecast.outcome, log, len(bar.forecast.skipped)) if bar and bar.forecast else []
    label = number_change(log, bar) if bar and bar.edits[0].first_seq < since else ""
    context = {"cluster": cluster, "bar": bar, "markers": markers, "label": label}
    return HttpResponse(render_to_string("admin/forecast.html", context))
