"""The admin's current cluster, which its links carry along, and the kinds that have a list of their own."""

from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import urlencode

from django.conf import settings
from django.http import HttpRequest, HttpResponseBase, QueryDict
from django.urls import reverse

from scheduler.admin.filters import CLUSTER
from scheduler.admin.origin import FILTERS
from scheduler.engine.objects import select_kinds
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster, KubeObject
from scheduler.services.restrictions import get_visible_clusters

GROUP = "group"
_COOKIE = "podium_admin_cluster"


class _KindGroup(NamedTuple):
    title: str
    noun: str
    kinds: tuple[str, ...]
    new_kind: str


KIND_GROUPS = {
    "workloads": _KindGroup("Workloads", "workload", tuple(select_kinds(lambda kind: kind.is_workload)), "Deployment"),
    "priority-classes": _KindGroup("Priority classes", "priority class", ("PriorityClass",), "PriorityClass"),
    "namespaces": _KindGroup("Namespaces", "namespace", ("Namespace",), "Namespace"),
}


def read_filter(request: HttpRequest, name: str) -> str:
    """Return a filter of this list, or of the list that led to this form."""
    return request.GET.get(name) or QueryDict(request.GET.get(FILTERS, "")).get(name) or ""


def set_current_cluster(request: HttpRequest, cluster: Cluster | None) -> None:
    request.__dict__["podium_cluster"] = cluster


def find_current_cluster(request: HttpRequest) -> Cluster | None:
    """Return the cluster of the page's object, or the visible one that the address names, or the only one."""
    if "podium_cluster" not in request.__dict__:
        set_current_cluster(request, _find_named_cluster(request))
    cluster: Cluster | None = request.__dict__["podium_cluster"]
    return cluster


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


def _find_named_cluster(request: HttpRequest) -> Cluster | None:
    clusters = list(get_visible_clusters(request.user).only("name"))
    by_id = {str(cluster.pk): cluster for cluster in clusters}
    if name := read_filter(request, "cluster"):
        return next((cluster for cluster in clusters if cluster.name == name), by_id.get(name))
    if number := read_filter(request, CLUSTER):
        return by_id.get(number)
    return clusters[0] if len(clusters) == 1 else None


def is_cluster_part(model: Any) -> bool:
    """Return whether every row of the model belongs to a cluster. Only some tokens do."""
    return hasattr(model, "cluster") and not model._meta.get_field("cluster").null


def list_entries(request: HttpRequest, model: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the entries of the admin's index and sidebar for one model of Django's app list."""
    cluster = find_current_cluster(request)
    if cluster is None:
        filters = {}
    elif is_cluster_part(model["model"]):
        filters = {CLUSTER: str(cluster.pk)}
    else:
        filters = {"cluster": cluster.name}
    if model["model"] is KubeObject:
        for name, group in KIND_GROUPS.items():
            yield _build_entry(request, model | {"name": group.title, "object_name": name}, filters | {GROUP: name})
    yield _build_entry(request, model, filters)


def _build_entry(request: HttpRequest, model: dict[str, Any], filters: dict[str, str]) -> dict[str, Any]:
    is_on_model = bool(model["admin_url"]) and request.path.startswith(model["admin_url"])
    entry = model | {"is_current": is_on_model and read_filter(request, GROUP) == filters.get(GROUP, "")}
    queries = {"admin_url": filters, "add_url": {FILTERS: urlencode(filters)}} if filters else {}
    return entry | {key: f"{model[key]}?{urlencode(query)}" for key, query in queries.items() if model[key]}
