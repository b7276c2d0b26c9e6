"""Decides what the status line says: the first that applies of past, running, forecast, end and last step."""

from typing import Literal, NamedTuple
from urllib.parse import urlsplit

from django.urls import reverse

from config.installation import PROGRAM
from dashboard.common.forecasts import ForecastBar, build_forecast_bar
from dashboard.common.links import get_object_url
from dashboard.cycles.presenters.loading import load_latest_cycle
from dashboard.edits.menu import read_latest_result
from dashboard.rows.nodes import MAX_UNGROUPED
from dashboard.status.markers import CUT_SHORT, PAST, list_markers
from dashboard.status.resting import introduce_demo, load_fullness
from dashboard.status.schemas import State, StatusLine, StatusPage
from dashboard.status.ties import add_tie_choice
from scheduler import store
from scheduler.analysis.health import describe_short
from scheduler.engine.formatting import capitalize, count, format_name, join_sentences
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.cycle_numbers import count_in_run
from scheduler.selectors.edits import EditLog, ListedEdit, load_edits
from scheduler.selectors.history import Position
from scheduler.selectors.mirrors import select_pending_pods
from scheduler.selectors.run_end import RunEnd
from scheduler.selectors.steps import Outlook, Steps, format_wait
from scheduler.services.edit_wording import join_subject
from scheduler.services.purposes import PurposeReport, describe_assumptions, read_purpose, report_purpose
from scheduler.services.withholding import screen_outcome
from scheduler.store.visibility import reveal_values


class _Trouble(NamedTuple):
    """`verbs` are for one object and for several. It is `shown_on` Problems, also on its object's page, or neither.

    A `sentence` has the number of objects, and replaces the one that `verbs` give.
    """

    keys: tuple[ObjectKey, ...]
    noun: str
    verbs: tuple[str, str]
    shown_on: Literal["both", "problems", "neither"]
    sentence: str = ""


def present_status(
    cluster: Cluster,
    page: StatusPage,
    log: EditLog,
    bar: ForecastBar | None,
    past: Position | None = None,
    steps: Steps | None = None,
) -> StatusLine:
    """Return the line at the `past` position, or else at the latest. Without `steps`, it may be incomplete."""
    end = steps.outlook.end if steps and not past else None
    line = StatusLine(page, log, _choose_state(cluster, log, bar, past, steps), is_done=end is not None)
    line.is_first = not steps.last if steps else not log.is_changed and not hasattr(cluster, "mirror")
    line.is_at_start = log.state_seq == log.start_seq
    line.is_complete = steps is not None or not needs_steps(cluster, page, log, bar, past)
    line.has_new_forecast = bar is not None and bar.is_new
    if past:
        line.markers.append(PAST)
    if steps:
        _add_steps(line, cluster, past, steps)
    _add_edit(line, cluster, bar)
    if steps and end:
        _add_end(line, cluster, end)
        is_back_at_rest = line.state == "reversal" and line.is_at_start and _is_on_board(line, cluster)
        if line.state == "end" or is_back_at_rest:
            _write_last_words(line, cluster, bar, end, steps)
    elif cluster.wanted_reason and not past:
        line.details["Run"] = cluster.wanted_reason
    if line.state == "running":
        line.sentence, line.note = "Running.", ""
    elif line.state == "stopped":
        line.sentence = cluster.wanted_reason
    elif line.state in ("reversal", "past") and log.reversal:
        _add_reversal(line, log.reversal.text, bar)
    if steps and steps.cycle:
        add_tie_choice(line, cluster)
    if page.kind == "admin":
        _add_pending_count(line, cluster)
    return line


def _add_reversal(line: StatusLine, text: str, bar: ForecastBar | None) -> None:
    """Say what was taken back. Above a picture, the sentence stays about that, and this is the note."""
    if line.page.kind != "lanes":
        line.sentence = text
        return
    if bar and line.state == "reversal" and not line.log.is_stepped:
        line.sentence = bar.heading
        line.edit_title = f"{_name_last_edit(line.log, len(bar.edits))}."
    line.note = line.details["Undo"] = text
    line.is_note_plain = True


