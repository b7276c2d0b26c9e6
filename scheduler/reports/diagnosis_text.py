"""Renders diagnoses for a terminal, as Markdown and as HTML."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, NamedTuple

lazy from django.template.loader import render_to_string

from scheduler.analysis.causes.cause_codes import Trait
from scheduler.analysis.causes.kubectl_context import KubectlContext, add_context
from scheduler.analysis.causes.root_causes import Remedy, format_key
from scheduler.analysis.nodes.node_bricks import (
    PictureNode,
)
from scheduler.diagnosis.findings import ClusterDiagnosis, Finding, Status, diagnose_problems
from scheduler.diagnosis.pods import Outcome
from scheduler.diagnosis.problems import Problem
from scheduler.diagnosis.suggestions import merge_remedies
from scheduler.engine.formatting import count, join_sentences, list_some, strip_controls, strip_markup
from scheduler.fixes.report import build_remedy, encode_best_fix
from scheduler.fixes.search import Tried
from scheduler.reports.advice import FEW_PROBLEMS, WITHHELD, Advice, list_advice, name_workaround, shorten_advice
from scheduler.reports.markdown import escape_markdown
from scheduler.reports.problems import list_counters
from scheduler.reports.stylesheets import read_stylesheets
from scheduler.reports.text import Heading, chain_commands, draw_bar, format_plain, indent_lines, section
lazy from scheduler.reports.page_picture import draw_for_page
lazy from scheduler.reports.picture.cluster import PictureOptions

WORST = 6
_LISTED, _BAR_WIDTH, _MAX_NAMED = 6, 24, 2
_MAX_SECOND_COMMANDS = 400  # characters
_LABEL_WIDTH = len("Best fix: ")


class Detail(NamedTuple):
    """A labelled line of plain text about a finding. An empty label continues the previous line's."""

    label: str
    text: str
    commands: tuple[str, ...] = ()


class Section(NamedTuple):
    """A finding in a document, as plain text. `cells` are its number, status, heading and age."""

    cells: list[str]
    cause: str
    advice: list[Detail]
    details: list[Detail]


