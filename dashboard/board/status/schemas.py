"""What the status line says, and the page for which it says that."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar, Literal, NamedTuple
from urllib.parse import urlsplit

from dashboard.board.status.markers import Marker
from dashboard.common.forecasts import ForecastBar
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog, ListedEdit
from scheduler.selectors.history import Position
from scheduler.selectors.steps import Steps

PageKind = Literal["lanes", "quiet", "admin"]  # the last is only a released name for "quiet"
State = Literal["past", "running", "stopped", "reversal", "forecast", "end", "step", "unchanged"]


class StatusPage(NamedTuple):
    """`address` is the page's own. Its forecast covers all edits from event `since` on."""

    kind: PageKind
    address: str
    since: int = 0

    @property
    def path(self) -> str:
        return urlsplit(self.address).path


class Words(NamedTuple):
    """The fields of a `StatusLine` that its state decides."""

    sentence: str = ""
    note: str = ""
    edit_title: str = ""
    links: Mapping[str, str] = {}
    why_url: str = ""
    is_note_a_problem: bool = False
    is_note_plain: bool = False
    shows_edit: bool = False
    yields_to_cycle: bool = False  # only a released name


@dataclass
class StatusLine:
    """Its sentences have markup. `links` has the addresses of words in them, and `details` is the disclosure.

    `requeued` is HTML. It is not `is_complete` until the steps have been read, and `awaits_forecast` until that has
    been computed. The board may draw the forecast at event `drawn_seq`. `skip` is the time to the next timer.
    While answers are hidden, `edit_title` stands for a forecast, and only the `PLAIN_DETAILS` are shown.
    """

    PLAIN_DETAILS: ClassVar = ("Last step", "Cycle", "Now", "Run", "Undo")

    page: StatusPage
    log: EditLog
    state: State = "step"
    sentence: str = ""
    note: str = ""
    edit_title: str = ""
    markers: list[Marker] = field(default_factory=list)
    links: dict[str, str] = field(default_factory=dict)
    details: dict[str, str] = field(default_factory=dict)
    requeued: str = ""
    compare_url: str = ""
    why_url: str = ""
    skip: str = ""
    drawn_seq: int = 0
    is_note_a_problem: bool = False
    is_note_plain: bool = False  # whether it gives no answer away
    is_complete: bool = True
    is_done: bool = False
    is_at_start: bool = False
    is_first: bool = False
    awaits_forecast: bool = False
    has_new_forecast: bool = False  # whether other parts of the page may not know of it
    offers_keyed_draws: bool = False
    shows_edit: bool = False  # whether the step is part of the latest edit
    yields_to_cycle: bool = False  # only a released name
    later_edit: ListedEdit | None = None  # the latest edit, if the line is of a moment before it
    refusal: str = ""  # a sentence about an eviction that is refused

    def set_words(self, words: Words) -> None:
        for name, value in words._asdict().items():
            setattr(self, name, value)
        self.links = dict(words.links)


class Moment(NamedTuple):
    """What the words are chosen from. The `line` has its markers and details, and is only read."""

    cluster: Cluster
    line: StatusLine
    bar: ForecastBar | None
    position: Position
    steps: Steps | None

    @property
    def is_on_board(self) -> bool:
        """A saved run's line has no address."""
        page = self.line.page
        return page.kind == "lanes" and page.path in ("", self.cluster.get_absolute_url())
