"""Scoring tasks are sent through Celery, and a broker that fails meanwhile costs no cycle."""

import pytest
from celery.signals import after_task_publish

from config.celery import app
from config.env import broker_url
from scheduler.execution import decide, load_report
from scheduler.execution.redis import client
from scheduler.execution.transport import publish_tasks
from tests.scheduler.execution.fake_cycle import FakeCycle

pytestmark = pytest.mark.services


def test_celerys_signals_see_each_task(redis_url):
    published = []

    def record(sender, body, **_):
        published.append((sender, body[0]))

    calls = [("podium.map", ("cycle", "map:0", 0, 1)), ("podium.reduce", ("cycle", "reduce:Even", "Even"))]
    after_task_publish.connect(record)
    publish_tasks(calls)
    after_task_publish.disconnect(record)
    assert (published, client().llen("podium")) == (calls, 2)


def test_tasks_that_cannot_be_sent_are_computed_in_process(redis_url, tmp_path, monkeypatch):
    monkeypatch.setattr("scheduler.execution.presence.alive", lambda role: True)
    app.conf.broker_url = broker_url(f"unix://{tmp_path}/nobody.sock")
    assert decide(FakeCycle(4), cluster_id=1).decision == FakeCycle(4).run()
    assert load_report(1, 7)["note"].startswith("4 of 4 map tasks were lost and computed in process.")
    assert client().llen("podium") == 0
