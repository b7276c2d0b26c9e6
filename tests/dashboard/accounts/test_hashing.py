"""A password is hashed without a database connection, so that simultaneous logins leave the pool to other requests."""

import pytest
from django.contrib.auth import hashers
from django.contrib.auth.models import User
from django.db import connection
from django.urls import reverse

from config.settings import PASSWORD_HASHERS
from scheduler.models.access import LoginCounter

pytestmark = pytest.mark.django_db(transaction=True)
RIGHT, NEW = "a-right-password", "quite-another-secret"
ITERATIONS = 10


@pytest.fixture
def connected(settings, monkeypatch):
    """For each hash, whether a connection was open."""
    settings.PASSWORD_HASHERS = PASSWORD_HASHERS
    states, pbkdf2 = [], hashers.pbkdf2

    def record(*args, **kwargs):
        states.append(connection.connection is not None)
        return pbkdf2(*args, **kwargs)

    monkeypatch.setattr("dashboard.passwords.Hasher.iterations", ITERATIONS)
    monkeypatch.setattr(hashers, "pbkdf2", record)
    return states


def create_user(connected, iterations=ITERATIONS):
    password = hashers.PBKDF2PasswordHasher().encode(RIGHT, "s" * 22, iterations)
    connected.clear()
    return User.objects.create(username="ann", password=password, is_staff=True, is_superuser=True)


@pytest.mark.parametrize(
    ("name", "password", "iterations", "status", "hashes", "failures"),
    [
        ("ann", RIGHT, ITERATIONS, 302, 1, [0]),
        ("ann", RIGHT, ITERATIONS - 1, 302, 2, [0]),  # the stored hash is upgraded
        ("ann", "wrong", ITERATIONS, 200, 1, [1, 1]),
        ("nobody", RIGHT, ITERATIONS, 200, 1, [1, 1]),
    ],
)
def test_a_login_holds_no_connection(connected, client, name, password, iterations, status, hashes, failures):
    create_user(connected, iterations)
    assert client.post(reverse("login"), {"username": name, "password": password}).status_code == status
    assert connected == [False] * hashes
    assert User.objects.get().password.startswith(f"pbkdf2_sha256${ITERATIONS}$")
    assert list(LoginCounter.objects.values_list("failures", flat=True)) == failures


def test_changing_a_password_holds_no_connection(connected, client):
    user = create_user(connected)
    client.force_login(user)
    own = {"old_password": RIGHT, "new_password1": NEW, "new_password2": NEW}
    assert client.post(reverse("password-change"), own).status_code == 302
    anybodys = {"password1": RIGHT, "password2": RIGHT}
    assert client.post(reverse("admin:auth_user_password_change", args=[user.pk]), anybodys).status_code == 302
    assert connected == [False] * 3


def test_hashing_does_not_break_the_transaction_that_adds_a_user(connected, client):
    client.force_login(create_user(connected))
    client.post(reverse("admin:auth_user_add"), {"username": "bob", "password1": NEW, "password2": NEW})
    assert User.objects.get(username="bob").check_password(NEW)
