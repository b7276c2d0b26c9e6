"""A branch's parent, a cluster's branches, and the message shown after branching."""

from typing import NamedTuple

from django.contrib import messages
from django.http import HttpRequest
from django.urls import reverse
from django.utils.html import format_html

from scheduler.models import Cluster
from scheduler.services.accounts.restrictions import Reader, get_visible_clusters


def list_branches(cluster: Cluster, most: int, user: Reader = None) -> list[str]:
    """Return the names of up to `most` branches of the cluster that the user can see, newest first."""
    branches = get_visible_clusters(user).filter(parent_id=cluster.pk)
    return list(branches.order_by("-created").values_list("name", flat=True)[:most])


class Origin(NamedTuple):
    """The parent cluster of a branch, and the event at which the branch was created.

    `done` describes the fix applied when branching, or is "". `address` is the URL of the same page in the parent.
    """

    name: str
    seq: int
    done: str
    address: str


def find_origin(cluster: Cluster, request: HttpRequest) -> Origin | None:
    """Return the parent of a branch, or None if the cluster is not a branch or its parent was deleted."""
    if cluster.parent_id is None:
        return None
    name = Cluster.objects.filter(pk=cluster.parent_id).values_list("name", flat=True).first()
    return (
        Origin(name, cluster.parent_seq, cluster.applied_fix, _get_parent_url(request, cluster.name, name))
        if name
        else None
    )


def _get_parent_url(request: HttpRequest, branch: str, origin: str) -> str:
    """Return the URL of the current page in the parent cluster.

    Cycle pages map to the parent's board, because the same number refers to a different cycle there.
    """
    match = request.resolver_match
    board = reverse("board", args=(origin,))
    if match is None or "number" in match.kwargs:
        return board
    return request.path.replace(reverse("board", args=(branch,)), board, 1)


def announce_branch(request: HttpRequest, origin: str, branch: Cluster) -> None:
    template = '{}: {}. The branch is paused. {} is unchanged: <a href="{}">go back</a>.'
    what, way_back = branch.description.rstrip(".?"), reverse("board", args=(origin,))
    messages.success(request, format_html(template, branch.name, what, origin, way_back))
