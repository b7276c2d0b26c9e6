"""A frame over HTTP: for a move through the history, after a gap, and without a WebSocket."""

from django.http import HttpRequest, HttpResponse

from dashboard.board.frames.bases import shorten_frame
from dashboard.board.frames.forms import parse_view
from dashboard.board.frames.presenters import FramePresenter, Occasion
from dashboard.board.frames.schemas import Rights, build_stamp, read_revision
from dashboard.board.steps import find_target
from dashboard.common.views import cluster_view, json_response, read_at_seq
from scheduler.models import Cluster
from scheduler.services.writing.notifications import publish


@cluster_view
def get_frame(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return JSON with the `frame` of a view, or of the position `?to=` from it, and whether that `has_moved`.

    If the frame `?base=` is known, the changes against it replace `frame`. Answer 204 if the stamp is still `?unless=`,
    even with `?to=`.
    """
    view = parse_view(request.GET)._replace(at=read_at_seq(request, cluster))
    rights = Rights.of(request.user, cluster.pk)
    stamp = build_stamp(read_revision(cluster), rights)
    if request.GET.get("unless") == stamp:
        return HttpResponse(status=204)
    has_moved = False
    if "to" in request.GET:
        at, phase, has_moved = find_target(request, cluster)
        view = view._replace(at=at, upto=phase if at else "", is_replayed=request.GET["to"] == "forward")
    frame = FramePresenter(cluster, view, rights).present(stamp)
    return json_response({**shorten_frame(frame, rights, request.GET.get("base", "")), "has_moved": has_moved})


@cluster_view
def get_late_frame(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the frame with its simulations, such as the forecast, which may be saved and announced to other pages.

    It takes `?base=` as `get_frame` does. Answer 204 if the view is no longer at event `?after=`.
    """
    view = parse_view(request.GET)._replace(at=read_at_seq(request, cluster))
    if view.after and view.after != (view.at or cluster.seq):
        return HttpResponse(status=204)
    rights = Rights.of(request.user, cluster.pk)
    stamp = build_stamp(read_revision(cluster), rights)
    frame = FramePresenter(cluster, view, rights, Occasion.LATE).present()
    if frame["stamp"] != stamp:  # a forecast was saved, which other pages show too
        publish(cluster.pk, cluster.seq, events=())
    return json_response(shorten_frame(frame, rights, request.GET.get("base", "")))
