"""Runs the ordinary edit views at a past event.

A form is read with `?at=SEQ`, from the log and without a lock. It is posted with the field `rewind=SEQ-HEAD`, where
HEAD is the latest event that the user knows of.
"""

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
from scheduler.services.commit import check_writable
from scheduler.services.reruns import NotNow, edit_at, find_edit_start
from scheduler.services.restrictions import get_visible_clusters

_REWIND = "rewind"
_POSITION = ("at", "upto", _REWIND)
_OTHER_FORMS = ("run", "undo", "branch", "reconcile")  # they share their views with edits
_QUESTIONS = frozenset({"_hints", "_preview", "_check"})  # an admin form posts them, and saves nothing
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
            if _is_save(request, view):
                return _save_edit(request, cluster, at, head, respond)
            check_writable(cluster.pk)
            start, _ = find_edit_start(cluster.pk, at, cluster.seq)
            if start != cluster.seq:
                vars(request)["form_cluster"] = as_of(cluster, start)
            return respond()
        except Refused as refusal:
            return _show_refusal(request, cluster_or_404(cluster.name), at, refusal)
        except Cluster.DoesNotExist:  # no `process_exception` sees what is raised here
            raise Http404("This cluster was deleted.") from None


def _asks_to_rewind(request: HttpRequest, view: Any) -> bool:
    is_form = getattr(view, "is_past_form", False) or _is_admin_form(request, view)
    if request.method != "POST":
        return is_form and bool(request.GET.get("at"))
    if not is_form and not getattr(view, "edits_past", False):
        return False
    is_edit = request.POST.get("form") not in _OTHER_FORMS and "try" not in request.POST
    return is_edit and bool(request.POST.get(_REWIND))


def _is_admin_form(request: HttpRequest, view: Any) -> bool:
    """Return whether the view is one of the admin's that the dashboard opens."""
    if not isinstance(getattr(view, "model_admin", None), DrawerAdmin) or not may_use_admin(request.user):
        return False
    route = request.resolver_match.view_name if request.resolver_match else ""
    if is_in_drawer(request):
        return route.endswith(("_add", "_change"))
    return route == "admin:scheduler_pod_delete"


def _is_save(request: HttpRequest, view: Any) -> bool:
    is_drawer = hasattr(view, "model_admin") and is_in_drawer(request)
    is_question = is_drawer and not _QUESTIONS.isdisjoint(request.POST)
    return request.method == "POST" and not is_question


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
