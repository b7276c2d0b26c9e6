"""Health checks. They need no login and accept any Host header, because a kubelet sends the pod's IP address."""

from collections.abc import Callable

from django.db import Error, connection
from django.http import HttpRequest, HttpResponse

from dashboard.access import SECURITY_HEADERS
from scheduler.services.writing.write_failures import has_disk_failure, has_recent_failure


def _check_database() -> str:
    with connection.cursor() as cursor:
        cursor.execute("SELECT 1")
    return ""


def _check_writes() -> str:
    _check_database()
    if has_recent_failure():
        return "database writes fail"
    return "disk writes fail" if has_disk_failure() else ""


# Each check returns what is wrong, or "".
PROBES: dict[str, Callable[[], str]] = {"/livez": lambda: "", "/readyz": _check_database, "/healthz": _check_writes}


def answer_probe(request: HttpRequest) -> HttpResponse:
    try:
        problem = PROBES[request.path_info]()
    except Error:
        problem = "database unreachable"
    headers = {**SECURITY_HEADERS, "Cache-Control": "no-store", "X-Content-Type-Options": "nosniff"}
    return HttpResponse(f"{problem or 'ok'}\n", "text/plain", 503 if problem else 200, headers=headers)


class ProbeMiddleware:
    """Answer probes before the middleware that validates the host."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        if request.path_info in PROBES and request.method in ("GET", "HEAD"):
            return answer_probe(request)
        return self.get_response(request)
