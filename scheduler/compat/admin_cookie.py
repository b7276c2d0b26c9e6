"""Deprecated: the cookie from which the admin's line took a cluster if the address named none."""

from django.conf import settings
from django.http import HttpRequest, HttpResponseBase
from django.urls import reverse

from scheduler.admin.navigation import find_current_cluster
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster
from scheduler.services.accounts.restrictions import get_visible_clusters

_COOKIE = "podium_admin_cluster"


def set_edited_cluster(request: HttpRequest, cluster_id: int) -> None:
    request.__dict__["podium_edited_cluster"] = cluster_id


def remember_cluster(request: HttpRequest, response: HttpResponseBase, visited: Cluster | None = None) -> None:
    """Keep the cluster that was edited, shown or `visited` on the dashboard, for the admin's pages that name none."""
    shown = visited or request.__dict__.get("podium_cluster")
    cluster_id = request.__dict__.get("podium_edited_cluster") or (shown and shown.pk)
    if cluster_id and request.COOKIES.get(_COOKIE) != str(cluster_id):
        path, is_secure = reverse("admin:index"), settings.SESSION_COOKIE_SECURE
        response.set_cookie(_COOKIE, str(cluster_id), path=path, secure=is_secure, httponly=True, samesite="Lax")


def recall_cluster(request: HttpRequest) -> Cluster | None:
    """Return the current cluster, or else the one that this browser had last, or else the first."""
    current, visible = find_current_cluster(request), get_visible_clusters(request.user)
    cluster_id = current.pk if current else parse_whole_number(request.COOKIES.get(_COOKIE, ""))
    return visible.filter(pk=cluster_id or 0).first() or visible.first()
