"""Words the status line of a run that has nothing left to step."""

from config.installation import PROGRAM
from dashboard.board.status.decisions import describe_decision, load_last_decision, load_resting_decision
from dashboard.board.status.resting import load_fullness
from dashboard.board.status.results import describe_command_result
from dashboard.board.status.schemas import Moment, StatusLine, Words
from dashboard.board.status.troubles import describe_problem, explain_problem, list_troubles
from dashboard.common.links import get_object_url
from scheduler.engine.formatting import count, join_sentences
from scheduler.models import Cluster, Event
from scheduler.models.edit import Edit
from scheduler.selectors.edit_warnings import list_vanished_faults
from scheduler.selectors.run_end import RunEnd
from scheduler.services.purposes import PurposeReport, read_purpose, report_purpose


def describe_ending(moment: Moment) -> Words:
    """The board rests on a decision of the user's own scheduler, and the run's end is then the note."""
    cluster, line, _, _, steps = moment
    assert steps is not None
    end = steps.outlook.end
    assert end is not None
    if line.refusal:
        end = end._replace(drains="")
    own_decision = _describe_own_decision(moment) if line.page.kind == "lanes" else ""
    tells_result = line.page.kind == "lanes" and not own_decision
    if end.only_awaits and not hasattr(cluster, "mirror"):
        words = _describe_wait(cluster, end)
    elif tells_result and (result := describe_command_result(moment, end, line.refusal)):
        words = result
    else:
        words = _describe_state(moment, end, tells_cycle=not own_decision)
    ending = join_sentences(end.losses.victims, words.sentence)
    if own_decision:
        return words._replace(sentence=own_decision, note=ending)
    return words._replace(sentence=ending)


def _describe_own_decision(moment: Moment) -> str:
    """Return the run's last cycle if the user's scheduler made it, even if a controller has had a step since."""
    cluster, line, _, _, steps = moment
    if steps and steps.cycle is not None:
        return line.details["Last step"] if steps.is_own_cycle else ""
    cycles = Event.objects.filter(cluster=cluster.pk, kind="CycleFinished", seq__lte=line.log.state_seq)
    last = cycles.only("seq", "payload").order_by("seq").last()
    if last is None or "scheduler" not in last.payload.get("observation", {}):
        return ""
    cycle = load_last_decision(moment)
    if cycle is None or not cycle.get("is_own"):
        return ""
    is_outdated = any(edit.first_seq > cycle["popped_seq"] and not edit.is_inert for edit in line.log.edits)
    return "" if is_outdated else describe_decision(moment, cycle)


def _describe_wait(cluster: Cluster, end: RunEnd) -> Words:
    sentence = f"{count(len(end.awaiting), 'pod waits', 'pods wait')} for {end.awaited}."
    note = "" if end.has_answered else f"It connects with `{PROGRAM} kubeconfig {cluster.name} --scheduler`."
    return Words(sentence, note)


def _describe_state(moment: Moment, end: RunEnd, *, tells_cycle: bool) -> Words:
    """A problem never follows good news in one line, which may lose its last clause."""
    cluster, line, bar, _, _ = moment
    lead, troubles = _choose_lead(moment), list_troubles(end)
    purpose = _report_purpose(line, cluster, bar.edits[-1]) if bar else PurposeReport()
    words = describe_problem(line.page, cluster, troubles, end, purpose.troubled)
    tells_losses = line.page.kind == "lanes" or not troubles  # other pages tell one problem, and fold the rest
    problem = join_sentences(words.sentence, end.losses.unreplaced if tells_losses else "", purpose.text)
    problem = problem or join_sentences(*list_vanished_faults(cluster, line.log))
    standing = _describe_standing(moment, end)
    if tells_cycle and not (troubles or line.refusal) and (cycle := load_resting_decision(moment)):
        decision = describe_decision(moment, cycle)
        if problem or (standing and cycle["node_rows"]["attempt"]["has_controller"]):
            return words._replace(sentence=join_sentences(lead, problem or standing), note=decision)
        return words._replace(sentence=join_sentences(lead, decision), note=standing)
    if sentence := join_sentences(lead, problem):
        return words._replace(sentence=sentence, note=explain_problem(end) if troubles else standing)
    fullness = load_fullness(cluster)
    return words._replace(sentence=fullness.requests, note=end.remarks or fullness.zone_shortage)


def _describe_standing(moment: Moment, end: RunEnd) -> str:
    is_in_heading = end.changed and get_object_url(moment.cluster, end.changed) == moment.line.page.path
    return "" if is_in_heading else end.standing


def _choose_lead(moment: Moment) -> str:
    if moment.line.refusal:
        return moment.line.refusal
    if moment.line.log.is_stepped:
        return "The run has ended."
    return "" if moment.is_on_board else "There is nothing to step."


def _report_purpose(line: StatusLine, cluster: Cluster, edit: Edit) -> PurposeReport:
    """Say what became of the pods that a Try was for, unless this is the page of the only one."""
    targets = read_purpose(edit).targets
    if len(targets) == 1 and get_object_url(cluster, targets[0].owner) == line.page.path:
        return PurposeReport()
    return report_purpose(cluster, edit, cluster.seq)
