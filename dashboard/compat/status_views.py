"""The status line at the routes from which a released page fetched it."""

from contextlib import suppress
from typing import cast, get_args

from django.http import Http404, HttpRequest, HttpResponse

from dashboard.board.edits.views import get_next_url
from dashboard.board.frames.forecasts import complete_forecast
from dashboard.board.frames.presenters import FramePresenter, Occasion
from dashboard.board.frames.schemas import Rights, View
from dashboard.board.status.schemas import PageKind, StatusLine, StatusPage
from dashboard.board.steps import read_phase
from dashboard.common.forecasts import ForecastBar, build_forecast_bar
from dashboard.common.views import cluster_view, get_edit_log, read_at_seq, read_number, show
from dashboard.compat.forecast_waits import ShortLimit, TooLongError, get_played_steps
from dashboard.compat.status_parts import answer_parts
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog
from scheduler.selectors.past import as_of
from scheduler.services.accounts.access import may_write


@cluster_view
def show_status(request: HttpRequest, cluster: Cluster, waits: bool = False) -> HttpResponse:
    """Take the position as `step.json` does. `?ended=1` says that a Step or a Run has found nothing left to do.

    A page that asks for other parts `?with=` the line also gets a short forecast at once.
    """
    page, at, log, bar = load_line(request, cluster, waits)
    view = View("lanes" if page.kind == "lanes" else "quiet", page.address, at, read_phase(request))
    view = view._replace(by_phase=request.GET.get("by") == "phase")
    if "ended" in request.GET or page.kind == "admin":
        view = view._replace(end_seq=at or cluster.seq)
    presenter = FramePresenter(cluster, view, Rights.of(request.user, cluster.pk), Occasion.LATE)
    presenter.log, presenter.bar = log, bar
    line = presenter.line
    return render_line(request, cluster, line, at, answer_parts(request, cluster, line, bar))


def load_line(
    request: HttpRequest, cluster: Cluster, waits: bool
) -> tuple[StatusPage, int | None, EditLog, ForecastBar | None]:
    """Return the page that asks, the past event that it shows, and the edits and the forecast there."""
    page, at = _read_page(request, cluster), read_at_seq(request, cluster)
    log = get_edit_log(request, cluster, at or cluster.seq)
    bar = build_forecast_bar(cluster, log, page.since)
    if bar:
        _complete_forecast(request, as_of(cluster, at) if at else cluster, bar, waits)
    return page, at, log, bar


def _read_page(request: HttpRequest, cluster: Cluster) -> StatusPage:
    kind = request.GET.get("page", "lanes")
    if kind not in get_args(PageKind):
        raise Http404(f"`page` must be one of {', '.join(get_args(PageKind))}.")
    address = get_next_url(request, cluster) if "next" in request.GET else cluster.get_absolute_url()
    return StatusPage(cast(PageKind, kind), address, read_number(request, "since", 0))


def _complete_forecast(request: HttpRequest, cluster: Cluster, bar: ForecastBar, waits: bool) -> None:
    if not waits:
        bar.played_steps = get_played_steps(cluster, bar.edits[-1])
        if "with" not in request.GET or bar.played_steps or not _is_forecast_needed(bar):
            return
    with suppress(TooLongError):
        complete_forecast(cluster, bar, can_write=may_write(request.user), progress=None if waits else ShortLimit())
        bar.is_new = not bar.failure


def _is_forecast_needed(bar: ForecastBar) -> bool:
    """After the next step, a saved outcome is enough."""
    is_in_menu = bar.log.is_stepped and bar.edits[-1].forecast is not None
    return bar.forecast is None and not is_in_menu


def render_line(
    request: HttpRequest, cluster: Cluster, line: StatusLine, at: int | None, parts: dict[str, str]
) -> HttpResponse:
    return show(request, "compat/status.html", "", cluster, here=line.page.address, line=line, at=at, parts=parts)
