"""Builds the list of steps on an import's progress page from the stage that the job last reported."""

from typing import Any

from scheduler.engine.formatting import count
from scheduler.models import Job
from scheduler.services.loading.import_jobs import TURN_STAGE, WAITING_STAGE

STEPS = (
    ("Reading", "Read the file"),
    ("Checking", "Validate objects"),
    ("Anonymising", "Anonymise"),
    ("Adding", "Build the cluster"),
    ("Writing", "Save the cluster"),
)
_STEP_OF_STAGE = {
    **dict.fromkeys(("", WAITING_STAGE, TURN_STAGE, "Waiting for another import to end"), ""),
    "Checking objects": "Checking",
    "Checking for sensitive values": "Checking",
    "Checking which pods to reschedule": "Checking",
    "Checking names": "Checking",
    "Anonymising objects": "Anonymising",
    "Adding objects": "Adding",
    "Writing events": "Writing",
    "Writing tables": "Writing",
}
"""The stages that any release has stored, except those of reading, which name a file or a resource."""

AT = {
    Job.State.RUNNING: "run",
    Job.State.WAITING: "wait",
    Job.State.CANCELLED: "skip",
}  # state of the last reported step


def list_steps(job: Job) -> list[dict[str, Any]]:
    """Return a dict for each step of an import job, with `label`, `state`, `note` and `percent`.

    `state` is "wait", "run", "done", "fail" or "skip". `percent` is None if the total is unknown.
    """
    planned = _plan_steps(job)
    at = next((index for index, (word, _) in enumerate(planned) if word == _get_step(job)), -1)
    if at > 0 and _is_unread(job):
        at = 0
    complete = job.state == Job.State.DONE and bool(job.result.get("cluster"))
    to_come = "wait" if job.state in (Job.State.WAITING, Job.State.RUNNING) else "skip"
    steps = []
    for index, (word, label) in enumerate(planned):
        state = "done" if complete or index < at else to_come
        if index == at and not complete:
            state = AT.get(Job.State(job.state), "fail")
        steps.append({"label": label, "state": state, **_describe_progress(job, word, state)})
    return steps


def _get_step(job: Job) -> str:
    """Return the key in `STEPS` of the last reported stage, or "" if the job waits."""
    return _STEP_OF_STAGE.get(job.stage, "Reading")


def _plan_steps(job: Job) -> list[tuple[str, str]]:
    labels = dict(STEPS)
    if job.arguments.get("context"):
        labels["Reading"] = "Read the live cluster"
    if not job.arguments.get("anonymise"):
        del labels["Anonymising"]
    return list(labels.items())


def _is_unread(job: Job) -> bool:
    """Return whether the import reported errors and found no objects at all."""
    report = job.result.get("report", {})
    return bool(report.get("fault_count")) and not report["total"]["found"]


def _describe_progress(job: Job, word: str, state: str) -> dict[str, Any]:
    wrong = job.result.get("report", {}).get("fault_count", 0)
    if job.state == Job.State.CANCELLED and state == "skip" and word == _get_step(job):
        return {"note": "stopped here", "percent": None}
    if state != "run":
        return {"note": f"{wrong:,} invalid" if state == "fail" and wrong else "", "percent": None}
    if not job.total:
        return {"note": count(job.done, "object") if job.done else "", "percent": None}
    return {"note": f"{job.done:,} of {job.total:,}", "percent": 100 * job.done // job.total}


def describe_wait(job: Job) -> str:
    """Return a message about what a queued import job is waiting for, or "" if it has started."""
    return "" if _get_step(job) else job.stage
