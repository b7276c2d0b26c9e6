"""The login link that `up` prints."""

from datetime import timedelta

import pytest
from django.contrib.auth import get_user
from django.contrib.auth.models import User
from django.contrib.sessions.models import Session
from django.test import Client
from django.utils import timezone

from scheduler.management.bootstrap import create_admin_token
from scheduler.services.accounts.login_links import create_token
from tests.scheduler.builders import a_cluster


@pytest.fixture
def token(db, plain_static, settings):
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    User.objects.create_superuser("admin", password="x")
    return create_admin_token()


def logs_in(token):
    client = Client()
    page = client.get("/login/link/", {"token": token}, follow=True)
    logged_in = get_user(client).is_authenticated
    assert ("has expired or was already used" in page.text) != logged_in
    return logged_in


def test_the_link_works_once(token):
    assert logs_in(token)
    assert not logs_in(token)


def test_opening_it_again_while_logged_in_leads_home(token):
    client = Client()
    assert [client.get("/login/link/", {"token": token}).url for _ in range(2)] == ["/", "/"]


@pytest.mark.parametrize(("minutes", "works"), [(9, True), (10, False)])
def test_the_link_expires(token, monkeypatch, minutes, works):
    later = timezone.now() + timedelta(minutes=minutes)
    monkeypatch.setattr(timezone, "now", lambda: later)
    assert logs_in(token) == works


def test_a_restart_revokes_the_earlier_link(token):
    newer = create_admin_token()
    assert not logs_in(token)
    assert logs_in(newer)


@pytest.mark.parametrize("change", [{"is_active": False}, {"password": "another"}])
def test_changing_the_account_revokes_the_link(token, change):
    User.objects.update(**change)
    assert not logs_in(token)


def test_an_inactive_admin_gets_no_link(token):
    User.objects.update(is_active=False)
    assert create_admin_token() == ""


def test_wrong_tokens_and_head_requests_do_not_use_up_the_link(token):
    for wrong in ("", "\0ü", token[:-1], Session.objects.get().session_key):
        assert not logs_in(wrong)
    assert Client().head("/login/link/", {"token": token}).status_code == 405
    assert logs_in(token)


def test_the_link_leads_to_the_demo_until_there_is_another_cluster(client, admin_user):
    for name, target in (("rollout", "/"), ("demo", "/c/demo/"), ("tour", "/c/tour/"), ("mine", "/")):
        a_cluster(name=name)
        assert client.get("/login/link/", {"token": create_token(admin_user)}).url == target
