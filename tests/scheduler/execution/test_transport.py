"""The messages of scoring tasks: what is queued, and what a worker keeps in Redis of those that it holds."""

import pytest
from celery.signals import task_postrun, task_prerun
from kombu import Connection, Queue

from config.celery import app
from config.env import broker_url
from scheduler.execution import transport
from scheduler.execution.redis import client
from scheduler.execution.tasks import map_range
from scheduler.management.commands.worker import _exempt_scoring_from_cleanup
from scheduler.services.tasks import import_cluster

pytestmark = pytest.mark.services


@pytest.fixture
def held(redis_url, monkeypatch):
    """A worker's channel, and the map task and the import that it has received."""
    transport.publish_tasks([("podium.map", ("cycle", "map:0", 0, 1)), ("podium.import", (7,))])
    assert client().llen("podium") == 2
    messages = []
    monkeypatch.setattr("kombu.transport._transport_cache", {"redis": transport._Transport})
    with Connection(broker_url(redis_url)) as connection:
        with connection.Consumer(Queue("podium"), on_message=messages.append):
            while len(messages) < 2:
                connection.drain_events(timeout=5)
        yield connection.default_channel, *messages


def test_only_other_tasks_are_copied_to_redis_until_they_are_acknowledged(held):
    _, scoring, other = held
    assert scoring.decode() == [["cycle", "map:0", 0, 1], {}, None]
    assert client().hkeys("unacked") == [other.delivery_tag.encode()]
    scoring.ack()
    other.ack()
    assert client().exists("unacked", "podium") == 0


def test_a_worker_that_shuts_down_returns_all_that_it_holds(held):
    channel, _, _ = held
    channel.qos.restore_unacked()
    assert (client().llen("podium"), client().hlen("unacked")) == (2, 0)


def test_a_worker_closes_database_connections_around_all_but_scoring_tasks(monkeypatch):
    fixup, closed = app._fixups[0].worker_fixup, []
    monkeypatch.setattr(fixup, "close_database", lambda: closed.append(name))
    for signal, cleanup in ((task_prerun, fixup.on_task_prerun), (task_postrun, fixup.on_task_postrun)):
        monkeypatch.setattr(signal, "receivers", [])
        signal.connect(cleanup)
    _exempt_scoring_from_cleanup()
    for name in (map_range.name, import_cluster.name):
        for signal in (task_prerun, task_postrun):
            signal.send(sender=app.tasks[name])
    assert closed == [import_cluster.name] * 2
