"""The import page: who may, what is stored, and what is told."""

import gzip
import html
import io
import zipfile

import pytest
from django.contrib.auth.models import Permission, User
from django.test import Client
from django.utils.html import escape, strip_tags

from dashboard.imports.forms import free_name
from dashboard.templatetags.imports import highlight
from dashboard.templatetags.podium import describe_snapshot
from scheduler.manifests.checks.kinds import KUBECTL
from scheduler.models import Cluster, Job, Node, Pod
from scheduler.services.loading import import_jobs
from scheduler.services.loading.import_jobs import job_run
from tests.dashboard.imports.import_page import BAD, GOOD, a_file, browser, home, post, sent, user
from tests.scheduler.builders import a_cluster
from tests.scheduler.playing import is_keyed

pytestmark = [pytest.mark.django_db, pytest.mark.database_specific]

__all__ = ["browser", "home", "sent", "user"]


# --- who may ----------------------------------------------------------------------------------------------------------


def test_who_has_not_logged_in_is_asked_to():
    response = Client(SERVER_NAME="localhost").get("/import/")
    assert (response.status_code, response["location"]) == (302, "/login/?next=/import/")


@pytest.mark.parametrize("address", ["/import/", "/import/1/", "/import/1/state.json"])
def test_who_may_not_add_clusters_is_refused(address):
    browser = Client(SERVER_NAME="localhost")
    browser.force_login(User.objects.create_user("guest"))
    assert browser.get(address).status_code == 403
    assert browser.post("/import/", {"sample": "demo"}).status_code == 403
    assert not Job.objects.exists()


def test_form_needs_its_token(user):
    browser = Client(SERVER_NAME="localhost", enforce_csrf_checks=True)
    browser.force_login(user)
    assert browser.post("/import/", {"sample": "demo"}).status_code == 403


def test_jobs_of_others_are_not_there(browser):
    job = Job.objects.create(kind="import", user=User.objects.create_user("other"))
    assert browser.get(f"/import/{job.pk}/").status_code == 404
    assert browser.post(f"/import/{job.pk}/cancel/").status_code == 404


# --- what comes in ----------------------------------------------------------------------------------------------------


def test_page_shows_the_command_and_the_samples(browser):
    text = browser.get("/import/").content.decode()
    assert KUBECTL in html.unescape(strip_tags(text))
    assert text.count('name="sample"') == 8


def test_file_becomes_a_cluster(browser, home):
    job, response = post(browser, file=a_file(gzip.compress(GOOD.encode())), name="fresh")
    assert response["location"] == f"/import/{job.pk}/"
    assert not Cluster.objects.exists()
    job_run(job.pk)
    assert is_keyed("fresh")
    assert Node.objects.get().cluster.name == "fresh"
    text = browser.get(f"/import/{job.pk}/").content.decode()
    assert "imported: 1 object" in text
    assert 'href="/c/fresh/"' in text
    assert not any((home / "uploads").iterdir())
    for page, address in (("board", "/c/fresh/"), ("problems", "/c/fresh/problems/")):
        assert browser.get(f"/import/{job.pk}/?open={page}")["location"] == address


def test_the_board_shows_the_kinds_and_the_warnings_of_an_upload(browser):
    job, _ = post(browser, file=a_file())
    job_run(job.pk)
    job.refresh_from_db()

    def open_board(warnings):
        job.result["report"]["warnings"] = warnings
        job.save()
        return browser.get(f"/import/{job.pk}/?open=board", follow=True).text

    kinds = f'(<a href="/import/{job.pk}/">1 Node</a>)'
    assert f"imported: 1 object {kinds}.</p>" in open_board([])
    link = f'<a class="warn" href="/import/{job.pk}/">1 warning</a>'
    assert f"imported: 1 object {kinds}, with {link}." in open_board([{"message": "A field is unknown."}])
    job.arguments["sample"] = "shop"
    assert "<p data-spoken hidden>Cluster" in open_board([])


def test_event_names_who_imported(browser):
    job, _ = post(browser, file=a_file())
    job_run(job.pk)
    assert set(Cluster.objects.get().events.values_list("actor", flat=True)) == {"mira"}


def test_pasted_text_becomes_a_cluster(browser):
    job, _ = post(browser, text=GOOD)
    job_run(job.pk)
    assert Cluster.objects.get().name == "cluster"


