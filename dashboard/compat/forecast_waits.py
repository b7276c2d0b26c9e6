"""The forecast as the released routes of the status line waited for it."""

from time import thread_time

from dashboard.board.edits.forecast_progress import played_steps
from dashboard.board.status.presenters import add_change
from dashboard.board.status.schemas import Moment, StatusLine, StatusPage
from dashboard.board.status.wording import write_forecast_headline
from dashboard.common.forecasts import ForecastBar
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.edits import EditLog
from scheduler.selectors.history import Position

_SHORT_SECONDS = 0.2  # of CPU


def get_played_steps(cluster: Cluster, edit: Edit) -> int:
    """Return how many steps this process has simulated for the forecast of an edit."""
    return played_steps.get((cluster.pk, cluster.created, edit.first_seq)) or 0


class TooLongError(Exception):
    """The forecast takes too long to keep the status line waiting."""


class ShortLimit:
    """A progress callback that raises `TooLongError` once this thread has used the time of a short forecast."""

    def __init__(self) -> None:
        self._end = thread_time() + _SHORT_SECONDS

    def __call__(self, stage: str, done: int, total: int) -> None:
        if thread_time() > self._end:
            raise TooLongError


def present_forecast(cluster: Cluster, page: StatusPage, log: EditLog, bar: ForecastBar) -> StatusLine:
    """Return the line with the latest change's forecast, whatever has happened since."""
    line = StatusLine(page, log, "forecast")
    add_change(line, cluster, bar)
    line.set_headline(write_forecast_headline(Moment(cluster, line, bar, Position(cluster.seq), None)))
    return line


def _awaits_run(bar: ForecastBar) -> bool:
    return bar.forecast is None or (bar.forecast.has_work and not bar.has_ended)


awaits_run = property(_awaits_run)