def present_forecast(cluster: Cluster, page: StatusPage, log: EditLog, bar: ForecastBar) -> StatusLine:
    """Return the line with the latest edit's forecast, whatever has happened since."""
    line = StatusLine(page, log, "forecast")
    _add_edit(line, cluster, bar)
    return line


def present_saved_status(cluster: Cluster, first_seq: int, position: Position, steps: Steps) -> StatusLine:
    """Return the line of a saved run from `first_seq` to the cluster's event. It has no edits menu for outcomes."""
    log = load_edits(cluster.pk, position.seq)
    is_last = position == Position(cluster.seq)
    end = steps.outlook.end
    line = StatusLine(StatusPage("lanes", ""), log, "end" if end else "step", is_done=is_last)
    line.is_at_start = log.state_seq == log.start_seq
    _add_steps(line, cluster, position, steps)
    line.is_first = line.is_at_start = position == Position(first_seq)
    if log.last:
        _add_stored_outcome(line, cluster, log.last)
    if end:
        _add_end(line, cluster, end)
        _write_last_words(line, cluster, build_forecast_bar(cluster, log), end, steps)
    elif is_last:
        line.note, line.details["Next"] = "The saved part of the run ends here.", ""
    line.why_url = line.details["Cycle"] = line.details["Run"] = ""  # they are about the server
    return line


def needs_steps(
    cluster: Cluster, page: StatusPage, log: EditLog, bar: ForecastBar | None, past: Position | None
) -> bool:
    """Return whether the line depends on the last or the next step, which can take seconds to find."""
    state = _choose_state(cluster, log, bar, past, None)
    if state == "running":
        return False
    return page.kind == "lanes" or state not in ("forecast", "reversal", "unchanged")


def _choose_state(
    cluster: Cluster, log: EditLog, bar: ForecastBar | None, past: Position | None, steps: Steps | None
) -> State:
    is_done = steps is not None and steps.outlook.end is not None
    if past:
        return "past"
    if cluster.wanted == Cluster.Wanted.RUNNING:
        return "running"
    if cluster.wanted_reason and not is_done:
        return "stopped"
    if log.reversal:
        return "reversal"
    if bar and not log.is_stepped:
        return "forecast"
    if is_done:
        return "end"
    return "step" if log.is_changed else "unchanged"


def _add_steps(line: StatusLine, cluster: Cluster, past: Position | None, steps: Steps) -> None:
    position = past or Position(cluster.seq)
    last = _describe_last_step(cluster, position, steps)
    is_start = not last or (line.is_at_start and steps.cycle is None)
    line.sentence = _describe_start(cluster, position) if is_start else last
    if past and line.log.last and not line.log.is_stepped and steps.cycle is None:  # the edit is the step shown
        line.sentence = join_sentences(f"{_name_last_edit(line.log, 1)}.", _describe_start(cluster, position))
    line.details["Last step"] = last
    if steps.cycle and (number := count_in_run(cluster.pk, position.seq, steps.cycle)) != steps.cycle:
        line.details["Cycle"] = f"Cycle {number:,} of this run is cycle {steps.cycle} in commands and addresses."
    line.details["Now"] = steps.progress
    if not steps.outlook.end:
        line.note, line.details["Next"] = _describe_next(steps.outlook), steps.outlook.text
        if cluster.is_demo and is_start and not line.log.last and line.page.kind == "lanes":
            introduce_demo(line, cluster, position.seq)


def _is_on_board(line: StatusLine, cluster: Cluster) -> bool:
    """A saved run's line has no address."""
    return line.page.kind == "lanes" and urlsplit(line.page.address).path in ("", cluster.get_absolute_url())


def _describe_last_step(cluster: Cluster, position: Position, steps: Steps) -> str:
    """A cycle gets the sentence that the board's picture comes with."""
    if steps.cycle is None:
        return steps.last
    with reveal_values():  # as the board does: no cycle reads a sensitive value
        cycle = load_latest_cycle(cluster, position.seq, position.phase)
    if cycle is None:
        return steps.last
    return join_sentences(cycle.view.get("headline") or cycle.view["sentence"], steps.besides_cycle)


