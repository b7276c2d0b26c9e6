"""`podium save-run CLUSTER FILE`: a run as one HTML file, with the board and the Queue page."""

from argparse import ArgumentParser
from pathlib import Path
from typing import Any

from django.core.management.base import CommandError
from django.db import connection

from dashboard.saved_runs.document import CLUSTER_CONTENTS, CONTENTS, STEP_MARK, write_pieces
from dashboard.saved_runs.forms import SaveRunForm
from scheduler.engine.formatting import count
from scheduler.management.output import PodiumCommand
from scheduler.management.output_files import create_output
from scheduler.management.progress import show_progress
from scheduler.management.running import cluster_named


class Command(PodiumCommand):
    help = f"Save a run as one read-only HTML file that needs no server. {CONTENTS}"
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("cluster", help="cluster name")
        parser.add_argument("file", help="the file to write, such as tour.html")
        parser.add_argument(
            "--from",
            dest="first",
            type=int,
            metavar="EVENT",
            help="begin after the step that has this event (default: the start)",
        )
        parser.add_argument(
            "--to",
            dest="last",
            type=int,
            metavar="EVENT",
            help="end with the step that has this event (default: the latest)",
        )
        parser.add_argument("--title", metavar="TEXT", help="the heading (default: the cluster's name)")
        parser.add_argument("--note", metavar="TEXT", help="a line under it (default: the cluster's description)")
        parser.add_argument("--hide-answers", action="store_true", help="open with Hide answers switched on")
        parser.add_argument(
            "--with-cluster", action="store_true", help="include the masked cluster, for another Podium to import"
        )
        parser.add_argument("--force", action="store_true", help="replace the file if it exists")

    def handle(self, *args: Any, **options: Any) -> None:
        cluster = cluster_named(options["cluster"])
        note = cluster.description if options["note"] is None else options["note"]
        form = SaveRunForm(cluster, {**options, "note": note})
        if not form.is_valid():
            errors = (
                f"--{name}: {texts[0]}" if name in form.fields else str(texts[0]) for name, texts in form.errors.items()
            )
            raise CommandError(" ".join(errors))
        steps, done = len(form.extent.steps), 0
        target, database = Path(options["file"]), Path(connection.settings_dict["NAME"])
        with (
            create_output(target, database, overwrite=options["force"]) as file,
            show_progress(self.stderr) as progress,
        ):
            for piece in write_pieces(form.extent, form.options):
                file.write(piece)
                done += piece.endswith(STEP_MARK)
                progress("Saving steps", done, steps)
            size = file.tell()
        self.stdout.write(f"Saved {target}: {count(steps, 'step')}, {size / 1e6:.1f} MB.")
        self.stdout.write(f"{CONTENTS} {CLUSTER_CONTENTS}" if form.options.has_cluster else CONTENTS)
