"""What the views behind every Try button share: who may try, at which moment, and the page of a refusal."""

from collections.abc import Callable

from django.core.exceptions import PermissionDenied
from django.http import Http404, HttpRequest, HttpResponseBase
from django.shortcuts import redirect

from dashboard.common.actions import MAY_NOT
from dashboard.common.branches import announce_branch
from dashboard.common.views import cluster_or_404, show
from scheduler.engine.errors import PodiumError
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster
from scheduler.services.accounts.access import may_create, may_write
from scheduler.services.trials.tries import Moment, Outdated, TriedChange, try_change


def may_try(request: HttpRequest, cluster: Cluster) -> bool:
    return may_write(request.user) and (may_create(request.user) or not hasattr(cluster, "mirror"))


def read_moment(request: HttpRequest) -> Moment | None:
    """Return the past moment that the form's `board/edits/_rewind.html` names, or None for the present."""
    if not (text := request.POST.get("rewind", "")):
        return None
    at, head = map(parse_whole_number, text.partition("-")[::2])
    if not at or not head:
        raise Http404("No such event.")
    return Moment(at, head)


def try_and_announce(request: HttpRequest, cluster: Cluster, change: TriedChange, moment: Moment | None) -> Cluster:
    """Do `try_change`, and tell the user if the edit is in a new branch."""
    edited = try_change(cluster, change, request.user, moment)
    if edited.pk != cluster.pk:
        announce_branch(request, cluster.name, edited)
    return edited


def try_and_open_board(
    request: HttpRequest, cluster: Cluster, build_change: Callable[[], TriedChange], back_url: str, again_url: str
) -> HttpResponseBase:
    """A refusal leads back to the result or, if that is outdated, to `again_url`, where it is asked again."""
    if not may_try(request, cluster):
        raise PermissionDenied(MAY_NOT)
    try:
        edited = try_and_announce(request, cluster, build_change(), read_moment(request))
    except PodiumError as error:
        context = {"refusal": str(error), "is_outdated": isinstance(error, Outdated)}
        context["url"] = again_url if context["is_outdated"] else back_url
        response = show(request, "what_if/not_tried.html", "", cluster_or_404(cluster.name), **context)
        response.status_code = 409
        return response
    return redirect(edited)
