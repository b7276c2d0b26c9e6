"""`podium diagnose`: what keeps each workload from running, from files or from a stored cluster."""

from argparse import ArgumentParser
from dataclasses import replace
from typing import Any

import msgspec
from django.core.management.base import CommandError

from scheduler.engine.analysis.diagnosis.pods import Outcome
from scheduler.engine.analysis.diagnosis.problems import ProblemFinder
from scheduler.engine.analysis.expansion import initialize_unapplied
from scheduler.engine.analysis.fixes.report import fix_report
from scheduler.engine.analysis.fixes.search import Search, ranked
from scheduler.engine.errors import PluginError, Refused
from scheduler.engine.profile import Profiles
from scheduler.engine.settings import set_version
from scheduler.management import offline
from scheduler.management.diagnosis_text import ProblemReport
from scheduler.management.explaining import MAX_ROLLOUT_STEPS
from scheduler.management.offline import Input
from scheduler.management.offline_command import OfflineCommand, add_fail_option, ensure_django
from scheduler.manifests.anonymize import NOTE, anonymise_input
from scheduler.manifests.warnings import notices


class Command(OfflineCommand):
    help = "List the workloads with pending or missing pods, and the cause for each."
    lesson = """\
examples:
  %(prog)s -f cluster.json --fixes
  %(prog)s --cluster prod -o html --anonymise > report.html
  helm template app | %(prog)s -f cluster.json -f - --fail-on pending

exit codes: 0 diagnosed, 1 invalid input, 2 usage error, 3 --fail-on matched"""

    def add_arguments(self, parser: ArgumentParser) -> None:
        offline.add_arguments(parser, formats=("table", "json", "markdown", "html"), requires_files=False)
        parser.allow_abbrev = False  # config.cli looks for --cluster before Django starts
        parser.add_argument("--cluster", metavar="NAME", help="diagnose a stored cluster instead of files")
        parser.add_argument("--fixes", action="store_true", help="also search for the best fix for each problem")
        parser.add_argument("--anonymise", action="store_true", help="replace names and omit the cluster's messages")
        parser.add_argument(
            "--no-workloads", action="store_true", help="do not create pods for workloads that have none"
        )
        add_fail_option(parser)

    def read_input(self, options: dict[str, Any]) -> Input:
        if bool(options["filename"]) == bool(options["cluster"]):
            raise CommandError("Specify either files (-f) or a stored cluster (--cluster).", returncode=2)
        return super().read_input(options) if options["filename"] else _read_cluster(options)

    def answer(self, given: Input, options: dict[str, Any]) -> None:
        if options["output"] == "html":
            ensure_django()
        notes = [note.removeprefix("warning: ") for note in given.notes if note.startswith("warning: ")]
        if options["anonymise"]:
            manifests, configuration = anonymise_input(list(given.manifests), given.configuration)
            given = replace(given, manifests=manifests, configuration=configuration)
            notes = [NOTE, *([f"Warnings omitted because they may contain names: {len(notes)}."] if notes else [])]
        simulation = given.load_simulation()
        forbidden = {} if options["cluster"] else initialize_unapplied(simulation, given.list_unapplied())
        finder = ProblemFinder(simulation, steps=MAX_ROLLOUT_STEPS, expand=not options["no_workloads"])
        report = ProblemReport(finder.find(forbidden), [given.settings.describe_version(), *notes])
        self.found_pending = any(one.diagnosis.outcome.is_pending for one in report.problems)
        for one in report.problems if options["fixes"] else ():
            if one.diagnosis.outcome in (Outcome.UNSCHEDULABLE, Outcome.GATED):
                report.fixes[one] = _find_best_fix(finder, one.pods[0])
        if options["output"] == "json":
            self.stdout.write(msgspec.json.format(msgspec.json.encode(report.as_json())).decode())
        else:
            formats = {"table": report.format_table, "markdown": report.format_markdown, "html": report.format_html}
            self.stdout.write(formats[options["output"]]())


def _read_cluster(options: dict[str, Any]) -> Input:
    # These import the models, which diagnosing files does not need.
    from scheduler import store
    from scheduler.management.running import cluster_named
    from scheduler.manifests.export import cluster_objects

    cluster = cluster_named(options["cluster"])
    with store.reading(cluster.pk, cluster.seq) as stored:
        configuration, settings = stored.configuration, msgspec.structs.replace(stored.settings, controllers=False)
    if options["kube_version"]:
        settings = set_version(settings, options["kube_version"])
    if options["config"]:
        configuration = offline.read_configuration(options["config"])[0]
    manifests, profiles = list(cluster_objects(cluster)), Profiles.recorded(configuration, settings.behavior)
    notes = [f"warning: {one}" for one in notices(manifests, profiles.by_name)]
    return Input(manifests, configuration, profiles, notes, settings)


def _find_best_fix(finder: ProblemFinder, key: str) -> dict[str, Any] | None:
    try:
        search = Search(finder.get_state(key), key)
        effective = ranked([one for one in search.tried() if one.result.fits])
    except (Refused, PluginError):
        return None
    if not effective:
        return None
    # Edits can hold whole manifests, which do not belong in a report that is passed on.
    return {name: value for name, value in fix_report(effective[0], search.pod).items() if name != "edits"}
