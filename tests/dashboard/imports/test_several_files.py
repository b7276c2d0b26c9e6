"""Every field for files takes all that it is sent, or refuses them."""

import errno
import gzip
import json
from pathlib import Path

import pytest
from django.urls import reverse

from dashboard.imports import forms
from scheduler.models import Job, Node, UploadChunk
from scheduler.services.accounts.tokens import create_api_token
from scheduler.services.loading import import_jobs, uploads
from tests.dashboard.imports.import_page import BAD, a_file, browser, home, post, sent, user
from tests.scheduler.builders import a_cluster, a_node

__all__ = ["browser", "home", "sent", "user"]
pytestmark = [pytest.mark.django_db, pytest.mark.database_specific]
OTHER = json.dumps(a_node("n2"))


@pytest.fixture(params=["page", "script", "api"])
def send(request, browser, user):
    path, headers = "/import/", {}
    if request.param == "script":
        headers = {"Accept": "application/json"}
    if request.param == "api":
        path, headers = "/api/v1/imports", {"Authorization": f"Bearer {create_api_token(user, 'test')[1]}"}
    return lambda *files, **fields: browser.post(path, {"name": "shop", "file": files, **fields}, headers=headers)


def import_nodes():
    import_jobs.job_run(Job.objects.latest("pk").pk)
    return sorted(Node.objects.values_list("name", flat=True))


def test_files_of_one_name_are_all_imported_and_then_deleted(send, home):
    send(a_file(), a_file(gzip.compress(OTHER.encode())))
    assert not import_jobs.is_small(Job.objects.get().pk)
    assert import_nodes() == ["n1", "n2"]
    assert [*(home / "uploads").iterdir(), *UploadChunk.objects.all()] == []


def test_the_size_limit_is_on_the_sum(send, settings):
    settings.PODIUM_MAX_UPLOAD_MIB = 1
    response = send(a_file(" " * forms.MIB), a_file())
    assert response.status_code == 400
    assert "at most 1 MiB in all" in response.text


def test_too_many_files_are_refused_with_the_limit(send):
    response = send(*(a_file() for _ in range(101)))
    assert response.status_code == 400
    assert "Too many files: at most 100" in response.text


@pytest.mark.parametrize("send", ["api"], indirect=True)
def test_a_file_in_an_unknown_field_is_refused(send):
    assert send(a_file(), file2=a_file()).json()["details"][0]["field"] == "file2"


def test_pasted_text_is_imported_with_the_files(browser):
    post(browser, file=a_file(), text=OTHER)
    assert import_nodes() == ["n1", "n2"]


def test_an_error_quotes_its_own_file_and_a_retry_keeps_the_others(browser):
    job, response = post(browser, file=[a_file(BAD, "a.yaml"), a_file(OTHER + "\n" * 20, "a.yaml")])
    assert import_nodes() == []
    page = browser.get(response.url)
    assert "a.yaml, a (2).yaml" in page.text
    assert "containers" in str(page.context["report"]["faults"][0]["excerpt"])
    assert "Edit and retry" not in page.text
    browser.post(reverse("import-rest", args=[job.pk]))
    assert import_nodes() == ["n1", "n2"]


def test_a_job_that_lost_one_file_imports_nothing(browser):
    job, _ = post(browser, file=[a_file(), a_file(OTHER)])
    uploads.delete_upload(Path(job.arguments["more_files"][0]["file"]))
    assert import_nodes() == []
    assert not import_jobs.has_file(job)


def test_a_full_disk_keeps_no_file(browser, home, monkeypatch):
    def store_one(chunks):
        if any(uploads.get_directory().iterdir()):
            raise OSError(errno.ENOSPC, "full")
        return uploads.store_upload(chunks)

    monkeypatch.setattr(forms, "store_upload", store_one)
    with pytest.raises(OSError, match="full"):
        post(browser, file=[a_file(), a_file()])
    assert list((home / "uploads").iterdir()) == []


def test_the_messages_of_all_files_are_drawn(browser):
    files = [a_file(f"0/1 nodes are available: 1 Insufficient {name}.") for name in ("cpu", "memory")]
    text = post(browser, file=files)[1].text
    assert "lacks cpu" in text
    assert "lacks memory" in text


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("path", "field", "data"),
    [
        ("/learn/new/", "file", {}),
        ("/c/{}/scenario/", "file", {"form": "scenario"}),
        ("/c/{}/what-if/start/", "scenario", {"kind": "profile", "method": "scenario", "preset": "default"}),
    ],
)
def test_a_field_for_one_file_refuses_two(admin_client, path, field, data):
    response = admin_client.post(path.format(a_cluster().name), {field: [a_file(), a_file()], **data})
    assert response.status_code == 400
    assert "expected one file, but got 2" in response.text.lower()


@pytest.mark.parametrize("path", ["/learn/new/", "/c/{}/scenario/"])
def test_a_form_for_one_document_refuses_a_text_beside_a_file(admin_client, path):
    response = admin_client.post(path.format(a_cluster().name), {"form": "scenario", "text": "[]", "file": a_file()})
    assert (response.status_code, "not both" in response.text) == (400, True)
