"""A pod that does not fit, and a user who asks for its fixes."""

import pytest
from django.contrib.auth.models import Permission, User
from django.test import Client
from django.urls import reverse

from dashboard.pods.presenters import fixes as build
from scheduler import services
from scheduler.engine.commands import Schedule
from scheduler.store.cache import LRUCache
from tests.scheduler.builders import a_cluster, a_node, a_pod

POD = ("default", "big")


@pytest.fixture
def cluster():
    """Two nodes of 4 cpu with a pod of 1 on each, and a pod that asks for 4."""
    placed = [a_pod(f"p{number}", cpu="1", nodeName=f"n{number}") for number in (1, 2)]
    one = a_cluster(nodes=0, pods=0, bound=0, more=[a_node("n1"), a_node("n2"), *placed, a_pod("big", cpu="4")])
    services.execute(one.pk, Schedule())
    one.refresh_from_db()
    return one


@pytest.fixture
def browser():
    user = User.objects.create_user("mira", password="only-for-tests-1")
    user.user_permissions.set(Permission.objects.filter(codename__in=["change_cluster", "add_cluster"]))
    client = Client(SERVER_NAME="localhost")
    client.force_login(user)
    return client


@pytest.fixture(autouse=True)
def patient(monkeypatch):
    """One request tries all changes, however busy the machine is: the clock that ends it is a test of its own."""
    monkeypatch.setattr(build, "BUDGET_SECONDS", 600.0)
    monkeypatch.setattr("dashboard.pods.views.fixes._batches", LRUCache(0))


def tried(cluster, browser, **query):
    return browser.get(reverse("pod-fixes", args=(cluster.name, *POD)), query)
