"""JSON about a cycle's scores that no page reads."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import json_response, past_view, read_number
from dashboard.compat.cycle_data import build_today, redraw_tie, search_scores
from dashboard.cycles.presenters.loading import open_attempt
from dashboard.cycles.presenters.map_reduce import SAMPLED_ROWS, build_map_reduce
from dashboard.cycles.views.detail import MAX_NODES, get_cycle_or_404, look_ahead, open_attempt_or_404
from scheduler.models import Cluster

MAX_SEARCH_RESULTS = 200


@past_view
def rows_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the scores of up to 200 nodes whose names contain `?q=` as JSON, best first."""
    with open_attempt_or_404(cluster, number) as made:
        return json_response(search_scores(made, request.GET.get("q", "").strip(), MAX_SEARCH_RESULTS))


@past_view
def map_reduce_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the map and reduce view with about `?limit=` nodes, up to 500, as JSON. `view` is null without scores.

    `?columns=all` includes plugins that give every node the same score. `?version=today` scores the cycle with the
    default version. `?ahead=1` includes the scores that the workers of an open cycle have yet to return.
    """
    limit = min(MAX_NODES, read_number(request, "limit", SAMPLED_ROWS))
    record = get_cycle_or_404(cluster, number)
    ahead = look_ahead(request, record)
    with open_attempt(cluster, ahead) as made:
        if request.GET.get("version") == "today":
            return json_response({"view": build_today(made, limit)})
        view = build_map_reduce(made, limit, every_column=request.GET.get("columns") == "all")
    if view is not None and ahead is not record:
        view["phase"], view["execution"] = record.phase or "Pop", ""
    return json_response({"view": view})


@past_view
def draws_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the results of the random tie-break with other seeds as JSON."""
    with open_attempt_or_404(cluster, number) as made:
        return json_response({"draws": redraw_tie(made)})
