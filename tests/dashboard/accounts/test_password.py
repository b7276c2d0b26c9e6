"""Any user who has a password can change it."""

import pytest
from django.contrib.auth.models import User

from tests.dashboard.roles import create_user, log_in

pytestmark = pytest.mark.django_db
OLD, NEW = "only-for-tests-1", "only-for-tests-2"


def post_change(client, old=OLD, new=NEW):
    return client.post("/password/", {"old_password": old, "new_password1": new, "new_password2": new})


def test_a_user_without_a_role_changes_it_and_ends_only_the_other_sessions():
    user = User.objects.create_user("ben", password=OLD)
    client, other = log_in(user), log_in(user)
    assert 'href="/password/"' in client.get("/").text
    assert "too short" in post_change(client, new="short").text
    assert post_change(client).url == "/"
    assert User.objects.get().check_password(NEW)
    assert [one.get("/password/").status_code for one in (client, other)] == [200, 302]


def test_guesses_of_the_old_password_are_limited(settings):
    settings.PODIUM_LOGIN_ATTEMPTS = 1
    client = log_in(User.objects.create_user("ben", password=OLD))
    assert post_change(client, old="wrong").status_code == 400
    assert "Too many" in post_change(client).text


def test_a_user_without_a_password_is_offered_none():
    client = log_in(create_user("ben"))
    assert 'href="/password/"' not in client.get("/").text
    assert post_change(client).status_code == 403
