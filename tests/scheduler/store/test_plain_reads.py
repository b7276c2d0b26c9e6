"""Plain reads answer as Django's do."""

from datetime import timedelta

import pytest
from django.contrib.auth.models import Group, Permission, User
from django.contrib.sessions.models import Session
from django.utils import timezone

from scheduler import services
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.services.accounts.access import IMPORT, REPLACE, WRITE, may_create, may_delete, may_write
from scheduler.store.accounts import load_active_users
from scheduler.store.clusters import find_cluster, load_edit_rows
from scheduler.store.sessions import load_unexpired_sessions
from tests.scheduler.builders import a_cluster, a_pod

pytestmark = pytest.mark.django_db


@pytest.mark.parametrize(
    ("flags", "backend", "expected"),
    [
        ({}, "ModelBackend", [True, True, False]),
        ({"is_superuser": True}, "ModelBackend", [True] * 3),
        ({"is_active": False}, "ModelBackend", [False] * 3),
        ({}, "BaseBackend", [False] * 3),
    ],
)
def test_permissions_are_those_of_the_configured_backend(settings, flags, backend, expected):
    settings.AUTHENTICATION_BACKENDS = [f"django.contrib.auth.backends.{backend}"]
    user, other = User.objects.create(username="ada", **flags), User.objects.create(username="bob")
    for holder, own, shared in ((user, "change", "add"), (other, "delete", "delete")):
        group = Group.objects.create(name=holder.username)
        group.permissions.add(Permission.objects.get(codename=f"{shared}_cluster"))
        holder.groups.add(group)
        holder.user_permissions.add(Permission.objects.get(codename=f"{own}_cluster"))
    asked = WRITE, IMPORT, REPLACE
    assert list(map(user.has_perm, asked)) == expected
    assert [may_write(user), may_create(user), may_delete(user)] == expected


def test_permissions_follow_has_perm_and_its_cache(monkeypatch):
    user = User.objects.create(username="ada")
    assert not may_write(user)
    user.user_permissions.add(Permission.objects.get(codename="change_cluster"))
    del user._perm_cache, user._user_perm_cache
    assert may_write(user)
    monkeypatch.setattr(User, "has_perm", lambda *args: False)
    assert not may_write(user)


def test_every_column_of_a_cluster_and_an_edit_is_converted():
    cluster_id = a_cluster().pk
    services.objects_apply(cluster_id, [a_pod("late")])
    edit = Edit.objects.values().last()
    assert edit.items() <= vars(load_edit_rows(cluster_id, [edit["first_seq"]])[0]).items()
    assert Cluster.objects.values().get(pk=cluster_id).items() <= vars(find_cluster(cluster_id)).items()


def test_only_active_users_and_unexpired_sessions_are_read():
    ada, bob = User.objects.create(username="ada"), User.objects.create(username="bob", is_active=False)
    (read,) = load_active_users([ada.pk, bob.pk]).values()
    assert User.objects.values().get(pk=ada.pk).items() <= vars(read).items()
    for key, minutes in (("old", -5), ("new", 5)):
        Session.objects.create(session_key=key, expire_date=timezone.now() + timedelta(minutes=minutes))
    assert [session.pk for session in load_unexpired_sessions(["old", "new"])] == ["new"]
