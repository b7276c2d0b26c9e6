"""A failure has its own age, and its workload has a row."""

import pytest

from tests.diagnosis.objects import HOUR, ago, assigned, build, condition, exited, node, waiting, workload

OLD = 120 * HOUR
AGENT = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent", "uid": "agent"}}
UNREADY = [condition("Ready", "False", age=600)]


@pytest.mark.parametrize(
    ("failing", "title", "seconds"),
    [
        (assigned(age=OLD, container=exited(255, age=240)), "has crashed", 240),
        (assigned(age=OLD, container=exited(137, "OOMKilled", age=240)), "runs out of memory", 240),
        (assigned(age=600, container=exited(1)), "keeps crashing", 30),
        (waiting("CrashLoopBackOff", age=OLD, container=exited(1), more=UNREADY), "keeps crashing", 600),
        (assigned(age=OLD, container=exited(1, restarts=18)), "has crashed", 30),
    ],
)
def test_a_crash_is_not_as_old_as_its_pod(diagnose, failing, title, seconds):
    (finding,) = diagnose([node(), failing])[1]["findings"]
    assert (finding["title"], finding["age_seconds"]) == (f"Pod default/web {title}", seconds)


@pytest.mark.parametrize(("restarts", "seconds"), [(7, 600), (18, HOUR + 30), (3000, OLD)])
def test_a_crash_loop_is_as_old_as_its_restarts_show(diagnose, restarts, seconds):
    looping = waiting("CrashLoopBackOff", age=OLD, container=exited(1, restarts=restarts), more=UNREADY)
    (finding,) = diagnose([node(), looping])[1]["findings"]
    assert finding["age_seconds"] == seconds


@pytest.mark.parametrize(
    ("pod_age", "restarts", "exit_age", "codes"),
    [(OLD, 600, 540, ["crash"]), (OLD, 600, HOUR, []), (OLD, 5, 540, []), (720, 5, 540, [])],
    ids=["slow loop", "recovered", "rare", "only while starting"],
)
def test_a_ready_pod_is_a_problem_while_its_next_crash_is_due(diagnose, pod_age, restarts, exit_age, codes):
    ready = assigned(age=pod_age, container=exited(137, restarts=restarts, age=exit_age))
    assert [finding["code"] for finding in diagnose([node(), ready])[1]["findings"]] == codes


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


@pytest.mark.parametrize(("ran", "seconds"), [(60, 12 * 360), (720, 12 * 720), (2 * HOUR, HOUR), (2 * OLD, HOUR)])
def test_a_crash_loop_is_older_if_each_run_takes_a_while(diagnose, ran, seconds):
    container = exited(1, restarts=18)
    container["lastState"]["terminated"]["startedAt"] = ago(30 + ran)
    (finding,) = diagnose([node(), waiting("CrashLoopBackOff", age=OLD, container=container, more=UNREADY)])[1][
        "findings"
    ]
    assert finding["age_seconds"] == seconds + 30


@pytest.mark.parametrize(
    ("owner", "text"), [(None, "It still runs 1 pod"), (AGENT, "It runs only DaemonSet or static pods")]
)
def test_a_cordoned_node_with_a_daemon_is_not_empty(diagnose, owner, text):
    cordoned = node() | {"spec": {"unschedulable": True}}
    findings = diagnose([cordoned, assigned("running", owner, phase="Running", ready=True)])[1]["findings"]
    assert any(text in link["text"] for finding in findings for link in finding["chain"])


@pytest.mark.parametrize(("scheduled", "source"), [("True", "reported"), ("False", "simulated")])
def test_the_node_of_a_pod_that_the_cluster_had_pending_is_simulated(diagnose, scheduled, source):
    down = node() | {"status": {**node()["status"], "conditions": [condition("Ready", "False", age=HOUR)]}}
    findings = diagnose([down, assigned(ready=False, more=[condition("PodScheduled", scheduled, age=HOUR)])])[1][
        "findings"
    ]
    assert [link["source"] for link in findings[0]["chain"] if " is on " in link["text"]] == [source]
