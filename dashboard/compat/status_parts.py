"""Answers, together with the status line, the other requests that a page would make for the same moment."""

from contextlib import suppress
from copy import copy
from typing import cast

from django.http import Http404, HttpRequest, HttpResponse, QueryDict
from django.urls import resolve

from dashboard.board.status.schemas import StatusLine
from dashboard.common.forecasts import ForecastBar
from scheduler.compat.latest_edits import has_pair
from scheduler.models import Cluster

_PARTS = {"edits/", "run.json", "bricks.json", "edit-picture.json"}
_FORECAST_PARTS = {f"edits/forecast/{name}.json" for name in ("bricks", "lanes", "picture", "rows")}
_REPLACED = {"edits/forecast/bricks.json": "bricks.json", "edits/forecast/picture.json": "edit-picture.json"}
"""A forecast is drawn in place of the present."""


def answer_parts(request: HttpRequest, cluster: Cluster, line: StatusLine, bar: ForecastBar | None) -> dict[str, str]:
    """Return the body for each address in `?with=`, which is relative to the cluster's.

    A forecast's parts are left out unless the line draws one that is at hand. So is an address that has no answer.
    """
    addresses = {address.partition("?")[0]: address for address in request.GET.getlist("with")}
    answered = set(_PARTS)
    if bar and line.drawn_seq and has_pair(cluster, bar.edits):
        at_forecast = f"?at={line.drawn_seq}"
        answered |= {path for path in _FORECAST_PARTS if addresses.get(path) == path + at_forecast}
    answered -= {present for forecast, present in _REPLACED.items() if forecast in answered}
    bodies = {}
    for path, address in addresses.items():
        if path in answered:
            with suppress(Http404):
                bodies[address] = _call_view(path, request, cluster, address.partition("?")[2])
    return bodies


def _call_view(path: str, request: HttpRequest, cluster: Cluster, query: str) -> str:
    """The copy shares the request's user, cluster and edits."""
    part_request = copy(request)
    part_request.GET = QueryDict(query)
    view = resolve(f"/c/{cluster.name}/{path}").func
    return cast(HttpResponse, view(part_request, cluster=cluster.name)).text
