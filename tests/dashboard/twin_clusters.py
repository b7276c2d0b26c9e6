"""Stores each of two clusters that differ only in sensitive values, and observes it as a user."""

import pytest
from django.db import transaction
from django.test import Client

from dashboard.cycles.presenters import rows as node_rows
from scheduler import store
from scheduler.engine.settings import Settings
from scheduler.services.accounts.tokens import create_api_token
from tests.dashboard.roles import create_user
from tests.scheduler.builders import a_cluster
from tests.scheduler.what_if_tasks import run_waiting_tasks
from tests.twins import FIRST, SECOND

JOBS = "/api/v1/clusters/demo/what-if"


def connect(name, *roles):
    user = create_user(name, *roles)
    client = Client(SERVER_NAME="localhost", headers={"Authorization": f"Bearer {create_api_token(user, 'a')[1]}"})
    client.force_login(user)
    client.user = user
    return client


@pytest.fixture
def reader():
    return connect("reader")


@pytest.fixture
def administrator():
    return connect("administrator", "admin")


def create_cluster(objects):
    return a_cluster(0, 0, 0, "demo", more=objects, seed=1, settings=Settings(controllers=True))


def observe_twins(build, observe):
    """Each twin gets the same name and, on SQLite, the same row numbers."""
    observations = []
    for secret in (FIRST, SECOND):
        node_rows._cache.clear()  # it keeps the colours that an earlier cluster of this number gave out
        with transaction.atomic():
            observations.append(observe(create_cluster(build(secret))))
            transaction.set_rollback(True)
        store.forget()
    return observations


def ask(client, question):
    response = client.post(JOBS, question | {"seeds": 1}, "application/json")
    run_waiting_tasks(number := response.json()["id"])
    return number


def read_result(client, number):
    return client.get(f"{JOBS}/{number}").json()["result"]
