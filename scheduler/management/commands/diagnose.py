"""`podium diagnose`: report what is stuck and why, in files or in a live or stored cluster."""

from argparse import ArgumentParser
from dataclasses import replace
from typing import Any

import msgspec
from django.core.management.base import CommandError

from scheduler.analysis.coverage import list_input_notices
from scheduler.analysis.expansion import initialize_unapplied
from scheduler.analysis.message_reading import PodMessage
from scheduler.diagnosis.audit import audit_cluster
from scheduler.diagnosis.findings import Finding
from scheduler.diagnosis.pods import Outcome
from scheduler.diagnosis.problem_tiles import mark_findings
from scheduler.diagnosis.problems import Problem, ProblemFinder
from scheduler.diagnosis.suggestions import (
    find_best_fix,
    find_row_fix,
    is_fixed_as_one,
    try_pool_remedies,
    try_remedies,
)
from scheduler.engine.notices import NOT_CHECKED
from scheduler.fixes.search import Tried
from scheduler.management import offline
from scheduler.management.autoscaler_options import add_autoscaler_options
from scheduler.management.explaining import MAX_ROLLOUT_STEPS
from scheduler.management.offline import Input
from scheduler.management.offline_command import OfflineCommand, add_fail_option, ensure_django
from scheduler.management.offline_messages import format_diagnosis
from scheduler.management.operator_files import add_operators_option
from scheduler.management.output import USAGE_ERROR
from scheduler.manifests.anonymize import NOTE, anonymise_cluster
from scheduler.reports.diagnosis_text import WORST, ProblemReport, select_worst


class Command(OfflineCommand):
    help = "Check every workload, pod, node and claim, and list the root causes of what is wrong."
    is_terse = True
    reads_messages = True
    lesson = """\
examples:
  %(prog)s -n shop                (the current context of kubectl)
  %(prog)s -f cluster.json --fixes
  %(prog)s --cluster prod -o html --anonymise > report.html
  helm template app | %(prog)s -f cluster.json -f - --fail-on pending

exit codes: 0 diagnosed, 1 invalid input, 2 usage error, 3 --fail-on matched"""

    def add_arguments(self, parser: ArgumentParser) -> None:
        offline.add_arguments(parser, formats=("table", "json", "markdown", "html"), requires_files=False)
        scope = parser.add_mutually_exclusive_group()
        scope.add_argument("-n", "--namespace", default="", help="list only the problems in this namespace")
        scope.add_argument("-A", "--all-namespaces", action="store_true", help="look at all namespaces (the default)")
        parser.add_argument("--all", action="store_true", help=f"list every finding, not the {WORST} worst problems")
        parser.add_argument("--verbose", action="store_true", help="add the evidence, and every fix with its commands")
        parser.add_argument("--fixes", action="store_true", help="also search for fixes, and simulate them")
        parser.add_argument("--anonymise", action="store_true", help="replace names and omit the cluster's messages")
        parser.add_argument(
            "--no-workloads", action="store_true", help="do not create pods for workloads that have none"
        )
        add_operators_option(parser)
        add_autoscaler_options(parser)
        add_fail_option(parser, problems=True)

    def format_messages(self, messages: list[PodMessage], options: dict[str, Any]) -> str | list[str]:
        if options["output"] == "html":
            ensure_django()
        return format_diagnosis(messages, options)

    def answer(self, given: Input, options: dict[str, Any]) -> None:
        if options["output"] == "html":
            ensure_django()
        notes = list(map(str, given.notices))
        if namespace := options["namespace"]:
            if options["anonymise"]:
                raise CommandError("--namespace cannot be used with --anonymise.", returncode=USAGE_ERROR)
            notes.append(f"Only namespace {namespace} is listed.")
        if options["anonymise"]:
            given = _anonymise(given)
            notes = [NOTE, *([f"Warnings omitted because they may contain names: {len(notes)}."] if notes else [])]
        simulation = given.stored or given.load_simulation()
        forbidden = {} if options["cluster"] else initialize_unapplied(simulation, given.list_unapplied())
        given = replace(given, manifests=())  # frees their index, a fifth of the memory, for the analysis
        expand = not options["no_workloads"]
        finder = ProblemFinder(
            simulation,
            steps=MAX_ROLLOUT_STEPS,
            expand=expand,
            observed_us=given.observed_us,
            provenance=given.load_provenance(),
        )
        audit = audit_cluster(finder, forbidden, namespace)
        takes_all = options["all"] or options["output"] != "table"
        shown = select_worst(audit.findings, options["fail_on"] or "", takes_all=takes_all)
        if options["fixes"]:
            tried = try_remedies(simulation, [try_pool_remedies(finder, finding) for finding in shown])
            by_id = dict(zip(map(id, shown), tried, strict=True))
            audit, shown = replace(audit, findings=[by_id.get(id(found), found) for found in audit.findings]), tried
        if namespace and not audit.problems:
            offline.check_namespace(simulation, namespace)
        notes += [str(notice) for notice in list_input_notices(simulation) if notice.code == NOT_CHECKED]
        notes = list(dict.fromkeys((given.settings.describe_version(), *notes)))
        report = ProblemReport(audit.problems, notes, audit=audit, context=given.context, is_searched=options["fixes"])
        self.found_pending = audit.has_problems if options["fail_on"] == "problems" else audit.has_pending
        self.found_pending |= given.may_hide_pods
        if options["fixes"]:
            report.fixes = _search_fixes(finder, shown, every_row=options["output"] == "json")
        if options["output"] == "html":
            report.tiles = mark_findings(simulation, audit.findings)
        if options["output"] == "json":
            self.stdout.write(msgspec.json.format(msgspec.json.encode(report.as_json())).decode())
        elif options["output"] == "table":
            bars = self.stdout.isatty()
            self.print_lines(
                report.list_lines(bars=bars, shown=shown) if options["verbose"] else report.list_brief_lines(shown)
            )
        else:
            formats = {"markdown": report.format_markdown, "html": report.format_html}
            self.stdout.write(formats[options["output"]]())


def _anonymise(given: Input) -> Input:
    """Return the input without names: in its objects, its configuration, the record of what it lacks, or a context."""
    manifests, configuration, settings = anonymise_cluster(list(given.manifests), given.configuration, given.settings)
    return replace(given, manifests=manifests, configuration=configuration, settings=settings, stored=None, context="")


def _search_fixes(finder: ProblemFinder, findings: list[Finding], *, every_row: bool) -> dict[Problem, Tried | None]:
    """Return the best fix for each finding's row and, with `every_row`, for every other unschedulable or gated row."""
    fixes: dict[Problem, Tried | None] = {}
    for finding in findings:
        rows = [symptom.problem for symptom in finding.symptoms if symptom.problem]
        if finding.searchable:
            fix = find_best_fix(finder, finding)
            fixes |= dict.fromkeys(rows if is_fixed_as_one(finding) else [finding.searchable], fix)
        for row in rows if every_row else ():
            if row not in fixes and row.diagnosis.outcome in (Outcome.UNSCHEDULABLE, Outcome.GATED):
                fixes[row] = find_row_fix(finder, row, row.pods) if finding.searchable else None
    return fixes