@pytest.mark.slow
@pytest.mark.parametrize(("sample", "nodes"), [("demo", 60), ("gke-5-nodes", 5)])
def test_sample_becomes_a_cluster(browser, sample, nodes):
    job, response = post(browser, sample=sample)
    assert response["location"] == f"/import/{job.pk}/?open=board"
    job_run(job.pk)
    assert Node.objects.filter(cluster__name=sample).count() == nodes
    assert browser.get(response["location"])["location"] == f"/c/{sample}/"
    assert f'href="/c/{sample}/"' in browser.get(f"/import/{job.pk}/").content.decode()


def test_script_is_answered_in_json(browser):
    response = browser.post("/import/", {"file": a_file()}, headers={"accept": "application/json"})
    assert response.json() == {"ok": True, "url": f"/import/{Job.objects.get().pk}/"}
    refused = browser.post("/import/", {}, headers={"accept": "application/json"})
    assert refused.status_code == 400
    assert refused.json()["errors"]["file"][0]["message"] == "Choose a file, paste text, or pick a sample."


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("fields", "error"),
    [
        ({}, "Choose a file, paste text, or pick a sample."),
        ({"text": "  \n"}, "Choose a file, paste text, or pick a sample."),
        ({"text": GOOD, "name": "A b"}, "Use lower-case letters, digits and &#x27;-&#x27;"),
        ({"text": GOOD, "name": "taken"}, "Cluster taken already exists. Choose another name, or replace it."),
        ({"sample": "nonsense"}, "Select a valid choice. nonsense is not one of the available choices."),
    ],
)
def test_what_cannot_be_taken_is_told_beside_the_field(browser, fields, error):
    a_cluster(name="taken")
    job, response = post(browser, **fields)
    assert (job, response.status_code) == (None, 400)
    assert error in response.content.decode()


def test_file_beyond_the_limit_is_refused(browser, settings):
    settings.PODIUM_MAX_UPLOAD_MIB = 0
    _, response = post(browser, file=a_file())
    assert response.status_code == 400
    assert "This file is too large: at most 0 MiB." in response.content.decode()


@pytest.mark.parametrize(
    ("file_name", "name"),
    [
        ("My cluster.v2.yaml.gz", "my-cluster"),
        ("../../etc/passwd", "passwd"),
        ("日本.json", "cluster"),
        ("-.-", "cluster"),
        ("x" * 90, "x" * 55),
        ("taken.yaml", "taken-2"),
    ],
)
def test_name_comes_from_the_file(file_name, name):
    a_cluster(name="taken")
    assert free_name(file_name) == name


def test_replacing_is_deleting_and_needs_that_permission(browser):
    a_cluster(name="mine")
    job, response = post(browser, file=a_file(), name="mine", replace="on")
    assert (job, response.status_code) == (None, 400)
    assert "requires permission to delete clusters" in response.content.decode()
    job, _ = post(browser, file=a_file(), name="new", replace="on")
    a_cluster(name="new")
    job_run(job.pk)
    job.refresh_from_db()
    assert job.state == "failed"


def test_replacing_takes_the_place(browser, user):
    user.user_permissions.add(Permission.objects.get(codename="delete_cluster"))
    before = a_cluster(name="mine").pk
    job, _ = post(browser, file=a_file(), name="mine", replace="on")
    job_run(job.pk)
    assert Cluster.objects.get(name="mine").pk != before


@pytest.mark.parametrize(
    ("created", "label"), [("null", "Snapshot"), ("'2024-03-05T10:00:00Z'", "Snapshot of 5 Mar 2024")]
)
def test_a_snapshot_has_a_date_only_if_its_file_has_one(browser, created, label):
    text = f"apiVersion: v1\nkind: Node\nmetadata: {{name: a, creationTimestamp: {created}}}"
    job, _ = post(browser, file=a_file(text))
    job_run(job.pk)
    assert describe_snapshot(Cluster.objects.get()) == label


# --- what is wrong ----------------------------------------------------------------------------------------------------


def test_faults_are_shown_with_their_lines_and_nothing_is_stored(browser):
    job, _ = post(browser, file=a_file(BAD, "bad.yaml"))
    job_run(job.pk)
    text = browser.get(f"/import/{job.pk}/").content.decode()
    assert "Nothing was imported: 1 error in the file." in text
    assert "bad.yaml:14:3 " in text
    assert "  <mark>containers: []</mark>" in text
    assert '</b>" imported' not in text
    assert "Import the 1 valid object<" in text
    assert not Cluster.objects.exists()


