"""Profiles compared over time through the page, the API and the command."""

import json

import msgspec
import pytest
import yaml
from django.core.files.uploadedfile import SimpleUploadedFile
from django.core.management import CommandError
from django.urls import reverse

from dashboard.profiles.presets import list_presets
from scheduler import services, store
from scheduler.models import Cluster, Node
from scheduler.models.what_if import WhatIfJob
from scheduler.what_if.over_time.contenders import list_contenders
from scheduler.what_if.question import Question
from tests.dashboard.roles import ApiClient, create_user, log_in
from tests.scheduler.commands import run
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.what_if.arrival_inputs import HEADER
from tests.what_if.manifests import PACKING, pod

pytestmark = [pytest.mark.django_db, pytest.mark.usefixtures("plain_static", "cluster")]
START = "/c/shop/what-if/start/"
FORM = {"kind": "profile", "method": "scenario", "restarts": 3, "strategy": "MostAllocated", "preset": "headroom"}
TRACE = HEADER + "a,0,60,1,1Gi,0,\nb,30,60,1,1Gi,0.5,\n"


def finish_job():
    job = WhatIfJob.objects.latest("pk")
    run_waiting_tasks(job.pk)
    job.refresh_from_db()
    return job


@pytest.mark.slow
def test_a_job_has_a_task_per_profile_and_seed_and_agrees_with_the_command(admin_user, admin_client, capsys, tmp_path):
    body = {"kind": "profile", "restarts": 1, "seeds": 2, "to": ["Bin packing", json.dumps(PACKING)]}
    assert ApiClient(admin_user).send("/clusters/shop/what-if", body).status_code == 202
    job = finish_job()
    assert job.tasks.count() == 6
    (tmp_path / "Custom.json").write_text(json.dumps(PACKING))
    arguments = ["what_if", "profile", "--cluster=shop", "--restarts=1", "--save-profiles", tmp_path, "-o", "json"]
    printed = run(capsys, *arguments, "--seeds=2", "--to=bin-packing", "--to", tmp_path / "Custom.json").out
    assert json.loads(printed)["sides"] == job.result["sides"]
    download = admin_client.get(f"/c/shop/what-if/{job.pk}/profile.yaml?name=Custom").getvalue()
    assert download == (tmp_path / "Custom.yaml").read_bytes()
    assert yaml.safe_load(download) == PACKING
    (tmp_path / "current.yaml").write_text("mine")
    with pytest.raises(CommandError, match="exists already"):
        run(capsys, *arguments, "--seeds=1", "--to=headroom")


@pytest.mark.slow
def test_an_uploaded_trace_is_played_kept_and_tried(operator):
    operator.post(START, FORM | {"seeds": 1, "scenario": SimpleUploadedFile("day.csv", TRACE.encode("utf-16"))})
    job = finish_job()
    assert "GPU shares are rounded up" in operator.get(f"/c/shop/what-if/{job.pk}/").text
    assert operator.get(f"/c/shop/what-if/?edit={job.pk}").context["profile_form"]["chosen"] == ["headroom"]
    operator.post(START, FORM | {"seeds": 1, "edit": job.pk, "keep": "scenario"})
    assert WhatIfJob.objects.exclude(pk=job.pk).get().question == job.question
    operator.post(f"/c/shop/what-if/{job.pk}/try/", {"profile": "headroom"})
    with store.reading(Cluster.objects.get(name="shop").pk) as state:
        assert [step.name for _, step in state.agenda.steps()] == ["a", "b"]
        assert state.configuration == job.result["sides"][1]["configuration"]


@pytest.mark.slow
def test_a_comparison_without_a_placement_recommends_and_plots_nothing(operator):
    trace = SimpleUploadedFile("huge.csv", f"{HEADER}huge,0,60,999,1Gi,0,\n".encode())
    operator.post(START, FORM | {"seeds": 1, "scenario": trace})
    address = f"/c/shop/what-if/{finish_job().pk}/"
    page = operator.get(address).text
    assert "nothing to compare" in page
    assert "recommended" not in page


@pytest.mark.slow
def test_a_scenarios_values_stay_private_and_its_edits_keep_unread_fields(admin_user, admin_client):
    secret = pod("secret")
    secret["spec"]["containers"][0]["env"] = [{"name": "KEY", "value": "hunter2"}]
    cordon = {"at": "1s", "action": "cordon", "object": {"kind": "Node", "metadata": {"name": "a1"}}}
    body = {
        "kind": "profile",
        "to": "default",
        "seeds": 1,
        "scenario": json.dumps([cordon, {"at": "2s", "object": secret}]),
    }
    assert "hunter2" not in ApiClient(admin_user).send("/clusters/shop/what-if", body).text
    job = finish_job()
    reader = log_in(create_user("vera", "viewer"))
    assert "masked values" in reader.post(START, FORM | {"edit": job.pk, "keep": "scenario"}).context["form"]["error"]
    admin_client.post(f"/c/shop/what-if/{job.pk}/try/", {"profile": job.result["sides"][1]["name"]})
    cluster = Cluster.objects.get()
    services.clock_advance(cluster.pk, cluster.now_us + 1_500_000)
    manifest = Node.objects.get(cluster=cluster, name="a1").manifest
    assert (manifest["spec"]["unschedulable"], manifest["status"]["nodeInfo"]["osImage"]) == (True, "kept")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"to": "headroom"}, "needs restarts or a scenario"),
        ({"restarts": 1, "to": "packing"}, "expected a configuration or a preset"),
        ({"restarts": 1, "to": ["headroom"] * 8}, "no more than 7 times"),
        ({"restarts": 1, "scenario": TRACE}, "cannot be combined"),
        ({"scenario": TRACE + "c,soon,1,1,1Gi,0,\n"}, "scenario:4"),
    ],
)
def test_a_bad_question_is_refused(admin_user, fields, message):
    response = ApiClient(admin_user).send("/clusters/shop/what-if", {"kind": "profile", **fields})
    assert response.status_code == 400
    assert message in response.text


@pytest.mark.slow
def test_the_current_profile_has_scores_too(admin_user, admin_client):
    ApiClient(admin_user).send(
        "/clusters/shop/what-if", {"kind": "profile", "restarts": 1, "seeds": 1, "to": "default"}
    )
    job = finish_job()
    current, compared = job.result["sides"]
    assert current["workload"] == compared["workload"]
    assert "Scores of Current" in admin_client.get(f"/c/shop/what-if/{job.pk}/").text
    assert admin_client.get(reverse("what-if-heatmap", args=("shop", job.pk)), {"name": "current"}).json()


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("preset", "changes", "title"),
    [
        ("Bin packing", {}, "Bin packing"),
        ("Packing with headroom", {}, "Packing with headroom"),
        ("Spreading", {}, "Spreading"),
        ("Default", {}, "Default"),
        ("Bin packing", {"percentage": "37"}, "Custom"),
    ],
)
def test_a_preset_that_is_tried_on_all_pods_keeps_its_title(operator, preset, changes, title):
    cluster = Cluster.objects.get()
    services.settings_change(cluster.pk, PACKING)
    fields = next(one.fields for one in list_presets() if one.name == preset)
    fields |= {name: text for part, text in changes.items() for name in fields if part in name}
    form = {f"0-{name}": text for name, text in fields.items() if text}
    operator.post("/c/shop/profiles/", form | {"try": "pods"})
    with store.reading(cluster.pk) as state:
        contenders = list_contenders(state, msgspec.convert(WhatIfJob.objects.get().question, Question))
    assert [(one.name, one.title) for one in contenders[1:]] == [("Custom", title)]
