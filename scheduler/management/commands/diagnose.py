"""`podium diagnose`: report what is stuck and why, in files or in a live or stored cluster."""

from argparse import ArgumentParser
from dataclasses import replace
from typing import Any

from django.core.management.base import CommandError

from scheduler.analysis.causes.message_reading import PodMessage
from scheduler.analysis.caveats.configuration_changes import describe_configuration
from scheduler.analysis.caveats.coverage import list_input_notices
from scheduler.diagnosis.problem_nodes import mark_problem_nodes
from scheduler.engine.formatting import strip_markup
from scheduler.engine.notices import NOT_CHECKED
from scheduler.management import offline
from scheduler.management.autoscaler_options import add_autoscaler_options
from scheduler.management.diagnosing import anonymise_given, build_report
from scheduler.management.offline import Input, OnlyConfigurationError
from scheduler.management.offline_command import OfflineCommand, add_fail_option, ensure_django
from scheduler.management.offline_messages import format_diagnosis
from scheduler.management.operator_files import add_operators_option
from scheduler.management.output import USAGE_ERROR, format_json
from scheduler.management.progress import show_progress
from scheduler.manifests.anonymize import NOTE
from scheduler.reports import configuration_text
from scheduler.reports.advice import RELIABILITY
from scheduler.reports.diagnosis_text import WORST


class Command(OfflineCommand):
    help = f"Check workloads, pods, nodes and claims, and list the causes that it finds. {RELIABILITY}"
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

    def read_and_answer(self, options: dict[str, Any]) -> None:
        try:
            super().read_and_answer(options)
        except OnlyConfigurationError as error:
            if options["anonymise"] or options["fail_on"]:
                raise
            self._print_configuration(error, options["output"])

    def _print_configuration(self, given: OnlyConfigurationError, output: str) -> None:
        sections, notes = describe_configuration(given.profiles, given.written), list(map(str, given.warnings))
        notes.append(f"The defaults are those of Kubernetes {given.profiles.first.behavior.minor_version}.")
        if output == "table":
            self.print_lines(configuration_text.list_configuration_lines(sections, notes))
        elif output == "json":
            self.stdout.write(format_json(configuration_text.encode_configuration(sections, notes)))
        elif output == "markdown":
            self.stdout.write(configuration_text.format_configuration_markdown(sections, notes))
        else:
            ensure_django()
            self.stdout.write(configuration_text.format_configuration_html(sections, notes))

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
            given = anonymise_given(given)
            notes = [NOTE, *offline.count_omitted_warnings(notes)]
        simulation, forbidden = given.prepare_simulation()
        given = replace(given, manifests=())  # frees their index, a fifth of the memory, for the analysis
        with show_progress(self.stderr) as progress:
            report, shown = build_report(
                given,
                simulation,
                forbidden,
                namespace=namespace,
                expand=not options["no_workloads"],
                fail_on=options["fail_on"] or "",
                takes_all=options["all"] or options["output"] != "table",
                fixes=options["fixes"],
                every_row=options["output"] == "json",
                progress=progress,
            )
        notes += [str(notice) for notice in list_input_notices(simulation) if notice.code == NOT_CHECKED]
        report.notes, diagnosis = list(dict.fromkeys((given.settings.describe_version(), *notes))), report.diagnosis
        assert diagnosis is not None
        if not options["anonymise"]:
            report.notes += map(strip_markup, diagnosis.edit_warnings)
            self._note(f"warning: {strip_markup(warning)}" for warning in diagnosis.edit_warnings)
        self.found_pending = diagnosis.has_problems if options["fail_on"] == "problems" else diagnosis.has_pending
        self.found_pending |= given.may_hide_pods
        if options["output"] == "html":
            report.nodes = mark_problem_nodes(simulation, diagnosis.findings)
        if options["output"] == "json":
            self.stdout.write(format_json(report.as_json()))
        elif options["output"] == "table":
            bars = self.stdout.isatty()
            self.print_lines(
                report.list_lines(bars=bars, shown=shown) if options["verbose"] else report.list_brief_lines(shown)
            )
        else:
            formats = {"markdown": report.format_markdown, "html": report.format_html}
            self.stdout.write(formats[options["output"]]())
