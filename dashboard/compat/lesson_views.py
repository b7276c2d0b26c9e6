"""JSON about a lesson that no page reads."""

from django.http import HttpRequest, HttpResponse
from django.views.decorators.http import require_safe

from dashboard.common.views import json_response
from dashboard.compat.cycle_data import build_today
from dashboard.cycles.presenters.map_reduce import build_map_reduce
from dashboard.learn.bounds import SIZE_LIMITS
from dashboard.learn.journey import load_journey
from dashboard.learn.views.lessons import IN_PROCESS, get_attempt_or_404, get_lesson_or_404

_MAX_ROWS = SIZE_LIMITS["nodes"]


@require_safe
def journey_json(request: HttpRequest, slug: str) -> HttpResponse:
    """Return the way of a lesson's pod through the queues as JSON."""
    return json_response({"frames": load_journey(get_lesson_or_404(slug, request.user).lesson)})


@require_safe
def map_reduce_json(request: HttpRequest, slug: str) -> HttpResponse:
    """Return a lesson's map and reduce view as JSON, or with `?version=today` that of the default version."""
    attempt = get_attempt_or_404(request, slug)
    if request.GET.get("version") == "today":
        return json_response({"view": build_today(attempt, _MAX_ROWS)})
    return json_response({"view": build_map_reduce(attempt, _MAX_ROWS, IN_PROCESS, every_column=True)})
