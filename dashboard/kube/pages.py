"""The page that gives a cluster's kubeconfig."""

from typing import cast

from django.conf import settings
from django.contrib import messages
from django.contrib.auth.models import User
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.views.decorators.http import require_http_methods

from config.hosts import hostname, is_loopback
from config.installation import PROGRAM
from config.kube_address import is_kube_server_local
from dashboard.common.views import cluster_or_404, show
from scheduler.engine.errors import PodiumError
from scheduler.services.accounts.kubeconfigs import create_kubeconfig
from scheduler.services.accounts.tokens import DEFAULT_DAYS


@require_http_methods(["GET", "HEAD", "POST"])
def show_kubectl(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """A POST, which needs a login, downloads a kubeconfig with a new token."""
    row = cluster_or_404(cluster)
    if request.method == "POST":
        try:
            text = create_kubeconfig(row, cast(User, request.user))
        except PodiumError as error:
            messages.error(request, str(error))
        else:
            headers = {"Content-Disposition": f'attachment; filename="{row.name}.json"', "Cache-Control": "no-store"}
            return HttpResponse(text, content_type="application/json", headers=headers)
    is_remote = not is_loopback(hostname(request.get_host()))
    return show(
        request,
        "clusters/kubectl.html",
        "kubectl",
        row,
        days=DEFAULT_DAYS,
        program=PROGRAM,
        is_shared=is_remote or bool(settings.PODIUM_URL) or not is_loopback(settings.HOST),
        is_unreachable=is_remote and is_kube_server_local(),
    )
