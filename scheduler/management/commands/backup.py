"""`podium backup FILE`: save the SQLite database, also while Podium is running."""

import sys
from argparse import ArgumentParser
from pathlib import Path
from typing import Any

from django.core.management.base import CommandError

from config.private_files import restrict_output
from scheduler.management.backups import STREAM, format_heads, get_database_file, save_backup, write_backup
from scheduler.management.output import PodiumCommand
from scheduler.management.progress import show_progress


class Command(PodiumCommand):
    help = "Save all clusters, lessons, users and tokens to a file. Podium can keep running."
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("file", help="the file to write, such as podium.sqlite3.gz; - for standard output")
        parser.add_argument("--force", action="store_true", help="replace the file if it exists")

    def handle(self, *args: Any, **options: Any) -> None:
        database, name = get_database_file("pg_dump"), options["file"]
        if name == STREAM and sys.stdout.isatty():
            raise CommandError("A backup is binary. Redirect standard output, or give a file name.")
        with show_progress(self.stderr) as progress:
            if name == STREAM:
                restrict_output(sys.stdout)
                write_backup(database, sys.stdout.buffer, progress, database.parent)
                return
            heads = save_backup(database, Path(name), progress, overwrite=options["force"])
        self.stdout.write(f"Saved {name}: {format_heads(heads)}")
