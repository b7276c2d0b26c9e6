"""View decorators, shared template context and request parsing for cluster pages.

Every template receives `cluster` (the model, or None), `page` (the active navigation entry), `clusters` (names),
`can_write`, `may_import` (also true for guests, who are asked to log in), `at` (the past event being shown, or None),
`clock`, `edit_log`, `forecast_bar` and `origin` (a branch's parent, or None).
Unlike `can_write`, `can_edit` holds in the past too, back to the snapshot.
"""

from collections.abc import Callable
from functools import wraps
from typing import Any, cast

import msgspec
from django.core.paginator import Page, Paginator
from django.db.models import QuerySet
from django.http import Http404, HttpRequest, HttpResponse, HttpResponseBase, JsonResponse
from django.shortcuts import render
from django.urls import reverse
from django.utils.functional import SimpleLazyObject
from django.views.decorators.http import require_safe

from dashboard.access import may_view_values
from dashboard.common.branches import find_origin
from dashboard.common.forecasts import build_forecast_bar
from dashboard.common.formatting import format_clock
from dashboard.common.loading import show_loading
from dashboard.common.navigation import STEPPING_PAGES
from scheduler import store
from scheduler.engine.values.integers import parse_whole_number
from scheduler.manifests.demo.texts import summarize_demo
from scheduler.models import Cluster, Event, Profile
from scheduler.selectors.clock import sync_clock
from scheduler.selectors.edits import EditLog, load_edits, read_edits
from scheduler.selectors.past import as_of, is_past
from scheduler.services.accounts.access import may_create, may_write
from scheduler.services.accounts.restrictions import get_visible_clusters
from scheduler.services.writing.edit_marks import get_snapshot_seq
from scheduler.services.writing.write_failures import correct_run_state

ROWS_PER_PAGE = 100

View = Callable[..., HttpResponseBase]


def cluster_view(view: View) -> View:
    """Decorate a GET view under /c/<cluster>/ so that it receives the Cluster instead of its name."""

    @require_safe
    @wraps(view)
    def with_cluster(request: HttpRequest, cluster: str, **kwargs: Any) -> HttpResponseBase:
        viewed = sync_clock(get_viewed_cluster(request, cluster))
        return show_loading(request, viewed) or view(request, viewed, **kwargs)

    return with_cluster


def past_view(view: View) -> View:
    """Decorate a GET view so that it receives the Cluster, as it was at event `?at=SEQ` if that is given."""

    def then(request: HttpRequest, cluster: Cluster, **kwargs: Any) -> HttpResponseBase:
        at = read_at_seq(request, cluster)
        return view(request, cluster if at is None else as_of(cluster, at), **kwargs)

    return cluster_view(wraps(view)(then))


class PageNotFound(Http404):
    """A 404 error with a message for the user (names in backticks) and suggested `links` as (URL, text) pairs."""

    def __init__(self, sentence: str, *links: tuple[str, str]) -> None:
        super().__init__(sentence)
        self.links = links


def cluster_or_404(name: str) -> Cluster:
    row = Cluster.objects.filter(name=name).first()
    if row is None:
        raise PageNotFound(f"Cluster `{name}` not found.")
    return correct_run_state(row)


def get_viewed_cluster(request: HttpRequest, name: str) -> Cluster:
    """Return the cluster of the request's address, as it was when the user's access to it was checked."""
    cluster: Cluster | None = getattr(request, "viewed_cluster", None)
    if cluster is None or cluster.name != name:
        return cluster_or_404(name)
    return correct_run_state(cluster)


def get_edit_log(request: HttpRequest, cluster: Cluster, seq: int) -> EditLog:
    """Return the edits at event `seq`. A request reads them once, so it must not call this before it writes."""
    logs: dict[tuple[int, int], EditLog] = vars(request).setdefault("edit_logs", {})
    if (cluster.pk, seq) not in logs:
        is_current = request.method == "GET" and not is_past(cluster)
        logs[cluster.pk, seq] = read_edits(cluster, seq) if is_current else load_edits(cluster.pk, seq)
    return logs[cluster.pk, seq]


def describe_last_seen(cluster: Cluster, object_key: str) -> str:
    """Return a sentence on when a missing object was deleted or last seen, or "" if it is not in the event log.

    `object_key` has the form `Pod/default/web` or `Node//n1`.
    """
    events = Event.objects.filter(cluster=cluster, object_key=object_key, seq__lte=cluster.seq)
    last = events.order_by("-seq").values_list("seq", "kind").first()
    if last is None:
        return ""
    return f"It was deleted at event {last[0]}." if last[1] == "ObjectDeleted" else f"Last seen at event {last[0]}."


