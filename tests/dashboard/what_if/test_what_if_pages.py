"""The What-if pages, and the jobs behind them. Tasks run in the test's own thread."""

import json
from datetime import timedelta

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.utils import timezone

from scheduler import services, store
from scheduler.engine.errors import Invalid, Refused
from scheduler.models import Cluster
from scheduler.models.mirror import Mirror
from scheduler.models.what_if import WhatIfJob
from scheduler.services.accounts.restrictions import restrict_cluster
from scheduler.services.analyses import what_if, what_if_tasks
from scheduler.what_if.analysis import Analysis
from tests.dashboard.board.edits.forecasting import finish_run
from tests.dashboard.roles import create_user, log_in
from tests.dashboard.what_if.pages import PAGE, answer
from tests.dashboard.what_if.trying import try_case
from tests.scheduler.what_if_tasks import run_task, run_waiting_tasks
from tests.what_if.manifests import ZONE, deployment, zoned_nodes

pytestmark = pytest.mark.django_db


def start(cluster, **fields):
    return what_if.start_job(cluster, what_if.parse_question({"kind": "outage", "each": ZONE, **fields}))


@pytest.mark.slow
def test_a_job_has_a_task_per_domain_and_seed_and_gives_the_commands_answer(cluster, operator):
    job = start(cluster)
    assert what_if.get_progress(job) == {"done": 0, "total": 3, "stage": "Waiting for a worker"}
    run_task(job.tasks.first().pk)
    assert operator.get(f"{PAGE}{job.pk}/progress.json").json() | {"stage": ""} == {
        "finished": False, "done": 1, "total": 7, "stage": "",
    }  # fmt: skip
    run_waiting_tasks(job.pk)
    direct = Analysis(store.state_at(cluster.pk), what_if.parse_question({"kind": "outage", "each": ZONE})).answer()
    result = operator.get(f"{PAGE}{job.pk}/result.json").json()
    assert (result["verdict"], result["summary"]) == ("fails", direct.summary)
    page = operator.get(f"{PAGE}{job.pk}/")
    heatmap = page.context["answer"].panels[0].chart.table
    assert heatmap.rows[0] == ["Pod default/bare", "unaffected 1/1", "down 0/1", "unaffected 1/1"]
    assert Cluster.objects.get(pk=cluster.pk).seq == cluster.seq
    operator.post(f"{PAGE}{job.pk}/rerun/", {"domain": "c"})
    alone = WhatIfJob.objects.latest("pk")
    run_waiting_tasks(alone.pk)
    operator.post(f"{PAGE}{alone.pk}/try/")
    assert [node.name for node in store.state_at(cluster.pk).objects("Node") if node.taints] == ["c1"]


def test_two_moments_are_compared_at_a_permanent_address(cluster, operator):
    services.objects_delete(cluster.pk, [("Pod", "default", "bare")])
    unsettled = operator.get(f"{PAGE}compare/", {"base_event": cluster.seq}, follow=True)
    assert unsettled.context["result"].verdict == "unknown"
    finish_run(run := Cluster.objects.get(pk=cluster.pk))
    seq = run.seq
    response = operator.get(f"{PAGE}compare/", {"base_event": cluster.seq}, follow=True)
    assert response.redirect_chain[0][0].endswith(f"?base=shop&base_event={cluster.seq}&event={seq}")
    assert (response.context["result"].verdict, "removes default/bare" in response.text) == ("ok", True)
    assert operator.get(f"{PAGE}compare/", {"base_event": seq + 1}).status_code == 404
    services.cluster_create("hidden", zoned_nodes())
    create_user("tim", "team")
    restrict_cluster("hidden", ["team"])
    assert operator.get(f"{PAGE}compare/", {"base": "hidden"}).status_code == 404


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"kind": "outage", "selector": "pool=<b>"}, "Nodes: "),
        ({"kind": "drain", "selector": "a1 z9"}, "z9&quot; not found"),
        ({"kind": "drain", "selector": "a1", "surge": "-1"}, "whole number"),
        ({"kind": "apply", "manifest": "kind: [unclosed"}, "manifest:2"),
        ({"kind": "apply"}, "manifest is required"),
        ({"kind": "profile", "to": "kind: Other"}, "Configuration: "),
        ({"kind": "profile", "to": "kind: Other\nprofiles: a: b"}, "Configuration: Line 2: malformed YAML"),
    ],
)
def test_a_bad_question_is_refused_and_keeps_the_form(cluster, operator, fields, message):
    response = operator.post(f"{PAGE}start/", fields)
    assert (response.status_code, WhatIfJob.objects.count()) == (400, 0)
    assert message in response.text
    assert "pool=<b>" not in response.text
    assert fields.get("manifest", "") in response.text


