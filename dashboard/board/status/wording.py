"""Gives the sentence and the note of the status line. One function decides them for each state."""

from collections.abc import Callable

from django.urls import reverse

from dashboard.board.edits.menu import read_latest_result
from dashboard.board.status.commands import add_title, fit_step, list_command_rows
from dashboard.board.status.decisions import describe_decision, load_last_decision
from dashboard.board.status.ending import describe_ending
from dashboard.board.status.markers import PAST
from dashboard.board.status.resting import introduce_demo
from dashboard.board.status.schemas import Moment, State, StatusLine, Words
from dashboard.board.status.ties import describe_tie_choice
from dashboard.board.status.troubles import describe_problem, list_troubles
from dashboard.common.forecasts import ForecastBar
from scheduler import store
from scheduler.analysis.coverage import describe_omitted_basics
from scheduler.engine.formatting import count, join_sentences
from scheduler.models import Cluster
from scheduler.selectors.edits import EditLog, number_edits
from scheduler.selectors.history import Position
from scheduler.selectors.steps import Outlook, format_wait
from scheduler.services.edit_summaries import summarize_command
from scheduler.services.edit_wording import join_subject
from scheduler.what_if.fit_errors import capitalize_phrase


def choose_words(moment: Moment) -> Words:
    words = _DESCRIBERS[moment.line.state](moment)
    if not words.sentence.startswith(moment.line.refusal):
        title = words.edit_title and moment.line.refusal.replace("**", "")  # it has happened, so it is no answer
        return words._replace(sentence=moment.line.refusal, note="", edit_title=title)
    is_live_mirror = hasattr(moment.cluster, "mirror") and moment.line.state != "past"
    if is_live_mirror and moment.is_on_board and moment.steps and (cycle := load_last_decision(moment)):
        decision = describe_decision(moment, cycle)  # the next event would replace it before it could be read
        return words._replace(sentence=decision)
    return words


def choose_saved_words(moment: Moment) -> Words:
    """A saved run has only steps and an end, and no server to link to."""
    if moment.line.state == "end":
        return describe_ending(moment)._replace(why_url="", links={})
    words = _describe_recorded_step(moment)
    return words._replace(note="The saved part of the run ends here.") if moment.line.is_done else words


def _describe_past(moment: Moment) -> Words:
    line, log = moment.line, moment.line.log
    words = _describe_recorded_step(moment)
    if log.reversal:
        return _mention_reversal(line, words)
    if log.last and not log.is_stepped and _has_warning(moment):  # the past has no forecast to explain it
        label = name_edits(log, moment.bar)[0]
        return words._replace(note=f"{label}: {line.details[label]}")
    return words


def _has_warning(moment: Moment) -> bool:
    """Return whether the latest edit has a marker, or an outcome that is in doubt."""
    if moment.line.markers != [PAST]:
        return True
    outcome = read_latest_result(moment.cluster, moment.line.log).outcome
    return outcome is not None and outcome.verdict == "unknown"


def _describe_running(moment: Moment) -> Words:
    return Words("Running.")


def _describe_stopped(moment: Moment) -> Words:
    return _describe_position(moment)._replace(sentence=moment.line.details["Run"])


def _describe_reversal(moment: Moment) -> Words:
    """What stands of earlier edits is the note, so that it is not taken for the effect of Undo."""
    _, line, bar, _, steps = moment
    assert line.log.reversal is not None
    if bar and not line.log.is_stepped:
        note = f"{name_edits(line.log, bar)[0]}: {_summarize_edits(moment)}. {bar.heading}"
        return Words(line.log.reversal.text, note)
    if steps and steps.outlook.end and moment.is_on_board and not line.log.last:
        return Words(line.log.reversal.text, describe_ending(moment).sentence)
    return Words(line.log.reversal.text, _describe_next(steps.outlook) if steps else "")