@dataclass
class ProblemReport:
    """The report that `podium diagnose` prints. `fixes` holds the best fix, or None, for each row that was searched.

    Without `diagnosis`, the findings are made from `problems` alone. `context` is the kubeconfig context for commands.
    The HTML report draws `nodes`. `is_searched`: the user has asked for fixes.
    `alternatives` has the fixes of another kind than a row's best.
    """

    problems: list[Problem]
    notes: list[str]
    fixes: dict[Problem, Tried | None] = field(default_factory=dict)
    diagnosis: ClusterDiagnosis | None = None
    context: KubectlContext = ""
    is_searched: bool = False
    alternatives: dict[Problem, list[Tried]] = field(default_factory=dict)
    nodes: list[PictureNode] = field(default_factory=list)

    @cached_property
    def _diagnosis(self) -> ClusterDiagnosis:
        return self.diagnosis or diagnose_problems(self.problems)

    def _encode_fix(self, problem: Problem | None) -> dict[str, Any]:
        if problem is None or problem not in self.fixes:
            return {}
        fix = self.fixes[problem]
        alternatives = [encode_best_fix(tried, self.context) for tried in self.alternatives.get(problem, ())]
        return {"fix": fix and encode_best_fix(fix, self.context)} | (
            {"alternatives": alternatives} if alternatives else {}
        )

    def _list_searched(self, problem: Problem) -> list[Remedy]:
        return [build_remedy(fix) for fix in (self.fixes.get(problem), *self.alternatives.get(problem, ())) if fix]

    def as_json(self) -> dict[str, Any]:
        diagnosis = self._diagnosis
        return {
            "summary": diagnosis.summarize(),
            "problems": [problem.as_json() | self._encode_fix(problem) for problem in self.problems],
            "notes": self.notes,
            "findings": [
                found.as_json(self.context) | self._encode_fix(found.searchable) for found in diagnosis.findings
            ],
            "checked": diagnosis.checked,
            "not_in_input": diagnosis.lacking,
            "is_incomplete": diagnosis.is_incomplete,
        }

    def _list_remedies(self, finding: Finding) -> list[Remedy]:
        return merge_remedies(finding, self._list_searched(problem) if (problem := finding.searchable) else [])

    def _list_advice(self, finding: Finding) -> list[Advice]:
        is_searched = self.is_searched or finding.searchable in self.fixes
        return list(list_advice(finding, self._list_remedies(finding), is_searched=is_searched))

    def _select_advice(self, finding: Finding) -> list[Advice]:
        """Return the first lines of advice or, among many problems, only a fix that can stand alone."""
        advice = shorten_advice(self._list_advice(finding))
        first = advice[0].remedy if advice else None
        is_enough = first and not first.is_recovery and self._diagnosis.problem_count > FEW_PROBLEMS
        return advice[:1] if is_enough else advice

    def _list_brief_commands(self, remedy: Remedy | None, *, is_second: bool) -> tuple[str, ...]:
        commands = self._list_commands(remedy)
        if commands and remedy and remedy.deletes_data:
            return (WITHHELD,)
        return () if is_second and sum(map(len, commands)) > _MAX_SECOND_COMMANDS else commands

    def _list_commands(self, remedy: Remedy | None) -> tuple[str, ...]:
        return tuple(chain_commands([add_context(line, self.context) for line in remedy.commands])) if remedy else ()

    def _list_details(self, finding: Finding) -> Iterator[Detail]:
        """Yield the whole of a finding: what it affects, its chain of causes, the evidence and every fix."""
        affected = [
            symptom.title for symptom in finding.symptoms if symptom.subject != finding.cause.subject or symptom.desired
        ]
        if affected:
            yield Detail("Affects", list_some(affected, _LISTED))
        if pods := [pod for symptom in finding.symptoms if symptom.subject[0] != "Pod" for pod in symptom.pods]:
            yield Detail("Pods", list_some(pods))
        for depth, link in enumerate(finding.chain):
            indent = "   " * min(depth - 1, 3) + "└─ " if depth else ""
            yield Detail("" if depth else "Cause", f"{indent}{link.text} [{link.source}]")
        yield from (Detail(*pair) for pair in finding.list_evidence())
        yield from self._list_suggestions(finding)

    def _list_suggestions(self, finding: Finding) -> Iterator[Detail]:
        cause, remedies = finding.cause, self._list_remedies(finding)
        for number, remedy in enumerate(remedy for remedy in remedies if not remedy.is_workaround):
            label = "No help" if remedy.works is False else "Or" if number else "Best fix"
            yield from self._describe_remedy(label, remedy)
        if cause.next_step:
            yield Detail("Next", cause.next_step)
        for remedy in (remedy for remedy in remedies if remedy.is_workaround):
            label = name_workaround(finding) if remedy is remedies[0] else "Or"
            yield from self._describe_remedy("No help" if remedy.works is False else label, remedy)
        if finding.may_find_fixes and finding.searchable in self.fixes and not (remedies or cause.advice):
            yield Detail("Best fix", "None found.")

    def _describe_remedy(self, label: str, remedy: Remedy) -> Iterator[Detail]:
        yield Detail(label, join_sentences(f"{remedy.title.removesuffix('.')}.", remedy.result or "Not tried."))
        yield Detail("", join_sentences(f"Risk: {remedy.risk}.", *remedy.risks), self._list_commands(remedy))

    def _build_sections(self) -> list[Section]:
        return [
            Section(
                [str(number), finding.label, format_plain(finding.heading), finding.age],
                format_plain(join_sentences(finding.describe_briefly(), finding.describe_doubt())),
                [Detail(label, format_plain(text)) for label, text, _ in self._select_advice(finding)],
                [detail._replace(text=format_plain(detail.text)) for detail in self._list_details(finding)],
            )
            for number, finding in enumerate(self._diagnosis.findings, 1)
        ]

    def _list_scope(self) -> list[tuple[str, str]]:
        """Return the pending workloads that fit, what was checked, and what was not."""
        diagnosis = self._diagnosis
        fitting = (row.workload for row in diagnosis.problems if row.diagnosis.outcome is Outcome.SCHEDULABLE)
        scope = [
            ("Can be scheduled", strip_markup(list_some(dict.fromkeys(map(format_key, fitting))))),
            ("Checked", diagnosis.describe_checked()),
            ("Not in the input", "; ".join(diagnosis.lacking)),
            ("Never checked", diagnosis.NEVER_CHECKED),
        ]
        return [(label, strip_controls(text)) for label, text in scope if text]

    def list_lines(self, *, bars: bool = False, shown: Sequence[Finding] | None = None) -> list[str]:
        """Return the findings `shown`, by default all, with their evidence. `bars` draws ready replicas."""
        shown = self._diagnosis.findings if shown is None else shown
        lines: list[str] = [Heading(self._diagnosis.summarize())]
        for number, finding in enumerate(shown, 1):
            lines += ["", _format_heading(number, finding)]
            for label, text, commands in self._list_details(finding):
                bar = _draw_replicas(finding) if bars and label == "Affects" else ""
                lines.append(f"   {f'{label}: ' if label else '':{_LABEL_WIDTH}}{format_plain(text)}{bar}")
                lines += indent_lines(commands, " " * (3 + _LABEL_WIDTH))
        return [*lines, "", *self._describe_rest(shown), *(f"{label}: {text}" for label, text in self._list_scope())]

    def list_brief_lines(self, shown: Sequence[Finding]) -> list[str]:
        """Return at most four lines for each of the findings `shown`. If they are few, their commands follow."""
        diagnosis, is_few = self._diagnosis, len(shown) <= FEW_PROBLEMS
        rest = diagnosis.describe_fitting()
        lines: list[str] = [Heading(join_sentences(diagnosis.summarize(with_rest=False), rest, diagnosis.cut_short))]
        for number, finding in enumerate(shown, 1):
            advice, doubt = self._select_advice(finding), finding.describe_doubt()
            texts = list(filter(None, [finding.describe_briefly(), doubt and f"Note: {doubt}"]))
            has_two_fixes = sum(line.remedy is not None for line in advice[:2]) == 2
            texts = [" ".join(texts)] if has_two_fixes and doubt else texts
            lines += ["", _format_heading(number, finding), *(f"   {format_plain(text)}" for text in texts)]
            for place, (label, text, remedy) in enumerate(shorten_advice(advice, 3 - len(texts))):
                commands = self._list_brief_commands(remedy, is_second=has_two_fixes and place > 0) if is_few else ()
                lines += [f"   {label}: {format_plain(text)}", *indent_lines(commands, "     ")]
        hint = "--verbose adds the evidence and every command."
        more = self._describe_rest(shown, hint if shown else "")
        return [*lines, *([""] if shown else []), *more, self._describe_unchecked()]

    def _describe_rest(self, shown: Sequence[Finding], hint: str = "") -> list[str]:
        """Return a line each for the problems, the work in progress and the notes that are not `shown`."""
        rest = [finding for finding in self._diagnosis.findings if not any(finding is other for other in shown)]
        problems = sum(finding.status.is_problem for finding in rest)
        waiting = [finding for finding in rest if finding.status is Status.WAITING]
        notes = [finding for finding in rest if finding.status is Status.NOTE and not self._diagnosis.problem_count]
        more = count(problems, "more problem") if problems else ""
        if not more and (hidden := len(rest) - len(waiting) - len(notes)):
            more = count(hidden, "note")
        lines = [self._format_briefly("In progress", waiting), self._format_briefly("Notes", notes)]
        return list(filter(None, [*lines, join_sentences(more and f"{more} (--all).", hint)]))

    def _format_briefly(self, label: str, findings: Sequence[Finding]) -> str:
        """Return one line with the titles of the first findings. The only one also gets its cause and advice."""
        texts = [f"{finding.title}." for finding in findings[:_MAX_NAMED]]
        if len(findings) == 1:
            finding, cause = findings[0], findings[0].cause
            advice = self._list_advice(finding)[:1] if cause.advice or cause.remedies else []
            is_prediction = cause.has(Trait.NODE_COMING) and cause.source == "simulated"  # its text says the same
            texts = [*([] if is_prediction else texts), finding.describe_briefly(), *(line.text for line in advice)]
        more = f"And {len(findings) - _MAX_NAMED:,} more (--all)." if len(findings) > _MAX_NAMED else ""
        return format_plain(join_sentences(f"{label}:", *texts, more)) if findings else ""

    def _describe_unchecked(self) -> str:
        diagnosis = self._diagnosis
        lacking = f"Not in the input: {'; '.join(diagnosis.lacking)}." if diagnosis.lacking else ""
        return strip_controls(join_sentences(lacking, f"Never checked: {diagnosis.NEVER_CHECKED}."))

    def format_markdown(self) -> str:
        lines = [f"# {escape_markdown(self._diagnosis.summarize())}"]
        for (number, status, heading, _), cause, advice, details in self._build_sections():
            lines += ["", f"## {number}. {status}: {escape_markdown(heading)}", "", escape_markdown(cause), ""]
            lines += [line for label, text, _ in advice for line in (f"**{label}:** {escape_markdown(text)}", "")]
            lines += ["<details><summary>Evidence and commands</summary>", ""]
            for label, text, commands in details:
                text = escape_markdown(text.lstrip(" └─"))
                lines.append(f"- **{label}:** {text}" if label else f"  - {text}")
                code = [f"        {line}" for command in commands for line in command.splitlines()]
                lines += ["", *code, ""] if code else []
            lines += ["", "</details>"]
        notes = [*(f"{label}: {text}" for label, text in self._list_scope()), *self.notes]
        return "\n".join([*lines, *section("## Notes\n", (f"- {escape_markdown(note)}" for note in notes))])

    def format_html(self) -> str:
        notes = [*(f"{label}: {text}" for label, text in self._list_scope()), *self.notes]
        context = {"summary": self._diagnosis.summarize(), "sections": self._build_sections(), "notes": notes}
        overview = {"counters": list_counters(self._diagnosis), "picture": draw_for_page(self.nodes, PictureOptions())}
        css = read_stylesheets("data-table", "chart", "cluster-picture", "page-picture", "problems")
        return render_to_string("problems/report.html", {**context, **overview, "css": css})


def select_worst(findings: Sequence[Finding], fail_on: str = "", *, takes_all: bool = False) -> list[Finding]:
    """Return the findings to print: those that trigger `fail_on` first, and unless `takes_all` only the worst."""

    def triggers(finding: Finding) -> bool:
        is_failing = finding.has_pending if fail_on == "pending" else finding.status.is_problem or finding.fits_nowhere
        return bool(fail_on) and is_failing

    ordered = sorted(findings, key=lambda finding: not triggers(finding))
    return ordered if takes_all else [found for found in ordered if found.status.is_problem or triggers(found)][:WORST]


def _format_heading(number: int, finding: Finding) -> Heading:
    label = f"{finding.status.capitalize()}: " if not finding.status.is_problem else ""
    age = f" ({finding.age})" if finding.age else ""
    return Heading(f"{number:<2} {label}{format_plain(finding.heading)}{age}")


def _draw_replicas(finding: Finding) -> str:
    first, *others = finding.symptoms
    if others or first.desired < 2 or not first.standing.is_desired_known:
        return ""
    return f"  {draw_bar(first.ready, first.desired, min(first.desired, _BAR_WIDTH))}"
