"""A failure has its own age, and its workload has a row."""

import pytest

from tests.diagnosis.objects import HOUR, assigned, build, condition, exited, node, waiting, workload

OLD = 120 * HOUR
UNREADY = [condition("Ready", "False", age=600)]


@pytest.mark.parametrize(
    ("failing", "title", "seconds"),
    [
        (assigned(age=OLD, container=exited(255, age=240)), "has crashed", 240),
        (assigned(age=OLD, container=exited(137, "OOMKilled", age=240)), "runs out of memory", 240),
        (assigned(age=600, container=exited(1)), "keeps crashing", 30),
        (waiting("CrashLoopBackOff", age=OLD, container=exited(1), more=UNREADY), "keeps crashing", 600),
    ],
)
def test_a_crash_is_not_as_old_as_its_pod(diagnose, failing, title, seconds):
    (finding,) = diagnose([node(), failing])[1]["findings"]
    assert (finding["title"], finding["age_seconds"]) == (f"Pod default/web {title}", seconds)


CRON_JOB = build(
    "batch/v1", "CronJob", "nightly", spec={"schedule": "0 0 * * *", "jobTemplate": {"spec": workload("Job")["spec"]}}
)


@pytest.mark.parametrize(("owner", "reason"), [(None, "BackoffLimitExceeded"), (CRON_JOB, "DeadlineExceeded")])
def test_a_failed_job_has_a_row_but_no_pending_pod(diagnose, owner, reason):
    job = workload(
        "Job", owner=owner, status={"failed": 1, "conditions": [condition("Failed", "True", reason, age=60)]}
    )
    status, report = diagnose([node(), assigned("other"), job, *filter(None, [owner])], "--fail-on", "pending")
    assert [(row["outcome"], row["health"]) for row in report["problems"]] == [("failed", "failed")]
    assert status == 0
