"""A process waits once for a Redis that hangs, whoever uses it, and uses it again when it answers."""

import os
import signal
from contextlib import ExitStack, contextmanager
from threading import current_thread
from unittest.mock import AsyncMock, Mock

import pytest
from channels.layers import get_channel_layer
from redis import Redis, UnixDomainSocketConnection

from scheduler import services
from scheduler.execution import load_report, presence, redis, transport
from scheduler.execution.tasks import map_range
from scheduler.execution.wakeup import WakeupListener
from scheduler.services.analyses import what_if_tasks
from scheduler.services.loading import import_jobs
from scheduler.services.writing import group_sending, notifications
from tests.dashboard.board.frames.fetching import fetch_frame
from tests.scheduler.builders import a_cluster
from tests.services import run_redis, using_redis, wait_until

pytestmark = pytest.mark.services


@pytest.fixture(scope="module")
def own_socket(tmp_path_factory):
    with run_redis(tmp_path_factory.mktemp("valkey")) as socket:
        yield socket


@pytest.fixture
def stop_redis(own_socket, settings, monkeypatch):
    """A context manager in which the server is stopped. The client has an open connection."""
    with Redis(unix_socket_path=str(own_socket)) as patient:
        pid = patient.info("server")["process_id"]
    monkeypatch.setattr(redis, "SOCKET_SECONDS", 0.1)
    monkeypatch.setattr(redis, "PAUSE_SECONDS", 0.01)

    @contextmanager
    def stop():
        wait_until(lambda: presence.alive("worker") is False)
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)
            wait_until(lambda: presence.alive("worker") is False)

    with using_redis(f"unix://{own_socket}", settings):
        yield stop


@pytest.fixture
def waits(monkeypatch):
    """Each time that a caller has waited in vain, for the client or for a notification."""
    found = []

    def count_timeouts(owner, name):
        function = getattr(owner, name)

        def call(*args, **kwargs):
            try:
                return function(*args, **kwargs)
            except TimeoutError, redis.redis.TimeoutError:
                if current_thread().name != "redis-probe":
                    found.append(name)
                raise

        monkeypatch.setattr(owner, name, call)

    monkeypatch.setattr(group_sending, "SOCKET_SECONDS", 0.1)
    count_timeouts(UnixDomainSocketConnection, "read_response")
    count_timeouts(group_sending._Sender, "send_message")
    return found


@pytest.mark.django_db(transaction=True)
def test_a_step_its_frame_and_a_health_check_wait_once(stop_redis, waits, admin_client, plain_static):
    cluster = a_cluster(name="demo")
    with stop_redis():
        waits.clear()
        seq = services.take_step(cluster.pk)
        assert fetch_frame(admin_client, "demo")["cluster"]["seq"] == seq > cluster.seq
        assert admin_client.get("/healthz").status_code == 200
        assert len(waits) == 1


USES = {
    "command": lambda: presence.alive("worker"),
    "new connection": lambda: (redis.client().connection_pool.disconnect(), presence.alive("worker")),
    "pipeline": lambda: redis.try_command(redis.client().pipeline().get("podium:key").execute),
    "notification": lambda: notifications.send(7, {"type": "news"}),
    "subscription": lambda: (redis.client().connection_pool.disconnect(), WakeupListener().wait(0)),
}


@pytest.mark.sweep
@pytest.mark.parametrize("first", USES)
def test_after_any_wait_no_caller_waits_until_redis_answers(stop_redis, waits, first):
    with stop_redis():
        waits.clear()
        USES[first]()
        assert len(waits) == 1
        for name in ("command", "pipeline", "notification"):
            USES[name]()
        WakeupListener().wait(0)
        with pytest.raises(redis.Unavailable, match="has just failed"):
            transport.publish_tasks([])
        assert len(waits) == 1
    wait_until(USES["notification"])


@pytest.mark.sweep
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("is_connected", [False, True])
def test_a_step_is_computed_in_place_if_redis_hangs_as_its_tasks_are_sent(stop_redis, waits, monkeypatch, is_connected):
    cluster = a_cluster(name="demo")
    monkeypatch.setitem(transport._TRANSPORT_OPTIONS, "socket_timeout", 0.1)
    wait_until(USES["notification"])
    if is_connected:
        transport.publish_tasks([(map_range.name, ("cycle", "map:0", 0, 1))])
    with ExitStack() as stack:

        def stop_and_publish(calls):
            stack.enter_context(stop_redis())
            waits.clear()
            transport.publish_tasks(calls)

        monkeypatch.setattr("scheduler.execution.jobs.publish_tasks", stop_and_publish)
        monkeypatch.setattr("scheduler.execution.coordinator.presence", Mock())  # a worker is alive
        stepped = services.cycle_step(cluster.pk)
        assert "computed in process" in load_report(cluster.pk, stepped.number)["note"]
        assert len(waits) == 1


@pytest.mark.sweep
@pytest.mark.parametrize("is_import", [False, True])
def test_a_job_runs_in_process_if_redis_hangs_as_it_is_sent(stop_redis, waits, monkeypatch, is_import):
    monkeypatch.setitem(transport._TRANSPORT_OPTIONS, "socket_timeout", 0.1)
    monkeypatch.setattr(import_jobs, "executor_now", lambda: "celery")
    monkeypatch.setattr(what_if_tasks, "alive", lambda role: True)
    monkeypatch.setattr(import_jobs, "job_run", run := Mock(return_value=None))
    monkeypatch.setattr(what_if_tasks, "run_next_task", run)
    with stop_redis():
        waits.clear()
        for _ in range(2):
            import_jobs.send(1) if is_import else what_if_tasks.send_tasks(1, [1])
        assert len(waits) == 1
        wait_until(lambda: run.called)


def test_the_pause_outlasts_probes_that_time_out(stop_redis, waits, monkeypatch):
    monkeypatch.setattr(redis.client(), "publish", probe := Mock(wraps=redis.client().publish))
    with stop_redis():
        waits.clear()
        wait_until(lambda: presence.alive("worker") is None and probe.call_count > 1)
        assert len(waits) == 1


async def test_a_socket_that_waits_in_vain_spares_the_next_its_wait(stop_redis, monkeypatch):
    layer = get_channel_layer()
    with stop_redis():
        monkeypatch.setattr("dashboard.layer.TIMEOUT_SECONDS", 0.05)
        channel = await layer.new_channel()
        monkeypatch.setattr("dashboard.layer.TIMEOUT_SECONDS", None)  # for ever
        monkeypatch.setattr(layer, "_rejoin_group", rejoin := AsyncMock())
        await layer.group_add("cluster-7", channel)
        rejoin.assert_called_once()
    await layer.flush()


def test_a_refusal_pauses_all_but_needed_commands_for_a_while(tmp_path_factory, settings, monkeypatch):
    directory, clock = tmp_path_factory.mktemp("valkey"), Mock(**{"monotonic.return_value": 0})
    monkeypatch.setattr(redis, "time", clock)
    with using_redis(f"unix://{directory}/s.sock", settings):
        assert presence.alive("worker") is None
        with run_redis(directory):
            assert (presence.alive("worker"), redis.try_command(redis.client().ping, is_needed=True)) == (None, True)
            clock.monotonic.return_value = redis.PAUSE_SECONDS
            assert presence.alive("worker") is False


def test_an_error_that_redis_answers_begins_no_pause(redis_url):
    assert redis.try_command(lambda: redis.client().execute_command("UNKNOWN")) is None
    assert presence.alive("worker") is False
