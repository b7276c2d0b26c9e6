"""Tests of the dashboard need no collected files and no broker, and one database is enough for most."""

import pytest
from channels.layers import channel_layers
from django.test import Client


def pytest_itemcollected(item):
    item.add_marker("above_the_store")


@pytest.fixture(autouse=True)
def plain_static_and_layer(settings, plain_static):
    """And a channel layer inside this process."""
    settings.CHANNEL_LAYERS = {"default": {"BACKEND": "channels.layers.InMemoryChannelLayer"}}
    channel_layers.backends.clear()
    yield
    channel_layers.backends.clear()


@pytest.fixture(autouse=True)
def patient_fixes(monkeypatch):
    """On a slow machine, a request would leave some of a pod's fixes to the next one."""
    monkeypatch.setattr("dashboard.pods.presenters.fixes.BUDGET_SECONDS", 600)


@pytest.fixture(autouse=True)
def no_heartbeat(monkeypatch):
    """On a slow machine, one would come between the messages that a test awaits."""
    monkeypatch.setattr("dashboard.board.consumers.HEARTBEAT_SECONDS", 600)


@pytest.fixture
def browser() -> Client:
    """Somebody on this machine who has not logged in."""
    return Client(SERVER_NAME="localhost")
