"""A form that is sent after its session has ended leads back to its page, and one that is sent twice acts once."""

import re
from datetime import timedelta
from urllib.parse import parse_qs, urlsplit

import pytest
from django.contrib.sessions.models import Session
from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client
from django.urls import get_resolver
from django.utils import timezone

from dashboard.submissions import ALREADY_SENT, CREATING_VIEWS
from scheduler.models import Case, Cluster, Job, Node
from scheduler.models.access import ApiToken
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db


@pytest.fixture
def ann():
    """A browser that is logged in."""
    a_cluster(nodes=1, pods=1, bound=0, name="demo")
    client = Client(enforce_csrf_checks=True, SERVER_NAME="localhost", headers={"accept": "text/html,*/*;q=0.8"})
    client.force_login(create_user("ann", "admin"))
    return client


def open_form(client, address):
    """Return a function that submits the page's form."""
    token = re.search(r'name="csrfmiddlewaretoken" value="(\w+)"', client.get(address).text)[1]
    headers = {"referer": f"http://localhost{address}"}
    return lambda **fields: client.post(address, {"csrfmiddlewaretoken": token, **fields}, headers=headers)


def expire_sessions():
    Session.objects.update(expire_date=timezone.now() - timedelta(seconds=1))


@pytest.mark.parametrize("address", ["/c/demo/edit/", "/admin/scheduler/node/add/?cluster=demo"])
def test_a_form_of_an_expired_session_saves_nothing_and_leads_back(ann, address):
    submit = open_form(ann, address)
    expire_sessions()
    login = submit(description="my-input").url
    assert parse_qs(urlsplit(login).query) == {"next": [f"{address}#unsaved"]}
    assert "Your session has ended, so nothing was saved." in ann.get(login).text
    assert Cluster.objects.get().description != "my-input"
    ann.force_login(create_user("bob", "admin"))
    assert ann.get(login).url == f"{address}#unsaved"


@pytest.mark.parametrize("referrer", ["http://example.com/c/demo/edit/", "http://localhost//example.com/"])
def test_only_a_page_of_this_site_is_returned_to(browser, referrer):
    assert browser.post("/import/", headers={"referer": referrer}).url == "/login/?next=/"


def test_a_form_from_before_the_last_login_leads_back(ann):
    submit = open_form(ann, "/c/demo/edit/")
    ann.cookies["csrftoken"] = "a" * 32
    page = submit(description="my-input")
    assert (page.status_code, "Nothing was saved" in page.text) == (403, True)
    assert page.context["links"] == (("/login/?next=%2Fc%2Fdemo%2Fedit%2F%23unsaved", "Return to the form"),)


def test_an_upload_of_an_expired_session_is_told_so(browser):
    answer = browser.post("/import/", headers={"accept": "application/json"})
    assert (answer.status_code, "nothing was saved" in answer.json()["error"]) == (403, True)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("address", "fields", "model"),
    [
        ("/tokens/", {"name": "ci", "days": 7}, ApiToken),
        ("/c/demo/case/", {"ask": "where", "pod": "default/web-0"}, Case),
        ("/c/demo/branch/", {"form": "branch"}, Cluster),
        ("/c/demo/nodes/node-0/clone/", {"copies": 1}, Node),
    ],
)
def test_a_repeated_form_acts_once_and_a_new_page_acts_again(ann, address, fields, model):
    submit, before = open_form(ann, address), model.objects.count()
    first, second = submit(**fields), submit(**fields)
    assert (model.objects.count(), second.url) == (before + 1, first.get("Location", address))
    assert ALREADY_SENT in ann.get(second.url).text
    open_form(ann, address)(**fields)
    assert model.objects.count() == before + 2


def test_a_refused_form_and_one_with_other_input_are_no_repeats(ann):
    submit = open_form(ann, "/tokens/")
    assert [submit(name=name, days=7).status_code for name in ("", "", "a", "b")] == [400, 400, 200, 200]


def test_a_file_with_other_content_is_no_repeat(ann, monkeypatch):
    started = []
    monkeypatch.setattr("dashboard.imports.forms.store_upload", lambda chunks: started.append(b"".join(chunks)))
    monkeypatch.setattr("scheduler.services.loading.import_jobs.import_start", lambda *_, **__: Job(pk=1))
    submit = open_form(ann, "/import/")
    for content in (b"kind: A", b"kind: A", b"kind: B"):
        submit(file=SimpleUploadedFile("a.yaml", content))
    assert started == [b"kind: A", b"kind: B"]


def test_every_creating_view_exists():
    root = get_resolver()
    names = {*root.reverse_dict, *(f"admin:{name}" for name in root.namespace_dict["admin"][1].reverse_dict)}
    assert names >= CREATING_VIEWS
