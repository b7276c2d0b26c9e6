"""The Celery tasks that run import jobs and what-if analyses in the background."""

import subprocess
import threading

from celery import shared_task

from config.installation import build_command
from scheduler.services.analyses.what_if_tasks import TASK as WHAT_IF_TASK
from scheduler.services.analyses.what_if_tasks import run_next_task
from scheduler.services.loading.import_jobs import TASK, is_small, job_run


@shared_task(name=WHAT_IF_TASK, ignore_result=True, acks_late=False)  # type: ignore[untyped-decorator]
def run_what_if_task(task_id: int) -> None:
    """Run the next what-if task in round-robin order, which need not be `task_id`.

    Lost tasks are detected through the database, not by the broker.
    """
    run_next_task()


@shared_task(name=TASK, ignore_result=True)  # type: ignore[untyped-decorator]
def import_cluster(job_id: int) -> None:
    """Run an import job in a subprocess, so that the worker stays free for scoring and
    the memory is released afterwards.

    A small import runs in the worker itself, because it finishes faster than a subprocess starts.
    """
    if is_small(job_id):
        job_run(job_id)
        return
    command = build_command("import_job", str(job_id))
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL)
    threading.Thread(target=process.wait, daemon=True).start()