def _describe_start(cluster: Cluster, position: Position) -> str:
    with store.reading(cluster.pk, position.seq) as state:
        queued = len(state.queue)
    return f"{count(queued, 'pod is', 'pods are')} in the queue." if queued else "The queue is empty."


def _describe_next(outlook: Outlook) -> str:
    lead = f"Next, in {format_wait(outlook.wait_us)}" if outlook.wait_us else "Next"
    return f"{lead}: {outlook.brief or outlook.step}"


def _add_edit(line: StatusLine, cluster: Cluster, bar: ForecastBar | None) -> None:
    """Add the latest edit's outcome. After the next step, the edits menu has it, but the admin has no such menu."""
    log, edit = line.log, line.log.last
    if edit is None:
        return
    is_saved = bar is None or bar.edits[-1].forecast is not None
    is_in_menu = log.is_stepped and is_saved and line.state != "forecast"
    if is_in_menu and line.page.kind != "admin":
        return
    if bar is None or is_in_menu:
        _add_stored_outcome(line, cluster, edit)
        return
    if bar.forecast:
        line.markers += list_markers(bar.forecast.outcome, log, len(bar.forecast.skipped))
    elif is_saved:
        _add_stored_outcome(line, cluster, edit)
    line.awaits_forecast = bar.forecast is None and not bar.failure
    _add_forecast(line, cluster, edit, bar)


def _add_stored_outcome(line: StatusLine, cluster: Cluster, edit: ListedEdit) -> None:
    result = read_latest_result(cluster, line.log)
    label, action = _name_edits(edit, 1)
    line.markers += list_markers(result.outcome, line.log, result.skipped)
    line.details[label] = join_sentences(f"{action}.", result.sentence)
    _explain_past_verdict(line, label)
    if line.page.kind == "admin":
        line.compare_url = reverse("edit-compare", args=(cluster.name,), query={"since": edit.first_seq})


def _explain_past_verdict(line: StatusLine, label: str) -> None:
    """Just after an edit, a past moment has its marker but not its forecast. The note then gives the outcome."""
    if line.state == "past" and not line.log.is_stepped and line.markers != [PAST]:
        line.note = f"{label}: {line.details[label]}"


def _add_forecast(line: StatusLine, cluster: Cluster, edit: ListedEdit, bar: ForecastBar) -> None:
    forecast, (label, action) = bar.forecast, _name_edits(edit, len(bar.edits))
    title = _name_last_edit(line.log, len(bar.edits))
    compare_url = reverse("edit-compare", args=(cluster.name,))
    is_compared = urlsplit(line.page.address).path == compare_url
    if not is_compared and not (forecast and forecast.is_undecided):
        line.compare_url = f"{compare_url}?since={bar.edits[0].first_seq}"
    if line.state == "forecast":
        line.edit_title = f"{title}."
        reason = forecast.outcome.reason if forecast and not bar.has_ended else ""
        line.sentence = f"{title}." if is_compared else bar.heading
        line.note = f"{title}: {reason}." if reason else f"{title}."
    line.details[label] = join_sentences(f"{action}." if action else "", bar.heading, bar.details)
    _explain_past_verdict(line, label)
    line.requeued = bar.requeued
    if line.state == "forecast" and not edit.replaced_seq:  # otherwise it says who went back, and what is skipped
        line.details.pop("Last step", "")
    if forecast is None:
        return
    line.details["Skipped"] = join_sentences(*forecast.skipped)
    line.details["What-if"] = describe_assumptions(bar.edits[-1], forecast.outcome.verdict, forecast.outcome)
    line.details["Not checked"] = "; ".join(forecast.outcome.not_checked)
    line.offers_keyed_draws = forecast.has_work and not forecast.has_keyed_draws
    line.details["Ties"] = "Each edit redraws this cluster's ties." if line.offers_keyed_draws else ""
    if line.state in ("forecast", "reversal") and not line.log.is_stepped:
        line.is_done |= not forecast.has_work
        line.drawn_seq = cluster.seq if forecast.is_drawable else 0


