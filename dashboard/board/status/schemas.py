"""What the status line says, and the page for which it says that."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar, Literal, NamedTuple
from urllib.parse import urlsplit

from dashboard.board.status.markers import Marker
from dashboard.common.forecasts import ForecastBar
from scheduler.engine.formatting import join_sentences
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog, ListedEdit
from scheduler.selectors.history import Position
from scheduler.selectors.steps import Steps
from scheduler.services.edits.changed_fields import ChangedField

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

    def is_board(self, cluster: Cluster) -> bool:
        """Return whether the page is the cluster's board. A saved run's line has no address."""
        return self.kind == "lanes" and self.path in ("", cluster.get_absolute_url())


@dataclass(frozen=True, slots=True)
class Headline:
    """What a state says. Its sentences have markup, and stay apart until the template."""

    effect: str = ""  # the worst effect of a change, or else what a step did or how things stand
    note: str = ""  # the effect's cause, other problems, or what comes next
    title: str = ""  # what was done, if the effect is that of a change
    subject: ObjectKey | None = None  # the workload or bare pod that the effect is about
    links: Mapping[str, str] = field(default_factory=dict)  # the addresses of some of the words
    why_url: str = ""
    note_kind: Literal["answer", "problem", "plain"] = "answer"  # a plain note gives no answer away
    shows_edit: bool = False  # whether it comes with the latest edit's buttons
    invites_pods: bool = False  # whether, in place of no note, it tells a writer how to start


@dataclass
class StatusLine:
    """Its sentences have markup."""

    PLAIN_DETAILS: ClassVar = ("Last step", "Cycle", "Now", "Run", "Undo", "Input")  # those that Hide answers leaves

    page: StatusPage
    log: EditLog
    state: State = "step"
    sentence: str = ""  # the `title`, and then the `effect`
    note: str = ""
    edit_title: str = ""  # stands for a forecast while answers are hidden
    markers: list[Marker] = field(default_factory=list)
    links: dict[str, str] = field(default_factory=dict)
    details: dict[str, str] = field(default_factory=dict)  # the disclosure, by label
    requeued: str = ""  # HTML
    compare_url: str = ""
    why_url: str = ""
    skip: str = ""  # the time to the next timer
    timer_noun: str = ""  # that timer in one or two words
    timer_name: str = ""
    drawn_seq: int = 0  # the event at which the board may draw the forecast
    is_note_a_problem: bool = False
    is_note_plain: bool = False
    is_complete: bool = True  # whether the steps have been read
    is_done: bool = False
    is_at_start: bool = False
    is_first: bool = False
    awaits_forecast: bool = False
    has_new_forecast: bool = False  # whether other parts of the page may not know of it
    offers_keyed_draws: bool = False
    shows_edit: bool = False
    yields_to_cycle: bool = False  # only a released name
    later_edit: ListedEdit | None = None  # the latest edit, if the line is of a moment before it
    refusal: str = ""  # a sentence about an eviction that is refused
    title: str = ""
    effect: str = ""
    subject: ObjectKey | None = None
    fields: Sequence[tuple[str, ChangedField]] = ()  # the changed values that the title lacks, each after its object
    invites_pods: bool = False

    def set_headline(self, headline: Headline) -> None:
        self.title, self.effect = headline.title, headline.effect
        self.sentence = join_sentences(headline.title, headline.effect)
        self.note, self.subject, self.links = headline.note, headline.subject, dict(headline.links)
        self.why_url, self.shows_edit = headline.why_url, headline.shows_edit
        self.invites_pods = headline.invites_pods and not headline.note
        self.is_note_a_problem, self.is_note_plain = headline.note_kind == "problem", headline.note_kind == "plain"
        if self.state == "forecast":  # a refusal has no title, and is no answer, because it has happened
            self.edit_title = headline.title or headline.effect.replace("**", "")

    @property
    def is_undo_partial(self) -> bool:
        """Whether the last edit is not all that the headline names."""
        return self.log.change_numbers != (self.log.total,)


class Moment(NamedTuple):
    """What the headline is chosen from. The `line` has its markers and details, and is only read."""

    cluster: Cluster
    line: StatusLine
    bar: ForecastBar | None
    position: Position
    steps: Steps | None

    @property
    def is_on_board(self) -> bool:
        return self.line.page.is_board(self.cluster)
