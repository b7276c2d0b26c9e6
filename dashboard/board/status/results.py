"""Words the result of the latest whole command when its run has ended. Older problems come after it."""

from collections.abc import Sequence
from functools import partial

from django.urls import reverse

from dashboard.board.status.commands import add_title, list_command_rows
from dashboard.board.status.decisions import describe_decision, load_resting_decision
from dashboard.board.status.schemas import Moment, Words
from dashboard.board.status.troubles import describe_problem, explain_problem, list_troubles, select_troubles
from dashboard.common.links import get_object_url
from scheduler.engine.formatting import capitalize, join_sentences
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.models.edit import Edit
from scheduler.selectors.command_results import CommandResult, load_command_result
from scheduler.selectors.refusals import is_refusal_of
from scheduler.selectors.run_end import RunEnd
from scheduler.services.edit_summaries import summarize_command
from scheduler.services.purposes import report_purpose
from scheduler.services.withholding import screen_outcome
from scheduler.what_if.forecast.headlines import PREEMPTED, describe_rest, describe_rows, group_rows
from scheduler.what_if.forecast.table import Rank, Row
from scheduler.what_if.tense import Tense


def describe_command_result(moment: Moment, end: RunEnd, refusal: str) -> Words | None:
    """Return None if no command has come before the run. A `refusal` takes the headline."""
    cluster, line = moment.cluster, moment.line
    edits = list_command_rows(line.log)
    result = load_command_result(cluster, edits, line.log.state_seq)
    if result is None:
        return None
    report = _Report(moment, end, result, edits[-1])
    if refusal:
        if not is_refusal_of(cluster, edits[-1]):
            return Words(refusal, report.older)
        return Words(refusal, join_sentences(*report.harms, *report.others, report.older), shows_edit=True)
    return add_title(line, summarize_command(cluster, edits), report.choose_words())


class _Report:
    """Sentences about the command's `harms` and `others` effects, each the worst first, and an `older` problem."""

    def __init__(self, moment: Moment, end: RunEnd, result: CommandResult, edit: Edit) -> None:
        self._moment, self._end, self._result = moment, end, result
        self._outcome = screen_outcome(moment.cluster, edit) if edit.forecast or edit.outcome else None
        self._told = frozenset[ObjectKey]()
        self.harms: list[str] = []
        self.others: list[str] = []
        self._add_table()
        cause = "" if self.harms else explain_problem(end)  # the result explains its own harm
        self._add_purpose(edit)
        if not self.harms and (harm := self._tell_own_trouble() or self._describe_hidden_failure()):
            self.harms.append(harm)
        describe = partial(describe_problem, moment.line.page, moment.cluster, list_troubles(end), end)
        self.older = join_sentences(describe(self._told).sentence, cause)
        self.why_url = describe(frozenset()).why_url

    def _add_table(self) -> None:
        table = self._result.table
        for rows in group_rows(table):
            sentences = self.harms if rows[0].is_harmed or rows[0].preemptions else self.others
            sentences.append(f"{describe_rows(table, rows, Tense.PRESENT)}.")
            self._told |= _list_told([row for row in rows if row.is_harmed and not row.preemptions])

    def _add_purpose(self, edit: Edit) -> None:
        """Tell of the pods that a Try was for, unless the table already leads with them."""
        purpose = report_purpose(self._moment.cluster, edit, self._moment.line.log.state_seq)
        has_other_pods = self.others[1:] or not self._result.was_at_rest
        if purpose.troubled - self._told:
            self.harms.append(purpose.text)
        elif purpose.text and not purpose.troubled and has_other_pods:
            self.others.insert(0, purpose.text)
        self._told |= purpose.troubled

    def _tell_own_trouble(self) -> str:
        """Return the worst problem of what the command has written or moved, such as a rollout that has stopped."""
        moved = {row.owner for row in self._result.table.rows if row.rank is Rank.MOVED and not row.is_short}
        own = select_troubles(list_troubles(self._end), (self._result.updated | moved) - self._told)
        if not own:
            return ""
        self._told |= set(own[0].keys)
        return describe_problem(self._moment.line.page, self._moment.cluster, own, self._end, frozenset()).sentence

    def _describe_hidden_failure(self) -> str:
        outcome = self._outcome
        if outcome is None or not outcome.is_hidden or outcome.verdict != "fails" or self._moment.line.refusal:
            return ""
        return outcome.played_heading or outcome.heading

    def choose_words(self) -> Words:
        result = self._result
        lead, *rest = [*self.harms, *self.others] or [f"{capitalize(describe_rest(result.table, Tense.PAST))}."]
        if not result.was_at_rest and result.table.rows:
            lead = f"Since then, {lead[0].lower()}{lead[1:]}"
        cause = join_sentences("" if self._is_on_own_page() else result.cause, self._describe_doubt())
        if self._end.typeless_pool and result.cause:
            cause = explain_problem(self._end)
        stuck = result.table.stuck and f"{result.table.stuck}."
        problems = join_sentences(stuck, cause, self._end.losses.unreplaced, *self.harms[1:], self.older)
        note = problems or self._describe_cycle() or join_sentences(*rest)
        links = {}
        if result.preempting_cycle:
            links[PREEMPTED] = reverse("cycle", args=(self._moment.cluster.name, result.preempting_cycle))
        return Words(lead, note, links=links, why_url=self.why_url, is_note_a_problem=bool(problems and not self.harms))

    def _is_on_own_page(self) -> bool:
        """The page of the worst row's workload gives the cause itself."""
        cluster, path = self._moment.cluster, self._moment.line.page.path
        return bool(path) and any(get_object_url(cluster, row.owner) == path for row in self._result.table.rows[:1])

    def _describe_doubt(self) -> str:
        """Keep what the edit's forecast has found that the run does not show."""
        outcome = self._outcome
        if outcome is None or outcome.is_cut_short or not outcome.is_hidden:
            return self._result.unsimulated
        if outcome.verdict == "unknown" and outcome.reason:
            return f"A real cluster may differ: {outcome.reason}."
        return "" if self.harms else outcome.played_heading or outcome.heading

    def _describe_cycle(self) -> str:
        cycle = load_resting_decision(self._moment)
        return describe_decision(self._moment, cycle) if cycle else ""


def _list_told(rows: Sequence[Row]) -> frozenset[ObjectKey]:
    waiting = (get_key("Pod", pod) for row in rows if row.edited for pod in row.edited.pending)
    return frozenset((*waiting, *(row.owner for row in rows)))
