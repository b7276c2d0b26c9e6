"""Runs the tasks of a what-if job in the test's own thread."""

from scheduler.models.what_if import WhatIfTask
from scheduler.services.analyses.what_if_tasks import UNFINISHED, WAITING, _claim_task, _run_claimed_task


def run_waiting_tasks(job_id: int) -> None:
    waiting = WhatIfTask.objects.filter(job_id=job_id, state=WAITING, job__state__in=UNFINISHED)
    while (task_id := waiting.values_list("pk", flat=True).first()) is not None:
        run_task(task_id)


def run_task(task_id: int) -> None:
    """Claim and run a what-if task, unless it is already claimed. A job's last task also combines the results."""
    if _claim_task(task_id):
        _run_claimed_task(task_id)