def _name_edits(last: ListedEdit, edits: int) -> tuple[str, str]:
    """Return the numbers of the latest edits and, if there is one, what it does."""
    if edits > 1:
        return f"Edits {last.number - edits + 1} to {last.number}", ""
    return f"Edit {last.number}", join_subject(last.action, last.subject and f"`{last.subject}`")


def _name_last_edit(log: EditLog, edits: int) -> str:
    return ", ".join(filter(None, _name_edits(log.edits[-1], edits)))


def _add_end(line: StatusLine, cluster: Cluster, end: RunEnd) -> None:
    line.details["Now"] = end.standing
    line.details["Run"] = cluster.wanted_reason
    if end.is_cut_short and CUT_SHORT not in line.markers:
        line.markers.append(CUT_SHORT)
    if end.timer_us is not None:
        line.skip = format_wait(end.timer_us)


def _write_last_words(line: StatusLine, cluster: Cluster, bar: ForecastBar | None, end: RunEnd, steps: Steps) -> None:
    """The board rests on a decision of the user's own scheduler, and the run's end is then the note."""
    _write_ending(line, cluster, bar, end, ends_with_cycle=steps.cycle is not None and not steps.is_own_cycle)
    if steps.is_own_cycle and line.page.kind == "lanes":
        line.sentence, line.note = line.details["Last step"], line.sentence


def _write_ending(
    line: StatusLine, cluster: Cluster, bar: ForecastBar | None, end: RunEnd, *, ends_with_cycle: bool
) -> None:
    """A problem never follows good news in one line, which may lose its last clause."""
    if end.only_awaits and not hasattr(cluster, "mirror"):
        line.sentence = f"{count(len(end.awaiting), 'pod waits', 'pods wait')} for {end.awaited}."
        line.note = "" if end.has_answered else f"It connects with `{PROGRAM} kubeconfig {cluster.name} --scheduler`."
        return
    lead = _choose_lead(line, cluster)
    purpose = _report_purpose(line, cluster, bar.edits[-1]) if bar else PurposeReport()
    shortfall = _describe_shortfall(cluster, bar, end) if len(end.short) > 1 else ""
    has_harm = bool(purpose.short)
    if has_harm:
        told = purpose.troubled.union(end.short)
        purpose = PurposeReport(join_sentences(shortfall, purpose.text), told)
    if line.page.kind == "admin":  # its line counts the Pending pods already
        end = end._replace(pending=())
    troubles = _list_troubles(end, shortfall)
    problem = _describe_problem(line, cluster, troubles, end.drains, purpose.troubled)
    is_in_heading = end.changed and get_object_url(cluster, end.changed) == urlsplit(line.page.address).path
    standing = "" if is_in_heading else end.standing
    follows_cycle = line.page.kind == "lanes" and ends_with_cycle
    line.yields_to_cycle = follows_cycle and not _rests_on_cycle(cluster, end)
    if follows_cycle and not (troubles or problem):
        if line.yields_to_cycle:
            line.sentence, line.note = join_sentences(lead, purpose.text or standing), line.details["Last step"]
            return
        line.sentence = join_sentences(lead, line.details["Last step"])
        line.note = purpose.text or standing
        return
    if line.page.kind == "lanes" and has_harm:
        line.sentence, line.note = purpose.text, join_sentences(lead, problem)
        line.is_note_a_problem = bool(problem)
        return
    if purpose.text and problem and line.page.kind == "lanes":
        line.sentence, line.note = join_sentences(lead, purpose.text), problem
        line.is_note_a_problem = True
        return
    line.sentence = join_sentences(lead, problem, purpose.text)
    if not line.sentence:
        fullness = load_fullness(cluster)
        line.sentence, line.note = fullness.requests, end.remarks or fullness.zone_shortage
    elif not troubles:
        line.note = standing
    elif end.cause and line.why_url == get_object_url(cluster, end.pending[0]):
        line.note = end.cause
    elif end.timer_name:
        line.note = f"In {line.skip}: {end.timer_name}."
    elif not lead:
        line.note = load_fullness(cluster).requests