def show(request: HttpRequest, template: str, page: str, cluster: Cluster | None = None, **more: Any) -> HttpResponse:
    """Render a page with the context that every template relies on."""
    cluster = getattr(request, "past_cluster", cluster)  # the moment of an edit in the past
    can_edit = may_write(request.user) and not hasattr(cluster, "mirror")
    at = more.get("at", getattr(cluster, "at", None))
    if cluster is not None:
        sync_clock(cluster)
        can_edit = can_edit and (at is None or at >= get_snapshot_seq(cluster))
    log = SimpleLazyObject(lambda: cluster and get_edit_log(request, cluster, at or cluster.seq))
    context = {
        "page": page,
        "cluster": cluster,
        "clusters": SimpleLazyObject(lambda: [name for name, _ in _summarize_clusters(request)] if cluster else []),
        "cluster_summaries": SimpleLazyObject(lambda: _summarize_clusters(request)),
        "can_write": can_edit and at is None,
        "can_edit": can_edit,
        "shows_values": lambda: may_view_values(request),
        "head_seq": cluster and getattr(cluster, "head_seq", cluster.seq),
        "may_import": may_create(request.user) or not request.user.is_authenticated,
        "at": at,
        "has_timeline": cluster is not None and page in STEPPING_PAGES,
        "clock": format_clock(cluster.now_us, cluster.start_us) if cluster else "",
        "edit_log": log,
        "forecast_bar": SimpleLazyObject(lambda: cluster and build_forecast_bar(cluster, cast(EditLog, log))),
        "origin": SimpleLazyObject(lambda: cluster and find_origin(cluster, request)),
    }
    return render(request, template, {**context, **more})


def _summarize_clusters(request: HttpRequest) -> list[tuple[str, str]]:
    """Return the name of each visible cluster, with a few words if it is a demo."""
    rows = get_visible_clusters(request.user).values_list("name", "description", "is_demo")
    return [(name, summarize_demo(name, description) if is_demo else "") for name, description, is_demo in rows]


def scheduler_names(cluster: Cluster) -> list[str]:
    """Return the scheduler names of the cluster's profiles."""
    return list(Profile.objects.filter(cluster=cluster).values_list("scheduler_name", flat=True))


def read_at_seq(request: HttpRequest, cluster: Cluster, name: str = "at") -> int | None:
    """Return the event number in `?at=SEQ`, or None if it is absent. Raise a 404 error if it is not in the log."""
    raw = request.GET.get(name, "")
    if not raw:
        return None
    seq = parse_whole_number(raw)
    if not seq or seq > cluster.seq:
        now = (reverse("board", args=(cluster.name,)), f"Latest state of {cluster.name}")
        raise PageNotFound(f"Event {raw[:20]} not found in `{cluster.name}`. The latest event is {cluster.seq}.", now)
    if seq < (oldest := store.pruned_seq(cluster.pk)):
        first = (f"{reverse('board', args=(cluster.name,))}?at={oldest}", f"Oldest state of {cluster.name}")
        raise PageNotFound(f"Event {seq} is older than the history that `{cluster.name}` keeps.", first)
    return seq


def read_number(request: HttpRequest, name: str, default: int) -> int:
    """Return the query parameter `name` as a non-negative integer. Raise `Http404` if it is invalid."""
    raw = request.GET.get(name, "") or str(default)
    number = parse_whole_number(raw)
    if number is None or len(raw) > 9:
        raise Http404(f"`{name}` must be a whole number, not {raw[:20]}.")
    return number


def json_response(value: Any) -> HttpResponse:
    """Return `value` as a JSON response, using msgspec, which is ten times faster than `json` on numeric arrays."""
    return HttpResponse(msgspec.json.encode(value), content_type="application/json")


def paginate_rows(request: HttpRequest, rows: QuerySet[Any] | list[Any], size: int = ROWS_PER_PAGE) -> Page[Any]:
    """Return the page of `rows` selected by `?page=`, or the first or last page if the number is invalid."""
    return Paginator(rows, size).get_page(request.GET.get("page"))


def refuse(sentence: str, status: int) -> JsonResponse:
    """Return the standard JSON error response, `{"ok": false, "error": sentence}`."""
    return JsonResponse({"ok": False, "error": sentence}, status=status)
