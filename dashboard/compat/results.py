"""Ends an action that made a branch on its board, or on the page that shows its result."""

from collections.abc import Callable
from urllib.parse import urlencode

from django.contrib import messages
from django.core.exceptions import PermissionDenied
from django.http import HttpRequest, HttpResponseBase
from django.shortcuts import redirect
from django.urls import reverse
from django.utils.html import format_html

from dashboard.common.branches import may_branch
from scheduler.compat.replays import open_replay, settle_branch
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.formatting import strip_markup
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.services.accounts.restrictions import may_view_cluster


def redirect_to_replay(
    request: HttpRequest,
    cluster: Cluster,
    identity: tuple[str | int, ...],
    create_branch: Callable[[], Cluster],
    way_back: str,
) -> HttpResponseBase:
    """Open the board of the branch that replays a result, creating it the first time. An error leads to `way_back`."""
    if not may_branch(request):
        raise PermissionDenied("You do not have permission to create branches.")
    try:
        replay = open_replay(cluster, identity, create_branch)
        if not may_view_cluster(request.user, replay.branch.name):
            raise Refused("The branch with this result is restricted to other users.")
    except PodiumError as error:
        messages.error(request, strip_markup(str(error)))
        return redirect(way_back)
    board = replay.branch.get_absolute_url()
    if replay.branch.seq == replay.start_seq:
        messages.success(request, f"This branch has the change. Step or run to see it. {cluster.name} is unchanged.")
    else:
        text = 'This branch was opened before, and is as it was left. <a href="{}?at={}">See its start</a>.'
        messages.info(request, format_html(text, board, replay.start_seq))
    return redirect(board)


def simulate_branch(request: HttpRequest, branch: Cluster, workload: ObjectKey | None = None, **more: object) -> str:
    """Run a new branch to its end, and return the address of its comparison with the parent.

    The comparison says whether the top-level `workload`, or a pod without one, is fixed. Raises `PodiumError`.
    """
    branch.refresh_from_db()
    assert branch.parent is not None
    start, end = branch.seq, settle_branch(branch.pk, request.user.get_username())
    query = {"base": branch.parent.name, "base_event": branch.parent_seq, "event": end, "start": start, **more}
    query |= {"workload": "/".join(workload)} if workload else {}
    return f"{reverse('what-if-compare', args=(branch.name,))}?{urlencode(query)}"
