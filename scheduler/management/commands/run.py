"""`manage.py run CLUSTER`: run a cluster's simulation until a condition is met, and print why it stopped."""

import sys
from argparse import ArgumentParser, RawDescriptionHelpFormatter
from typing import Any

from django.core.management.base import CommandError

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.formatting import join_sentences, strip_markup
from scheduler.engine.simulation import until
from scheduler.management.output import PodiumCommand
from scheduler.management.running import cluster_named, wait_until_paused
from scheduler.management.simulate_text import describe_refused_steps
from scheduler.management.version_option import add_version_option, warn_if_unsupported
from scheduler.selectors.steps import describe_finished_run, load_refused_steps
from scheduler.services import run_pause, run_start
from scheduler.services.resources.profiles import change_version
from scheduler.services.writing.write_failures import STOP_REASON

INTERRUPTED = 130


class Command(PodiumCommand):
    help = "Run a cluster until a condition is met. Runs in this process if no runner is available."
    requires_system_checks: list[str] = []

    def create_parser(self, prog_name: str, subcommand: str, **options: Any) -> Any:
        lesson = (until.__doc__ or "").partition("\n\n")[2]
        options |= {"formatter_class": RawDescriptionHelpFormatter, "epilog": f"conditions:\n{lesson}"}
        return super().create_parser(prog_name, subcommand, **options)

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("cluster", help="cluster name")
        add_version_option(parser, "the cluster's, which this option changes")
        parser.add_argument(
            "--until",
            action="append",
            metavar="CONDITION",
            help="stop when this condition is met; may be repeated (default: done)",
        )
        parser.add_argument("--max-cycles", type=int, metavar="N", help="stop after at most N cycles")
        parser.add_argument(
            "--speed",
            type=float,
            default=0,
            metavar="X",
            help="virtual seconds per second; 0 is maximum speed (default)",
        )

    def handle(self, *args: Any, **options: Any) -> None:
        cluster = cluster_named(options["cluster"])
        wanted = list(options["until"] or [until.DONE])
        if (max_cycles := options["max_cycles"]) is not None:
            wanted.append(f"cycle=+{max_cycles}")
        warn_if_unsupported(options["kube_version"])
        first_seq = cluster.seq
        try:
            if options["kube_version"]:
                change_version(cluster.pk, options["kube_version"])
            conditions = run_start(cluster.pk, options["speed"], ",".join(wanted))
            cluster = wait_until_paused(cluster.pk)
        except KeyboardInterrupt:
            run_pause(cluster.pk)
            self.stderr.write("Paused.")
            sys.exit(INTERRUPTED)
        if cluster.wanted_reason == STOP_REASON:
            raise CommandError(STOP_REASON)
        for warning in describe_refused_steps(load_refused_steps(cluster, first_seq)):
            self.stderr.write(warning)
        ending = strip_markup(describe_finished_run(cluster)) if until.DONE in conditions.split(",") else ""
        self.stdout.write(join_sentences(cluster.wanted_reason, ending) or "Paused by a user.")
        self.stdout.write(f"{cluster.name}: event {cluster.seq}, cycle {cluster.cycle}, {to_rfc3339(cluster.now_us)}.")
