"""Writes the headline of the latest change when its run has ended. Older problems come after its result."""

from collections.abc import Sequence
from functools import partial

from django.urls import reverse

from dashboard.board.status.schemas import Headline, Moment
from dashboard.board.status.titles import name_change
from dashboard.board.status.troubles import explain_problem, list_troubles, select_troubles, write_problem_headline
from dashboard.common.links import get_object_url
from scheduler import store
from scheduler.engine.formatting import capitalize, join_sentences
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_node_bound
from scheduler.selectors.command_results import CommandResult, load_command_result
from scheduler.selectors.run_end import RunEnd
from scheduler.services.purposes import list_targets
from scheduler.services.withholding import screen_outcome
from scheduler.what_if.forecast.differences import Fate
from scheduler.what_if.forecast.headlines import PREEMPTED, describe_rest, describe_rows, find_subject, order_groups
from scheduler.what_if.forecast.table import Rank, Row
from scheduler.what_if.tense import Tense


def load_report(moment: Moment, end: RunEnd) -> "_Report | None":
    """Return None if no change has come before the run, or the run is too long."""
    log = moment.line.log
    result = load_command_result(moment.cluster, log.change_rows, log.state_seq)
    return _Report(moment, end, result) if result else None


class _Report:
    """What there is to say of a change's result."""

    def __init__(self, moment: Moment, end: RunEnd, result: CommandResult) -> None:
        self._moment, self._end, self._result = moment, end, result
        edit = moment.line.log.change_rows[-1]
        self._outcome = screen_outcome(moment.cluster, edit) if edit.forecast or edit.outcome else None
        self._told = frozenset[ObjectKey]()
        self._harms: list[Headline] = []  # the worst first
        self._others: list[Headline] = []
        self._add_table()
        cause = "" if self._harms else explain_problem(end)  # the result explains its own harm
        if not self._harms and (harm := self._tell_own_trouble() or self._describe_hidden_failure()):
            self._harms.append(harm)
        describe = partial(write_problem_headline, moment.line.page, moment.cluster, list_troubles(end), end)
        self.older = join_sentences(describe(self._told).effect, cause)  # a problem that the change has not caused
        self._why_url = describe().why_url

    def _add_table(self) -> None:
        table = self._result.table
        for rows in order_groups(table, list_targets(self._moment.line.log.change_rows)):
            findings = self._harms if rows[0].is_harmed or rows[0].preemptions else self._others
            findings.append(Headline(f"{describe_rows(table, rows, Tense.PRESENT)}.", subject=find_subject(rows)))
            self._told |= _list_told([row for row in rows if row.is_harmed and not row.preemptions])

    def _tell_own_trouble(self) -> Headline | None:
        """Return the worst problem of what the change has written or moved, such as a rollout that has stopped."""
        moved = {row.owner for row in self._result.table.rows if row.rank is Rank.MOVED and not row.is_short}
        own = select_troubles(list_troubles(self._end), (self._result.updated | moved) - self._told)
        if not own:
            return None
        self._told |= set(own[0].keys)
        problem = write_problem_headline(self._moment.line.page, self._moment.cluster, own, self._end)
        return problem if problem.effect else None

    def _describe_hidden_failure(self) -> Headline | None:
        outcome = self._outcome
        if outcome is None or not outcome.is_hidden or outcome.verdict != "fails" or self._moment.line.refusal:
            return None
        return Headline(outcome.played_heading or outcome.heading, subject=next(iter(outcome.failing), None))

    @property
    def effects(self) -> str:
        return _join_findings([*self._harms, *self._others])

    def write_headline(self) -> Headline:
        cluster, result = self._moment.cluster, self._result
        nothing = f"{capitalize(describe_rest(result.table, Tense.PAST))}."
        requeued = next(iter(result.table.requeued), None)
        worst, *rest = [*self._harms, *self._others] or [Headline(nothing, subject=requeued)]
        effect = worst.effect
        if not result.was_at_rest and result.table.rows:
            effect = f"Since then, {effect[0].lower()}{effect[1:]}"
        cause = join_sentences("" if self._is_on_own_page() else result.cause, self._describe_doubt())
        if self._end.typeless_pool and result.cause:
            cause = explain_problem(self._end)
        stuck = result.table.stuck and f"{result.table.stuck}."
        others = _join_findings(self._harms[1:])
        problems = join_sentences(stuck, cause, self._end.losses.unreplaced, others, self.older)
        links = {}
        if result.preempting_cycle:
            links[PREEMPTED] = reverse("cycle", args=(cluster.name, result.preempting_cycle))
        return Headline(
            effect,
            problems or _join_findings(rest),
            name_change(cluster, self._moment.line.log, self._is_over),
            worst.subject,
            links,
            self._why_url,
            note_kind="problem" if problems and not self._harms else "answer",
        )

    def _is_over(self, key: ObjectKey) -> bool:
        """Return whether a node has no pod left that a drain evicts, or a workload has replaced all its pods."""
        if key[0] == "Node":
            with store.reading(self._moment.cluster.pk, self._moment.position.seq) as state:
                return all(is_node_bound(info.pod) for info in state.cluster.pods_on(key[2]))
        row = next((row for row in self._result.table.rows if row.owner == key), None)
        if row is None or row.edited is None or row.is_harmed or key in self._end.outdated:
            return False
        return sum(one.pods for one in row.effects if one.fate in (Fate.REPLACED, Fate.UPDATED)) >= len(row.edited.pods)

    def _is_on_own_page(self) -> bool:
        """The page of the worst row's workload gives the cause itself."""
        cluster, path = self._moment.cluster, self._moment.line.page.path
        return bool(path) and any(get_object_url(cluster, row.owner) == path for row in self._result.table.rows[:1])

    def _describe_doubt(self) -> str:
        """Return what the forecast has found that the run does not show."""
        outcome = self._outcome
        if outcome is None or outcome.is_cut_short or not outcome.is_hidden:
            return self._result.unsimulated
        if outcome.verdict == "unknown" and outcome.reason:
            return f"A real cluster may differ. {outcome.explanation}"
        return "" if self._harms else outcome.played_heading or outcome.heading


def _join_findings(findings: Sequence[Headline]) -> str:
    return join_sentences(*(finding.effect for finding in findings))


def _list_told(rows: Sequence[Row]) -> frozenset[ObjectKey]:
    waiting = (get_key("Pod", pod) for row in rows if row.edited for pod in row.edited.pending)
    return frozenset((*waiting, *(row.owner for row in rows)))
