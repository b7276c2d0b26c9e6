"""Celery's own monitoring of a real worker, with the Redis account that the manual describes."""

import re
from contextlib import closing

import pytest
import redis
from celery import Celery

from config.env import broker_url
from scheduler.execution import decide
from tests.scheduler.execution.fake_cycle import FakeCycle
from tests.services import PATIENCE_SECONDS, ROOT, Worker, run_redis, using_redis, wait_until

pytestmark = pytest.mark.services
ACCOUNT = re.search("ACL SETUSER .*", (ROOT / "docs/operate/deploy.md").read_text())[0]


@pytest.fixture
def monitor(tmp_path_factory, settings):
    """A Celery application that knows only the broker. At the end, Redis must have refused nothing."""
    home = tmp_path_factory.mktemp("account")
    with run_redis(home) as socket, redis.Redis(unix_socket_path=str(socket)) as administrator:
        administrator.execute_command(*ACCOUNT.split())
        url = f"unix://podium:PASSWORD@{socket}?db=3"
        worker = Worker(url, home, concurrency=1)
        try:
            with using_redis(url, settings), Celery(broker=broker_url(url), set_as_current=False, fixups=[]) as app:
                worker.wait_until_ready()
                yield app
        finally:
            worker.end()
        assert administrator.acl_log() == []


@pytest.mark.slow
def test_a_monitor_sees_the_map_and_reduce_tasks(monitor, settings):
    settings.PODIUM_STEP_DEADLINE_MS = PATIENCE_SECONDS * 1_000
    (reply,) = monitor.control.enable_events(reply=True, limit=1, timeout=PATIENCE_SECONDS)
    assert list(reply.values()) == [{"ok": "task events enabled"}]
    state = monitor.events.State()
    with monitor.connection() as connection:
        receiver = monitor.events.Receiver(connection, handlers={"*": state.event})
        with closing(receiver.itercapture(timeout=PATIENCE_SECONDS)) as events:
            next(events)  # a heartbeat shows that the subscription stands
            decide(FakeCycle(2), cluster_id=1)
            wait_until(lambda: next(events) or sum(task.ready for task in state.tasks.values()) == 3)
    tasks = sorted(state.tasks.values(), key=lambda task: task.name)
    assert [task.name for task in tasks] == ["podium.map", "podium.map", "podium.reduce"]
    assert {task.state for task in tasks} == {"SUCCESS"}
    assert "'Even'" in tasks[-1].args
    (stats,) = monitor.control.inspect(limit=1, timeout=PATIENCE_SECONDS).stats().values()
    assert stats["total"] == {"podium.map": 2, "podium.reduce": 1}
