"""The frame that comes with a page's HTML."""

from copy import copy
from typing import cast

from django.http import HttpRequest

from dashboard.access import may_view_values
from dashboard.board.frames.bases import keep_frame
from dashboard.board.frames.presenters import FramePresenter, Occasion
from dashboard.board.frames.schemas import Frame, Rights, View
from dashboard.common.views import get_edit_log
from scheduler.models import Cluster

RENDERED_PARTS = ("status", "edits")  # the page has them as elements, so they are not of its base


def present_first_frame(request: HttpRequest, cluster: Cluster, view: View) -> Frame:
    """Return the frame of `view` to embed in a page's HTML, for the request's user. It may lack slow parts.

    Only `view.at` chooses the moment: a `cluster` from `as_of` is taken at its latest event.
    """
    latest = copy(cluster)
    if vars(latest).pop("at", None):
        latest.seq = vars(latest).pop("head_seq")
    rights = Rights.of(request.user, cluster.pk)._replace(views_values=may_view_values(request))
    presenter = FramePresenter(latest, view, rights, Occasion.FIRST)
    presenter.log = get_edit_log(request, cluster, presenter.seq)
    frame = presenter.present()
    embedded = cast(Frame, {name: part for name, part in frame.items() if name not in RENDERED_PARTS})
    return {**frame, "id": keep_frame(embedded, rights)["id"]}