@pytest.mark.parametrize(
    "data", [{}, {"kind": "drain", "surge": "1"}, {"kind": "scale-down", "like": ["a1"]}, {"x": 1}]
)
def test_a_malformed_question_is_invalid(data):
    with pytest.raises(Invalid):
        what_if.parse_question(data)


@pytest.mark.slow
def test_a_viewer_can_ask_a_mirror_but_sees_no_sensitive_value(cluster):
    Mirror.objects.create(cluster=cluster)
    release, viewer = deployment("api", 1), log_in(create_user("vera", "viewer"))
    release["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "TOKEN", "value": "canary"}]
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "stringData": {"a": "private"}}
    job = answer(
        viewer,
        kind="apply",
        file=SimpleUploadedFile("r.yaml", f"{json.dumps(release)}\n---\n{json.dumps(secret)}".encode()),
    )
    page = viewer.get(f"{PAGE}{job.pk}/").text
    assert (job.verdict, "TOKEN" in page, ">Try<" in page) == ("ok", True, False)
    assert "canary" not in page + json.dumps(what_if.describe_job(job))
    assert "private" not in json.dumps(job.question)
    assert viewer.post(f"{PAGE}{job.pk}/try/").status_code == 403


def test_a_cancelled_job_runs_no_further_task(cluster, operator):
    job = start(cluster)
    first, second = job.tasks.values_list("pk", flat=True)[:2]
    run_task(first)
    assert log_in(create_user("vera", "viewer")).post(f"{PAGE}{job.pk}/cancel/").status_code == 403
    assert "was cancelled" in operator.post(f"{PAGE}{job.pk}/cancel/", follow=True).text
    run_task(second)
    assert job.tasks.get(pk=second).attempt == 0
    with pytest.raises(Refused, match="no result"):
        try_case(what_if.get_job(cluster, job.pk))


@pytest.mark.parametrize(("attempt", "state"), [(1, "done"), (what_if_tasks.MAX_ATTEMPTS, "failed")])
def test_the_task_of_a_lost_worker_is_retried_but_not_for_ever(cluster, monkeypatch, attempt, state):
    monkeypatch.setattr(what_if_tasks, "alive", lambda role: False)
    job = start(cluster, each="", nodes=["a1"], seeds=1)
    job.tasks.update(state="running", attempt=attempt)
    run_waiting_tasks(what_if.get_job(cluster, job.pk).pk)
    assert not what_if.get_job(cluster, job.pk).is_finished
    job.tasks.update(heard=timezone.now() - timedelta(minutes=1))
    run_waiting_tasks(what_if.get_job(cluster, job.pk).pk)
    assert what_if.get_job(cluster, job.pk).state == state


def test_unfinished_jobs_are_limited(cluster):
    for _ in range(what_if.MAX_UNFINISHED_JOBS):
        start(cluster)
    with pytest.raises(Refused, match="unfinished"):
        start(cluster)


def upload_files(**texts):
    return [SimpleUploadedFile(f"{name}.yaml", text.encode()) for name, text in texts.items()]


def test_a_release_of_several_files_shows_the_line_of_an_error_and_can_be_edited(cluster, operator):
    good, bad = json.dumps(deployment("one", 1)), "kind: Pod\n<<<<<<< <b>\nmetadata: {}\n"
    response = operator.post(f"{PAGE}start/", {"kind": "apply", "file": upload_files(one=good, two=bad)})
    [fault] = response.context["form"]["report"]["faults"]
    assert (fault["file"], dict(fault["excerpt"])[2]) == ("two.yaml", "<<<<<<< <b>")
    assert "< <b>" not in response.text
    other = json.dumps(deployment("two", 1))
    edited = response.context["form"]["manifest"].replace(bad, other)
    for fields in ({"manifest": edited}, {"file": upload_files(one=good, two=other)}):
        assert operator.post(f"{PAGE}start/", {"kind": "apply", **fields}).status_code == 302
        objects = WhatIfJob.objects.first().question["release"]["objects"]
        assert [manifest["metadata"]["name"] for manifest in objects] == ["one", "two"]


def test_a_release_that_is_both_pasted_and_uploaded_is_checked_whole(cluster, operator):
    fields = {"manifest": json.dumps(deployment("one", 1)), "file": upload_files(two=json.dumps(deployment("two", 1)))}
    assert operator.post(f"{PAGE}start/", {"kind": "apply", **fields}).status_code == 302
    objects = WhatIfJob.objects.first().question["release"]["objects"]
    assert [manifest["metadata"]["name"] for manifest in objects] == ["one", "two"]
