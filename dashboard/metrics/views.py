"""The Prometheus endpoint and the health check. Scraping needs anonymous read access or the token."""

from django.conf import settings
from django.contrib.auth.decorators import login_not_required
from django.db import Error, connection
from django.http import HttpRequest, HttpResponse
from django.utils.crypto import constant_time_compare
from django.views.decorators.http import require_safe
from prometheus_client import CONTENT_TYPE_LATEST

from dashboard.access import may_read
from dashboard.metrics import exposition
from scheduler.services.write_failures import has_recent_failure

REFUSAL = "Send PODIUM_METRICS_TOKEN as 'Authorization: Bearer …', or log in.\n"


@login_not_required
@require_safe
def metrics(request: HttpRequest) -> HttpResponse:
    if not may_scrape(request):
        answer = HttpResponse(REFUSAL, status=401, content_type="text/plain; charset=utf-8")
        answer["WWW-Authenticate"] = 'Bearer realm="metrics"'
        return answer
    return HttpResponse(exposition(), content_type=CONTENT_TYPE_LATEST)


def may_scrape(request: HttpRequest) -> bool:
    """Without a token set, only those who may read anyway."""
    token = settings.PODIUM_METRICS_TOKEN
    scheme, _, shown = request.headers.get("Authorization", "").partition(" ")
    if token and scheme.lower() == "bearer" and constant_time_compare(shown.strip(), token):
        return True
    return may_read(request)


@login_not_required
@require_safe
def healthz(request: HttpRequest) -> HttpResponse:
    try:
        with connection.cursor() as cursor:
            cursor.execute("SELECT 1")
        if has_recent_failure():
            return HttpResponse("database writes fail\n", status=503, content_type="text/plain")
    except Error:
        return HttpResponse("database unreachable\n", status=503, content_type="text/plain")
    return HttpResponse("ok\n", content_type="text/plain")