def test_the_field_of_an_error_is_highlighted():
    fault = {"excerpt": [(3, "  requests: {cpu: 1, memory: 1m}")], "path": "spec.requests[memory]"}
    assert highlight(fault) == ("  requests: {cpu: 1, ", "memory: 1m", "}")


def test_the_valid_rest_is_imported_by_choice(browser, home):
    job, _ = post(browser, file=a_file(BAD))
    job_run(job.pk)
    response = browser.post(f"/import/{job.pk}/rest/")
    second = Job.objects.latest("pk")
    assert response["location"] == f"/import/{second.pk}/"
    job_run(second.pk)
    assert (Node.objects.count(), Pod.objects.count()) == (1, 0)
    assert "1 invalid object skipped" in browser.get(f"/import/{second.pk}/").content.decode()
    assert not any((home / "uploads").iterdir())


def test_an_unread_rest_is_named_and_not_said_to_lack_anything(browser):
    job, _ = post(browser, file=a_file(BAD.replace("containers: []", "containers: ]")))
    job_run(job.pk)
    offer = browser.get(f"/import/{job.pk}/").text
    address = browser.post(f"/import/{job.pk}/rest/")["location"]
    job_run(Job.objects.latest("pk").pk)
    assert Node.objects.count() == 1
    for text in (offer, browser.get(address).text):
        assert "An error stopped the reading" in text
        assert "No pods found" not in text
        assert "0 invalid objects" not in text


def test_an_archive_without_objects_names_its_files_and_their_format(browser):
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr("nodes.json", '{"selfLink": "/api/v1/nodes", "Items": [{"name": "a", "Spec": {}}]}')
        archive.writestr("notes.md", "text")
    job, _ = post(browser, file=a_file(content.getvalue(), "old.zip"))
    job_run(job.pk)
    text = " ".join(strip_tags(browser.get(f"/import/{job.pk}/").text).split())
    assert "old.zip/notes.md skipped: not a YAML or JSON file" in text
    assert "old.zip/nodes.json Lists in the internal format of an old kubectl" in text


def test_short_text_may_be_mended_in_place(browser):
    job, _ = post(browser, file=a_file(BAD), name="mended")
    job_run(job.pk)
    text = browser.get(f"/import/{job.pk}/").content.decode()
    assert "Import edited text" in text
    assert escape(BAD) in text
    again, _ = post(browser, text=BAD.replace("containers: []", "containers: [{name: main}]"), name="mended")
    job_run(again.pk)
    assert (Node.objects.count(), Pod.objects.count()) == (1, 1)


@pytest.mark.sweep
@pytest.mark.parametrize("content", [gzip.compress(BAD.encode()), BAD + "#" * (600 << 10)], ids=["gzip", "long"])
def test_other_files_are_not_offered_for_mending(browser, content):
    job, _ = post(browser, file=a_file(content))
    job_run(job.pk)
    text = browser.get(f"/import/{job.pk}/").content.decode()
    assert "1 error in the file" in text
    assert "Import edited text" not in text


def test_rest_of_a_good_file_is_not_imported_twice(browser, sent):
    job, _ = post(browser, file=a_file())
    job_run(job.pk)
    browser.post(f"/import/{job.pk}/rest/")
    assert Job.objects.count() == 1


def test_failure_of_podium_is_told_without_its_insides(browser, monkeypatch):
    def broken(*args, **kwargs):
        raise RuntimeError("secret detail")

    monkeypatch.setattr(import_jobs, "cluster_import", broken)
    job, _ = post(browser, file=a_file())
    job_run(job.pk)
    text = browser.get(f"/import/{job.pk}/").content.decode()
    assert "Import failed.<" in text
    assert "secret detail" not in text


def test_name_taken_meanwhile_is_told(browser):
    job, _ = post(browser, file=a_file(), name="mine")
    a_cluster(name="mine")
    job_run(job.pk)
    assert "Cluster &quot;mine&quot; already exists." in browser.get(f"/import/{job.pk}/").content.decode()


def test_an_excerpt_masks_all_but_known_kinds_and_versions(browser):
    job, _ = post(browser, file=a_file("stringData:\n  kind: hunter2\nkind: Secret\nmetadata: a: b\n"))
    job_run(job.pk)
    job.refresh_from_db()
    [fault] = job.result["report"]["faults"]
    assert [text for _, text in fault["excerpt"]] == ["  kind: <masked>", "kind: Secret", "metadata: <masked>"]
