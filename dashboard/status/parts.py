"""Answers, together with the status line, the other requests that a page would make for the same moment."""

from collections.abc import Callable
from contextlib import suppress
from copy import copy
from typing import cast

from django.http import Http404, HttpRequest, HttpResponse, HttpResponseBase, QueryDict

from dashboard.common.forecasts import ForecastBar
from dashboard.edits import forecast_views
from dashboard.edits.views import show_menu
from dashboard.lanes.views import get_lanes
from dashboard.picture.views import get_forecast, get_picture
from dashboard.status.schemas import StatusLine
from scheduler.models import Cluster
from scheduler.services.forecasts import has_pair

_PICTURE, _FORECAST_PICTURE = "bricks.json", "edits/forecast/bricks.json"
_View = Callable[..., HttpResponseBase]
_VIEWS: dict[str, _View] = {"edits/": show_menu, "run.json": get_lanes, _PICTURE: get_picture}
_FORECAST_VIEWS: dict[str, _View] = {
    _FORECAST_PICTURE: get_forecast,
    "edits/forecast/lanes.json": forecast_views.get_lanes,
}


def answer_parts(request: HttpRequest, cluster: Cluster, line: StatusLine, bar: ForecastBar | None) -> dict[str, str]:
    """Return the body for each address in `?with=`, which is relative to the cluster's.

    A forecast's parts are left out unless the line draws one that is at hand. So is an address that has no answer.
    """
    addresses = {address.partition("?")[0]: address for address in request.GET.getlist("with")}
    views = dict(_VIEWS)
    if bar and line.drawn_seq and has_pair(cluster, bar.edits):
        at_forecast = f"?at={line.drawn_seq}"
        views |= {path: view for path, view in _FORECAST_VIEWS.items() if addresses.get(path) == path + at_forecast}
    if _FORECAST_PICTURE in views:
        del views[_PICTURE]
    bodies = {}
    for path, address in addresses.items():
        if path in views:
            with suppress(Http404):
                bodies[address] = _call_view(views[path], request, cluster, address.partition("?")[2])
    return bodies


def _call_view(view: _View, request: HttpRequest, cluster: Cluster, query: str) -> str:
    """The copy shares the request's user, cluster and edits."""
    part_request = copy(request)
    part_request.GET = QueryDict(query)
    return cast(HttpResponse, view(part_request, cluster=cluster.name)).text