def describe_forecast(moment: Moment) -> Words:
    cluster, line, bar, _, steps = moment
    assert bar is not None
    title = _summarize_edits(moment)
    if line.page.path == reverse("edit-compare", args=(cluster.name,)):
        return Words(f"{title}.", edit_title=f"{title}.")
    outcome = bar.forecast.outcome if bar.forecast else None
    is_in_table = outcome is not None and outcome.verdict == "fails" and moment.is_on_board and not outcome.is_hidden
    reason = f"{capitalize_phrase(outcome.reason)}." if outcome and outcome.reason and not is_in_table else ""
    following = _describe_next(steps.outlook) if steps else ""
    if steps and (end := steps.outlook.end) and outcome and outcome.verdict != "fails":
        following = describe_problem(line.page, cluster, list_troubles(end), end, frozenset()).sentence
    return add_title(line, title, Words(bar.heading, reason, edit_title=f"{title}."), following)


def _summarize_edits(moment: Moment) -> str:
    """Name the command that the forecast is of, or else number its edits."""
    log, bar = moment.line.log, moment.bar
    rows = list_command_rows(log)
    if not rows or (bar and bar.edits[0].first_seq < rows[0].first_seq):
        return _title_edits(log, bar)
    return summarize_command(moment.cluster, rows)


def _describe_end(moment: Moment) -> Words:
    return _mention_tie(moment, describe_ending(moment))


def _describe_step(moment: Moment) -> Words:
    return _mention_tie(moment, _describe_position(moment))


def _describe_position(moment: Moment) -> Words:
    """Say what the last step did, and what the next one will do."""
    cluster, line, _, position, steps = moment
    if steps is None:
        return Words()
    last, note = line.details["Last step"], _describe_next(steps.outlook)
    is_start = not last or (line.log.state_seq == line.log.start_seq and steps.cycle is None)
    if not is_start:
        return fit_step(line, last, note)
    words = Words(_describe_queue(cluster, position), note)
    if cluster.is_demo and note and not line.log.last and line.page.kind == "lanes":
        return introduce_demo(cluster, position.seq, words)
    return words


_DESCRIBERS: dict[State, Callable[[Moment], Words]] = {
    "past": _describe_past,
    "running": _describe_running,
    "stopped": _describe_stopped,
    "reversal": _describe_reversal,
    "forecast": describe_forecast,
    "end": _describe_end,
    "step": _describe_step,
    "unchanged": _describe_position,
}


def _describe_recorded_step(moment: Moment) -> Words:
    """In a record, an edit is a step too."""
    cluster, line, _, position, steps = moment
    if steps and steps.cycle is None and line.log.last and not line.log.is_stepped:
        sentence = join_sentences(f"{_title_edits(line.log)}.", _describe_queue(cluster, position))
        return Words(sentence, _describe_next(steps.outlook))
    return _describe_position(moment)


def _mention_reversal(line: StatusLine, usual: Words) -> Words:
    """Say what was taken back. Above a picture, the sentence stays about that, and this is the note."""
    assert line.log.reversal is not None
    if line.page.kind == "lanes":
        return usual._replace(note=line.log.reversal.text, is_note_plain=True)
    return Words(line.log.reversal.text)


def _mention_tie(moment: Moment, usual: Words) -> Words:
    if moment.steps and moment.steps.cycle:
        return describe_tie_choice(moment.line, moment.cluster, usual)
    return usual


def _describe_queue(cluster: Cluster, position: Position) -> str:
    with store.reading(cluster.pk, position.seq) as state:
        if queued := len(state.queue):
            return f"{count(queued, 'pod is', 'pods are')} in the queue."
        return describe_omitted_basics(state) or "The queue is empty."


def _describe_next(outlook: Outlook) -> str:
    if outlook.end or not outlook.is_known:
        return ""
    lead = f"Next, in {format_wait(outlook.wait_us)}" if outlook.wait_us else "Next"
    return f"{lead}: {outlook.brief or outlook.step}"


def name_edits(log: EditLog, bar: ForecastBar | None = None) -> tuple[str, str]:
    """Return the numbers of the forecast's edits, or else of the last one. If it is one edit, also say what it does."""
    last = log.edits[-1]
    if bar and len(bar.edits) > 1:
        first = last.number - max(number_edits(bar.edits).values()) + 1
        return f"Edits {first} to {last.number}" if first < last.number else f"Edit {first}", ""
    return f"Edit {last.number}", join_subject(last.action, last.subject and f"`{last.subject}`")


def _title_edits(log: EditLog, bar: ForecastBar | None = None) -> str:
    return ", ".join(filter(None, name_edits(log, bar)))
