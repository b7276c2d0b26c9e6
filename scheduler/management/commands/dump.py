"""`podium dump`: write a live cluster's objects, and a record of what could be read, to standard output."""

import sys
from argparse import ArgumentParser
from typing import Any

from config.private_files import restrict_output
from scheduler.analysis.caveats.coverage import describe_unread_custom
from scheduler.engine.formatting import count
from scheduler.management.offline import add_context_arguments
from scheduler.management.offline_command import INTERRUPTED
from scheduler.management.output import PodiumCommand
from scheduler.management.progress import show_progress
from scheduler.management.redact_options import add_redact_options, read_kept_annotations
from scheduler.manifests.exports.list_writer import write_json
from scheduler.manifests.importing.omissions import REDACTED
from scheduler.manifests.live.dump import fetch_dump
from scheduler.manifests.live.kubeconfig import find_context


class Command(PodiumCommand):
    help = "Write everything that Podium reads from a live cluster, as JSON. Example: %(prog)s > cluster.json"
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        add_context_arguments(parser, "KUBECONFIG, ~/.kube/config or in-cluster credentials")
        add_redact_options(parser)

    def handle(self, *args: Any, **options: Any) -> None:
        keep = read_kept_annotations(options)
        if not options["redact"]:
            restrict_output(self.stdout.file)
        try:
            context = find_context(options["kubeconfig"], options["context"])
            with show_progress(self.stderr) as progress:
                record, objects = fetch_dump(context, progress, redact=options["redact"], keep=keep)
            number = write_json(objects, self.stdout.file, record, indent=None)
            self.stdout.flush()
        except BrokenPipeError:  # the reader has seen enough
            return
        except KeyboardInterrupt:
            self.stderr.write("Stopped.")
            sys.exit(INTERRUPTED)
        for notice in record.coverage.list_notices():
            if notice != REDACTED:
                self.stderr.write(f"warning: {notice}", self.style.WARNING)
        for phrase in describe_unread_custom(record.coverage.custom) if record.coverage.custom else ():
            self.stderr.write(f"warning: The dump lacks {phrase}.", self.style.WARNING)
        self.stderr.write(f"Dumped {count(number, 'object')} from context {context.name}.", str)
