"""Runs the ordinary edit views at a past event, so that none of them needs to know about the past.

A form is read with `?at=SEQ&rewind=1`. It is posted with the field `rewind=SEQ-HEAD`, where HEAD is the latest event
that the user knows of.
"""

import re
from collections.abc import Callable
from functools import partial
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from django.contrib import messages
from django.core.exceptions import BadRequest, PermissionDenied
from django.http import Http404, HttpRequest, HttpResponseBase, JsonResponse
from django.template.response import SimpleTemplateResponse
from django.utils.deprecation import MiddlewareMixin

from dashboard.common.actions import MAY_NOT
from dashboard.common.views import cluster_or_404, show
from dashboard.load import SETTLE
from scheduler import store
from scheduler.admin.drawer import DrawerAdmin, is_in_drawer
from scheduler.engine.errors import Refused
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster
from scheduler.selectors.past import as_of
from scheduler.services.access import may_use_admin, may_write
from scheduler.services.reruns import NotNow, edit_at, visit_past
from scheduler.services.restrictions import get_visible_clusters

_REWIND = "rewind"
_POSITION = ("at", "upto", _REWIND)
_FORM_PAGES = ("node-drain", "node-delete", "node-clone", "node-edit", "workload-add")
_FORM_PATH = re.compile(r"/(nodes/[^/]+/(drain|delete|clone|edit)|workloads/new)/$")  # their paths, as in past.js
_EDIT_ROUTES = (*_FORM_PAGES, "node", "workload-scale", "uniteddeployment", "profiles", "scenario", "time")
_OTHER_FORMS = ("run", "undo", "branch", "reconcile")  # they share those routes, and are no edits
_Respond = Callable[[], HttpResponseBase]


class RewindMiddleware(MiddlewareMixin):
    """It calls the view itself, so it must come after all middleware that checks a request."""

    def process_view(self, request: HttpRequest, view: Any, args: Any, kwargs: Any) -> HttpResponseBase | None:
        if not _asks_to_rewind(request, view):
            return None
        if not may_write(request.user):  # which is also the right to undo
            raise PermissionDenied(MAY_NOT)
        if "cluster" in kwargs:
            cluster = cluster_or_404(kwargs["cluster"])
        else:
            cluster = _find_form_cluster(request, view.model_admin, kwargs.get("object_id", ""))
        at, head = _take_position(request, cluster)
        vars(request)["past_cluster"] = as_of(cluster, at)  # for `show`
        respond = partial(_render_view, partial(view, request, *args, **kwargs))
        try:
            if request.method == "POST" and "_hints" not in request.POST and "_preview" not in request.POST:
                return _save_edit(request, cluster, at, head, respond)
            with visit_past(cluster.pk, at):
                return respond()
        except Refused as refusal:
            return _show_refusal(request, cluster_or_404(cluster.name), at, refusal)
        except Cluster.DoesNotExist:  # no `process_exception` sees what is raised here
            raise Http404("This cluster was deleted.") from None


def _asks_to_rewind(request: HttpRequest, view: Any) -> bool:
    route = request.resolver_match.view_name if request.resolver_match else ""
    is_admin_form = isinstance(getattr(view, "model_admin", None), DrawerAdmin) and route.endswith(("_add", "_change"))
    is_drawer = is_admin_form and is_in_drawer(request) and may_use_admin(request.user)
    if request.method != "POST":
        return (is_drawer or route in _FORM_PAGES) and _REWIND in request.GET and "at" in request.GET
    if not is_drawer and route not in _EDIT_ROUTES:
        return False
    is_edit = request.POST.get("form") not in _OTHER_FORMS and "try" not in request.POST
    return is_edit and bool(request.POST.get(_REWIND))


def _find_form_cluster(request: HttpRequest, admin: DrawerAdmin, object_id: str) -> Cluster:
    if not object_id:
        name = request.GET.get("cluster", "")
    elif row := admin.get_object(request, object_id):
        name = row.cluster.name
    else:
        name = object_id.partition(":")[0]  # the object exists only in the past
    cluster = get_visible_clusters(request.user).filter(name=name).first() if name.isprintable() else None
    if cluster is None:
        raise Http404("Cluster not found.")
    if request.POST.get("cluster", str(cluster.pk)) != str(cluster.pk):
        raise BadRequest("The form is for another cluster.")
    return cluster


def _take_position(request: HttpRequest, cluster: Cluster) -> tuple[int, int]:
    """Return the event to go back to and the head that the user saw, and hide the position from the view."""
    text = request.POST[_REWIND] if request.method == "POST" else f"{request.GET['at']}-{cluster.seq}"
    at, head = map(parse_whole_number, text.partition("-")[::2])
    if not at or not head or at > cluster.seq:
        raise Http404(f"No such event in `{cluster.name}`. The latest event is {cluster.seq}.")
    query = request.GET.copy()
    for name in (*_POSITION, SETTLE):
        query.pop(name, None)
    request.GET, request.META["QUERY_STRING"] = query, query.urlencode()  # type: ignore[assignment]
    return at, head


def _render_view(call_view: _Respond) -> HttpResponseBase:
    response = call_view()
    return response.render() if isinstance(response, SimpleTemplateResponse) else response


def _save_edit(request: HttpRequest, cluster: Cluster, at: int, head: int, respond: _Respond) -> HttpResponseBase:
    """Return the view's response. It leads to the new head, or stays in the past if nothing was saved."""
    response, has_written = HttpResponseBase(), False

    def change() -> None:
        nonlocal response, has_written
        start = store.identity_of(cluster.pk)
        response = respond()
        has_written = store.identity_of(cluster.pk) != start

    is_saved = False
    try:
        is_saved = bool(edit_at(cluster.pk, at, head, change, request.user.get_username()).events)
    finally:
        if has_written and not is_saved:
            list(messages.get_messages(request))  # drops the news of a write that was rolled back
    if has_written and not is_saved:
        if is_in_drawer(request):
            return JsonResponse({"first": 0, "last": 0})
        messages.info(request, "Nothing was changed.")
    if response.has_header("Location"):
        response["Location"] = _locate(response["Location"], None if is_saved else at)
    return response


def _locate(address: str, at: int | None) -> str:
    parts = urlsplit(address)
    query = [(name, value) for name, value in parse_qsl(parts.query, keep_blank_values=True) if name not in _POSITION]
    if at is not None:
        query.append(("at", str(at)))
        if _FORM_PATH.search(parts.path):
            query.append((_REWIND, "1"))
    return parts._replace(query=urlencode(query)).geturl()


def _show_refusal(request: HttpRequest, cluster: Cluster, at: int, refusal: Refused) -> HttpResponseBase:
    """Say why nothing was saved. If another try can succeed, offer one with the same input."""
    if is_in_drawer(request):
        return JsonResponse({"ok": False, "error": str(refusal), "head": cluster.seq}, status=409)
    vars(request)["past_cluster"] = as_of(cluster, at)
    names = [name for name in request.POST if name not in (_REWIND, "csrfmiddlewaretoken")]
    context = {
        "refusal": refusal,
        "may_retry": isinstance(refusal, NotNow),
        "fields": [(name, value) for name in names for value in request.POST.getlist(name)],
    }
    response = show(request, "edits/refused.html", "", cluster, **context)
    response.status_code = 409
    return response
