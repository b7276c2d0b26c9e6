"""Deprecated: the status line's sentences as `Words`. `dashboard.board.status` writes a `Headline` instead."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from django.urls import reverse

from dashboard.board.stage.cycles import is_stepped_by_user
from dashboard.board.status.decisions import load_last_decision, write_tie_headline
from dashboard.board.status.ending import describe_other_effects, write_end_headline
from dashboard.board.status.resting import write_demo_headline
from dashboard.board.status.results import load_report
from dashboard.board.status.schemas import Headline, Moment, StatusLine, StatusPage
from dashboard.board.status.troubles import describe_typeless_pool, write_problem_headline
from dashboard.board.status.wording import choose_headline, choose_saved_headline, write_forecast_headline
from dashboard.common.forecasts import ForecastBar
from dashboard.compat.resting_stage import find_telling_cycle
from dashboard.cycles.presenters.loading import FaultyCycle, load_cycle_view
from dashboard.cycles.schemas import CycleView
from scheduler.compat.latest_edits import join_subject
from scheduler.engine.formatting import join_sentences
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.cycles import cycle_record
from scheduler.selectors.edits import EditLog, number_edits
from scheduler.selectors.history import Position
from scheduler.selectors.refusals import is_refusal_of
from scheduler.selectors.run_end import RunEnd
from scheduler.services.writing.edit_marks import group_commands
from scheduler.store.visibility import reveal_values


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


def _convert(headline: Headline, *, is_forecast: bool = False) -> Words:
    return Words(
        join_sentences(headline.title, headline.effect),
        headline.note,
        (headline.title or headline.effect.replace("**", "")) if is_forecast else "",
        headline.links,
        headline.why_url,
        headline.note_kind == "problem",
        headline.note_kind == "plain",
        headline.shows_edit,
    )


def set_words(self: StatusLine, words: Words) -> None:
    for name, value in words._asdict().items():
        setattr(self, name, value)
    self.title, self.effect, self.links = "", words.sentence, dict(words.links)


def choose_words(moment: Moment) -> Words:
    return _convert(choose_headline(moment), is_forecast=moment.line.state == "forecast")


def choose_saved_words(moment: Moment) -> Words:
    return _convert(choose_saved_headline(moment))


def describe_forecast(moment: Moment) -> Words:
    return _convert(write_forecast_headline(moment), is_forecast=True)


def describe_ending(moment: Moment) -> Words:
    return _convert(choose_headline(moment) if moment.line.refusal else write_end_headline(moment))


def describe_command_result(moment: Moment, end: RunEnd, refusal: str) -> Words | None:
    report = load_report(moment, end)
    if report and refusal:
        is_own = is_refusal_of(moment.cluster, moment.line.log.change_rows[-1])
        return Words(refusal, describe_other_effects(moment, end, is_refused_change=is_own), shows_edit=is_own)
    return _convert(report.write_headline()) if report else None


def describe_problem(
    page: StatusPage, cluster: Cluster, troubles: list[Any], end: RunEnd, told: frozenset[ObjectKey]
) -> Words:
    return _convert(write_problem_headline(page, cluster, troubles, end, told))


def select_troubles(troubles: list[Any], keys: frozenset[ObjectKey]) -> list[Any]:
    narrowed = (trouble._replace(keys=tuple(key for key in trouble.keys if key in keys)) for trouble in troubles)
    return [trouble for trouble in narrowed if trouble.keys]


def explain_problem(end: RunEnd) -> str:
    """Return the cause of the worst problem. It names its subject unless that is the problem's."""
    return describe_typeless_pool(end.typeless_pool) or end.cause


def introduce_demo(cluster: Cluster, seq: int, usual: Words) -> Words:
    given = Headline(usual.sentence, usual.note)
    headline = write_demo_headline(cluster, seq, given)
    return usual if headline is given else _convert(headline)


def describe_tie_choice(line: StatusLine, cluster: Cluster, usual: Words) -> Words:
    headline = write_tie_headline(
        Moment(cluster, line, None, Position(cluster.seq), None), Headline(why_url=usual.why_url)
    )
    return (
        usual._replace(sentence=headline.effect, note=headline.note, shows_edit=True) if headline.shows_edit else usual
    )


def list_command_rows(log: EditLog) -> Sequence[Edit]:
    """Return the edits of the latest command that can matter to scheduling."""
    return next(reversed(group_commands(log.change_rows)), [])


def add_title(line: StatusLine, title: str, effect: Words, next_step: str = "") -> Words:
    sentence = join_sentences(f"{title}.", effect.sentence)
    return effect._replace(sentence=sentence, note=join_sentences(effect.note, next_step))


def fit_step(line: StatusLine, step: str, note: str) -> Words:
    return Words(step, note)


def name_edits(log: EditLog, bar: ForecastBar | None = None) -> tuple[str, str]:
    """Return the numbers of the forecast's edits, or else of the last one. If it is one edit, also say what it does."""
    last = log.edits[-1]
    if bar and len(bar.edits) > 1:
        number = log.change_numbers[-1]
        first = number - max(number_edits(bar.edits).values()) + 1
        return f"Edits {first} to {number}" if first < number else f"Edit {first}", ""
    return f"Edit {last.number}", join_subject(last.action, last.subject and f"`{last.subject}`")


def load_resting_decision(moment: Moment) -> CycleView | None:
    """Return the cycle on which the board ends a run. A UnitedDeployment's page tells only of the last step."""
    cluster, line, _, position, steps = moment
    if line.page.kind != "lanes" or steps is None or hasattr(cluster, "mirror"):
        return None
    last = load_last_decision(moment) if steps.cycle is not None else None
    is_on_queue = line.page.path == reverse("queue", args=(cluster.name,))  # a saved run has one line for both
    if not (moment.is_on_board or is_on_queue) or not line.log.latest_change.has_steps:
        return last
    if last and is_stepped_by_user(cluster, last["finished_seq"] or 0):
        return last
    number = find_telling_cycle(cluster, position.seq)
    record = cycle_record(cluster.pk, number, position.seq) if number else None
    try:
        with reveal_values():
            return load_cycle_view(cluster, record).view if record else None
    except FaultyCycle:
        return None
