"""`manage.py import_job ID`: run one import that was submitted on the import page. The worker starts this command."""

import ctypes
import os
import signal
import sys
from argparse import ArgumentParser
from typing import Any

from scheduler.management.output import PodiumCommand
from scheduler.services.loading.import_jobs import job_run

NICE = 5
_PR_SET_PDEATHSIG = 1


class Command(PodiumCommand):
    help = "Process an import submitted on the import page. The worker runs this command automatically."
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("job", type=int, help="job ID")

    def handle(self, *, job: int, **options: Any) -> None:
        """Run the import at low CPU priority. On Linux, the process dies with its worker, so
        another can restart the job.
        """
        os.nice(NICE)
        if sys.platform == "linux":
            ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
        job_run(job)
