"""Refuses a search that is too long for the database. SQLite takes 1,000 conditions, and patterns of 50,000 bytes."""

from collections.abc import Callable

from django.http import HttpRequest, HttpResponse
from django.shortcuts import render

from dashboard.access import wants_json
from dashboard.common.views import refuse

MAX_SEARCH_LENGTH = 1_000  # characters, so at most 500 words
_PARAMETERS = ("q", "term", "pod", "find")
_TOO_LONG = f"The search is too long: at most {MAX_SEARCH_LENGTH:,} characters. Go back and shorten it."


class SearchLimitMiddleware:
    """Answers 400 for a long search on any page, the admin's included."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        if all(len(request.GET.get(name, "")) <= MAX_SEARCH_LENGTH for name in _PARAMETERS):
            return self.get_response(request)
        if wants_json(request):
            return refuse(_TOO_LONG, 400)
        return render(None, "400.html", {"sentence": _TOO_LONG}, status=400)
