"""The parts of a frame, each at the route from which a released board fetched it."""

from django.http import Http404, HttpRequest, HttpResponse

from dashboard.board.changing import find_changing_nodes
from dashboard.board.edits.views import get_next_url
from dashboard.board.frames.forms import MAX_OPENED
from dashboard.board.frames.presenters import FramePresenter
from dashboard.board.frames.schemas import Rights, View
from dashboard.common.forecasts import build_forecast_bar
from dashboard.common.views import cluster_view, get_edit_log, json_response, past_view, read_at_seq, read_number, show
from dashboard.compat.picture_bricks import load_picture, present_forecast
from dashboard.lanes.presenters.forecast import present_edit_lanes
from dashboard.lanes.presenters.picture import load_timeline
from dashboard.load import GivingWay
from dashboard.queue.presenters.page import build_queues
from scheduler import store
from scheduler.engine.errors import PodiumError
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives
from scheduler.services.trials import forecasts
from scheduler.what_if.forecast.pairs import RunPair


def _build_presenter(request: HttpRequest, cluster: Cluster) -> FramePresenter:
    return FramePresenter(cluster, View("board", at=read_at_seq(request, cluster)), Rights.of(request.user, cluster.pk))


@cluster_view
def show_menu(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Render the header's list of edits."""
    presenter = _build_presenter(request, cluster)
    presenter.log = get_edit_log(request, cluster, presenter.seq)
    here, frame = get_next_url(request, cluster), {"edits": presenter.render_edits()}
    return show(request, "board/edits/_holder.html", "", cluster, here=here, at=presenter.view.at, first_frame=frame)


@cluster_view
def get_run_lanes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the run that has the event `?at=`. Each `?open=` opens a lane, and `?strip=1` folds all into one.

    `?hide=1` draws it as if that event were the latest. With that or `?plain=1`, no forecast chooses the lanes.
    """
    seq, query = read_at_seq(request, cluster) or cluster.seq, request.GET
    opened = None if "strip" in query else query.getlist("open")[-MAX_OPENED:]
    return json_response(load_timeline(cluster, seq, opened, hides_later="hide" in query, is_plain="plain" in query))


@cluster_view
def get_changing_nodes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the nodes of the workload that has the line of progress at event `?at=`. `workload` may be null."""
    run = find_run(cluster, read_at_seq(request, cluster) or cluster.seq)
    with reading_lives(cluster, run.seq, run) as lives:
        return json_response({"workload": find_changing_nodes(lives, run.seq)})


@cluster_view
def diagram_json(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return what the queue page shows as of event `?at=`, with the moves since event `?after=`."""
    after = read_number(request, "after", 0)
    with store.reading(cluster.pk, read_at_seq(request, cluster)) as simulation:
        return json_response(build_queues(simulation, cluster, after))


@cluster_view
def get_picture(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the cluster at `?at=`. `?hide=1` leaves out what Hide answers hides."""
    seq = read_at_seq(request, cluster) or cluster.seq
    return json_response(load_picture(cluster, seq, hides_answers="hide" in request.GET))


@past_view
def get_forecast(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the cluster at the end of the run, after the edit that ends at this event."""
    _, pair = get_drawn_pair(request, cluster)
    return json_response(present_forecast(cluster, pair))


@past_view
def get_forecast_lanes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the lanes of the pods that the edit affects which ends at this event."""
    return json_response({"picture": present_edit_lanes(cluster, *get_drawn_pair(request, cluster))})


def get_drawn_pair(request: HttpRequest, cluster: Cluster) -> tuple[Edit, RunPair]:
    bar = build_forecast_bar(cluster, get_edit_log(request, cluster, cluster.seq))
    if bar is None or bar.log.is_stepped:
        raise Http404("No edit with a forecast ends at this event.")
    try:
        pair = forecasts.get_pair(cluster, bar.edits, GivingWay())
    except PodiumError as error:
        raise Http404(f"No forecast: {error}") from error
    if pair.edited.is_exhausted or pair.without.is_exhausted:
        raise Http404("The run is too long to forecast.")
    if pair.undecided:
        raise Http404("No forecast: another scheduler decides where pods go.")
    return bar.edits[-1], pair
