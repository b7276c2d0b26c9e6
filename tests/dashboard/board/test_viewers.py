"""A board's poll asks Django about a viewer again whenever the answer could differ."""

import pytest
from asgiref.sync import async_to_sync
from django.contrib.auth import get_user
from django.contrib.auth.backends import ModelBackend
from django.contrib.auth.models import Group, Permission, User
from django.http import HttpRequest
from django.test import Client

from dashboard.board import viewers
from dashboard.board.frames.schemas import Rights
from dashboard.board.poller import read_status
from scheduler import services
from scheduler.models.access import Ownership
from scheduler.services.accounts.restrictions import is_cluster_hidden, restrict_cluster
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db


def get_permission(codename):
    return Permission.objects.get(codename=codename)


def poll(cluster, *clients):
    """Return each client's rights, or None if it may not see the cluster."""
    watching = [viewers.Viewer(cluster.pk, client.session.session_key, False) for client in clients]
    return list(map(read_status(watching).rights.get, watching))


def test_each_change_of_a_grant_counts_at_the_next_poll(django_assert_num_queries):
    branch = services.cluster_branch(a_cluster(1, 0, 0, name="lab").pk)
    users = create_user("ann", "class"), create_user("bob", "class", "staff")
    ann, group, clients = users[0], Group.objects.get(name="class"), list(map(log_in, users))
    changes = [
        lambda: None,
        lambda: group.permissions.add(get_permission("change_cluster")),
        lambda: ann.user_permissions.add(get_permission("delete_pod")),
        lambda: Ownership.objects.create(cluster=branch, user=ann, shows_values=True),
        lambda: Ownership.objects.update(user=users[1]),
        lambda: Ownership.objects.update(shows_values=False),
        lambda: restrict_cluster("lab", ["staff"]),
        lambda: restrict_cluster("lab", ["class"]),
        lambda: restrict_cluster(branch.name, ["staff"]),
        lambda: ann.groups.add(Group.objects.get(name="staff")),
        lambda: Group.objects.filter(name="staff").delete(),
        lambda: group.permissions.set([get_permission("change_restriction")]),
        lambda: User.objects.filter(pk=ann.pk).update(is_superuser=True),
    ]
    before = None
    for change in changes:
        change()
        fresh = User.objects.order_by("pk")
        expected = [None if is_cluster_hidden(user, branch.pk) else Rights.of(user, branch.pk) for user in fresh]
        assert poll(branch, *clients) == expected != before
        before = expected
    keys = [viewers.Viewer(branch.pk, client.session.session_key, False) for client in clients]
    with django_assert_num_queries(5):
        read_status(keys)


def test_rights_that_are_granted_during_a_poll_reach_no_other_user(monkeypatch):
    cluster, decide = a_cluster(1, 0, 0, name="lab"), viewers._decide_access
    clients = {name: log_in(create_user(name)) for name in ("ann", "bob")}
    promoted = []

    def promote_first(reader, cluster_id):
        if not promoted:
            promoted.append(reader.username)
            reader.user_permissions.add(get_permission("change_cluster"))
        return decide(reader, cluster_id)

    monkeypatch.setattr(viewers, "_decide_access", promote_first)
    for _ in range(2):
        rights = poll(cluster, *clients.values())
        assert [name for name, own in zip(clients, rights, strict=True) if own.change_cluster] == promoted


class WeekdayBackend:
    is_granting = False

    def has_perm(self, user, permission, obj=None):
        return self.is_granting


def test_another_backend_is_asked_at_each_poll(settings, monkeypatch):
    cluster, client = a_cluster(1, 0, 0, name="lab"), log_in(create_user("ann"))
    settings.AUTHENTICATION_BACKENDS = [*settings.AUTHENTICATION_BACKENDS, f"{__name__}.WeekdayBackend"]
    assert poll(cluster, client) == [Rights(is_logged_in=True)]
    monkeypatch.setattr(WeekdayBackend, "is_granting", True)
    assert poll(cluster, client) == [Rights(True, True, True, True, is_logged_in=True)]


class StaffBackend(ModelBackend):
    def user_can_authenticate(self, user):
        return user.is_staff


MODEL, STAFF = "django.contrib.auth.backends.ModelBackend", f"{__name__}.StaffBackend"
ALLOW_ALL = "django.contrib.auth.backends.AllowAllUsersModelBackend"


@pytest.mark.sweep
@pytest.mark.parametrize("engine", ["db", "cache", "signed_cookies"])
@pytest.mark.parametrize(
    ("backend", "fields", "later_settings", "is_logged_in"),
    [
        (MODEL, {}, {}, True),
        (MODEL, {"is_active": False}, {}, False),
        (MODEL, {"password": "another"}, {}, False),
        (MODEL, {}, {"AUTHENTICATION_BACKENDS": [ALLOW_ALL]}, False),
        (MODEL, {}, {"SECRET_KEY": "new"}, False),
        (MODEL, {}, {"SECRET_KEY": "new", "SECRET_KEY_FALLBACKS": ["old"]}, True),
        (ALLOW_ALL, {"is_active": False}, {}, True),
        (STAFF, {"is_staff": False}, {}, False),
        (STAFF, {"is_staff": True}, {}, True),
    ],
)
def test_a_socket_is_logged_in_exactly_if_a_request_is(settings, engine, backend, fields, later_settings, is_logged_in):
    settings.SESSION_ENGINE, settings.SECRET_KEY = f"django.contrib.sessions.backends.{engine}", "old"
    settings.AUTHENTICATION_BACKENDS = [MODEL, ALLOW_ALL, STAFF]
    client, request = Client(), HttpRequest()
    client.force_login(User.objects.create(username="ann"), backend)
    User.objects.update(**fields)
    for name, value in later_settings.items():
        setattr(settings, name, value)
    request.session = client.session
    assert viewers.is_logged_in(request.session.session_key) == get_user(request).is_authenticated == is_logged_in


@pytest.mark.django_db(transaction=True)
def test_a_consumer_of_another_app_gets_the_user(admin_client):
    async def read_user(scope, receive, send):
        return scope["user"].username

    add_user = async_to_sync(viewers.AddUser(read_user).__call__)
    assert [add_user({"session": client.session}, None, None) for client in (admin_client, Client())] == ["admin", ""]


def test_an_inactive_user_whom_the_backend_admits_has_no_rights(settings):
    settings.AUTHENTICATION_BACKENDS = [ALLOW_ALL]
    cluster, client = a_cluster(1, 0, 0, name="lab"), Client()
    client.force_login(User.objects.create(username="ann", is_superuser=True))
    assert poll(cluster, client) == [Rights(True, True, True, True, is_logged_in=True)]
    User.objects.update(is_active=False)
    assert poll(cluster, client) == [Rights(is_logged_in=True)]