def _rests_on_cycle(cluster: Cluster, end: RunEnd) -> bool:
    """Return whether the board ends on its last cycle and not on its nodes, as static/js/shown-cycle.js decides."""
    if end.node_count > MAX_UNGROUPED:
        return False
    with reveal_values():  # no cycle reads a sensitive value
        cycle = load_latest_cycle(cluster, cluster.seq)
    return cycle is not None and not cycle.view["node_rows"]["attempt"]["has_controller"]


def _choose_lead(line: StatusLine, cluster: Cluster) -> str:
    if line.log.is_stepped:
        return "The run has ended."
    return "" if _is_on_board(line, cluster) else "There is nothing to step."


def _describe_shortfall(cluster: Cluster, bar: ForecastBar | None, end: RunEnd) -> str:
    """Count the workloads that are short of pods, and those of them that the latest edit has made so."""
    outcome = screen_outcome(cluster, bar.edits[-1]) if bar and bar.edits[-1].forecast else None
    harmed = set(outcome.harmed).intersection(end.short) if outcome else ()
    zone = end.lost_zone if len(harmed) == len(end.short) else ""
    return f"{capitalize(describe_short(len(end.short), len(harmed), 'are', zone))}."


def _report_purpose(line: StatusLine, cluster: Cluster, edit: Edit) -> PurposeReport:
    """Say what became of the pods that a Try was for, unless this is the page of the only one."""
    targets = read_purpose(edit).targets
    if len(targets) == 1 and get_object_url(cluster, targets[0].owner) == urlsplit(line.page.address).path:
        return PurposeReport()
    return report_purpose(cluster, edit, cluster.seq)


def _list_troubles(end: RunEnd, shortfall: str) -> list[_Trouble]:
    """Return the run's problems, the worst first."""
    pending = _Trouble(end.pending, "pod", ("is Pending", "are Pending"), "both")
    short = _Trouble(end.short, "workload", ("is short of pods", "are short of pods"), "both", shortfall)
    troubles = [
        *((short, pending) if shortfall else (pending, short)),
        _Trouble(end.refused, "object", ("was refused", "were refused"), "neither"),
        _Trouble(end.stranded, "pod", ("is on a down or missing node", "are on down or missing nodes"), "problems"),
        _Trouble(end.unready, "workload", ("has pods that are not Ready", "have pods that are not Ready"), "both"),
        _Trouble(end.evicted, "workload", ("keeps losing pods", "keep losing pods"), "neither"),
        _Trouble(end.outdated, "workload", ("is not fully rolled out", "are not fully rolled out"), "neither"),
    ]
    return [trouble for trouble in troubles if trouble.keys]


def _describe_problem(
    line: StatusLine, cluster: Cluster, troubles: list[_Trouble], drains: str, told: frozenset[ObjectKey]
) -> str:
    """Return the worst problem that the page does not show, unless its objects are `told` of, and link to why."""
    path, problems_url = urlsplit(line.page.address).path, reverse("problems", args=(cluster.name,))
    drains = "" if path == problems_url else drains
    line.why_url = problems_url if drains else ""
    for keys, noun, verbs, shown_on, sentence in troubles:
        own_url = get_object_url(cluster, keys[0]) if len(keys) == 1 and shown_on == "both" else ""
        url = "" if shown_on == "neither" else own_url or problems_url
        if url and path in (url, problems_url):
            continue
        line.why_url = url or line.why_url
        if told.issuperset(keys):
            continue
        subject = count(len(keys), noun) if len(keys) > 1 else f"`{format_name(keys[0])}`"
        if url and line.page.kind != "lanes":
            line.links[subject] = url
        return join_sentences(sentence or f"{subject} {verbs[len(keys) > 1]}.", drains)
    return drains


def _add_pending_count(line: StatusLine, cluster: Cluster) -> None:
    pods = select_pending_pods(cluster).count()
    name = f"`{cluster.name}`"
    line.links = {name: cluster.get_absolute_url()} | line.links
    standing = f"{name} has {count(pods, 'Pending pod') if pods else 'no Pending pods'}."
    line.sentence = join_sentences(standing, "" if line.state == "unchanged" else capitalize(line.sentence))
