"""A page's websocket: access, polling, progress, acknowledgements, and notifications that are lost."""

import asyncio
import json
from time import monotonic
from unittest.mock import AsyncMock

import pytest
from asgiref.sync import sync_to_async
from channels.layers import get_channel_layer
from channels.routing import URLRouter
from channels.sessions import SessionMiddlewareStack
from django.contrib.auth.models import User
from django.db import OperationalError, connection
from django.test import Client
from django.test.utils import CaptureQueriesContext

from dashboard.board import consumers, feed, poller
from dashboard.board.frames.consumers import FrameConsumer
from dashboard.board.frames.presenters import FramePresenter
from dashboard.routing import websocket_urlpatterns
from scheduler import services
from scheduler.models import Cluster
from scheduler.services.writing.notifications import group_of
from tests.dashboard.board.listening import create_silent_cluster, opened, say, socket, step
from tests.dashboard.sockets import Socket
from tests.scheduler.builders import a_cluster

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.database_specific]


@pytest.fixture
def cluster(monkeypatch):
    return create_silent_cluster(monkeypatch)


async def subscribe(browser):
    """Open the socket as a board does, and acknowledge its first frame."""
    hello = await opened(browser)
    await browser.say(json.dumps({"type": "view", "id": 1, "query": "page=board"}))
    assert await hear_seq(browser) == hello["seq"]
    await browser.say('{"type": "ack"}')


async def hear(browser):
    """Return the next message that is not a reminder to acknowledge."""
    while (message := await browser.hear())["type"] == "sent":
        pass
    return message


async def hear_seq(browser):
    return (await hear(browser))["parts"]["cluster"]["seq"]


async def wait_for_close(browser):
    """Return the code with which the server closes. Only reminders may precede it."""
    while (output := await browser.receive_output(5))["type"] != "websocket.close":
        assert json.loads(output["text"])["type"] == "sent"
    return output["code"]


async def test_dropped_frames_are_made_good_by_the_next_one(cluster):
    browser = socket()
    await subscribe(browser)
    for _ in range(3):
        await sync_to_async(services.cycle_step)(cluster.pk)  # their news are lost: nobody hears them
    await step(cluster)
    parts = (await hear(browser))["parts"]
    assert (parts["cluster"]["seq"], sum(parts["pod_counts"])) == (cluster.seq, 4)
    await browser.leave()


@pytest.mark.slow
async def test_one_frame_is_under_way_and_the_newest_state_follows_its_acknowledgement(cluster, monkeypatch):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 60)
    browser = socket()
    await subscribe(browser)
    await step(cluster)
    first = await browser.hear()
    for _ in range(3):
        await step(cluster)
    assert await browser.receive_nothing(timeout=0.4)
    await browser.say('{"type": "ack"}')
    second = await browser.hear()
    assert (second["number"], second["parts"]["cluster"]["seq"]) == (first["number"] + 1, cluster.seq)
    await browser.leave()


@pytest.mark.slow
async def test_a_stalled_browser_holds_little_and_is_let_go(cluster, monkeypatch):
    monkeypatch.setattr(feed, "ACK_DEADLINE", 0.6)
    browser = socket()
    await subscribe(browser)
    await step(cluster)
    await hear(browser)
    for number in range(300):
        await say(cluster, {"type": "news", "cluster": cluster.pk, "seq": cluster.seq})
        progress = {"type": "progress", "cycle": number, "phase": "Map", "phases": [], "algorithms": [], "tasks": []}
        await say(cluster, {**progress, "cells": [{"rows": [0, 3], "raw": [[number] * 3]}]})
    assert await wait_for_close(browser) == 4408
    assert browser.output_queue.empty()


async def test_progress_reaches_the_browser_with_all_its_cells(cluster, monkeypatch):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 60)
    browser = socket()
    await subscribe(browser)
    await sync_to_async(services.cycle_step_phase)(cluster.pk)
    base = {"type": "progress", "cycle": 1, "phase": "Map", "phases": [], "algorithms": [], "tasks": []}
    for first in (0, 1, 2):
        await say(cluster, {**base, "cells": [{"rows": [first, first + 1], "raw": [[7]]}]})
    cells = []
    while len(cells) < 3:
        cells += (await hear(browser))["progress"]["cells"]
        await browser.say('{"type": "ack"}')
    assert [cell["rows"][0] for cell in cells] == [0, 1, 2]
    await browser.leave()


async def test_a_write_outside_the_log_leaves_the_socket_open(cluster):
    browser = socket()
    await subscribe(browser)
    await say(cluster, {"type": "unlogged"})
    await step(cluster)
    assert await hear_seq(browser) == cluster.seq
    await browser.leave()


async def test_two_browsers_hear_the_same(cluster):
    browsers = [socket(), socket()]
    for browser in browsers:
        await subscribe(browser)
    await step(cluster)
    told = [await hear(browser) for browser in browsers]
    assert told[0] == told[1]
    for browser in browsers:
        await browser.leave()


@pytest.mark.sweep
@pytest.mark.parametrize(
    "refused",
    [
        pytest.param({"origin": "http://evil.example"}, id="other origin"),
        pytest.param({"origin": "http://127.0.0.1:9999"}, id="other port"),
        pytest.param({"origin": ""}, id="no origin"),
        pytest.param({"client": "10.0.0.9"}, id="other machine"),
        pytest.param({"x-forwarded-for": "10.0.0.9"}, id="proxy"),
        pytest.param({"path": "/ws/c/nowhere/frames/"}, id="no such cluster"),
        pytest.param({"path": "/ws/"}, id="no such address"),
        pytest.param({"path": "/ws/c/\0/frames/"}, id="no name"),
    ],
)
async def test_who_may_not_listen_is_refused_at_the_door(cluster, refused):
    assert not await socket(**refused).connect()


async def test_a_login_opens_the_door_from_elsewhere(cluster, settings):
    settings.ALLOWED_HOSTS = [*settings.ALLOWED_HOSTS, "podium.example.com"]
    there = {"origin": "https://podium.example.com", "host": "podium.example.com", "client": "10.0.0.9"}
    assert not await socket(**there).connect()

    def log_in():
        client = Client(SERVER_NAME="podium.example.com")
        client.force_login(User.objects.create_user("mira"))
        return client.cookies[settings.SESSION_COOKIE_NAME].value

    cookie = f"{settings.SESSION_COOKIE_NAME}={await sync_to_async(log_in)()}"
    headers = {"origin": there["origin"], "host": there["host"], "cookie": cookie}
    # The list of hosts is read when the application is made: here the part behind that door is asked.
    browser = Socket(
        SessionMiddlewareStack(URLRouter(websocket_urlpatterns)), "/ws/c/demo/frames/", headers, "10.0.0.9"
    )
    await subscribe(browser)
    await browser.leave()


async def test_a_private_site_admits_only_a_login_from_its_own_origin(cluster, settings):
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    assert not await socket().connect()
    client = Client()
    await client.aforce_login(await User.objects.acreate(username="mira"))
    cookie = f"{settings.SESSION_COOKIE_NAME}={client.cookies[settings.SESSION_COOKIE_NAME].value}"
    assert not await socket(cookie=cookie, origin="http://evil.example").connect()
    browser = socket(cookie=cookie)
    await subscribe(browser)
    await browser.leave()


@pytest.mark.sweep
@pytest.mark.parametrize(
    "text", ["x", "[]", "{}", '{"type": "step"}', '{"type": "view", "id": "1", "query": ""}', "[" * 5_000]
)
async def test_whoever_says_anything_else_is_let_go(cluster, text):
    browser = socket()
    await subscribe(browser)
    await browser.say(text)
    assert await wait_for_close(browser) == 4400


async def test_a_deleted_cluster_closes_its_sockets(cluster):
    browser = socket()
    await subscribe(browser)
    await sync_to_async(services.cluster_delete)(cluster.pk)
    await say(cluster, {"type": "news", "cluster": cluster.pk, "seq": cluster.seq})
    assert await wait_for_close(browser) == 4404
    assert not await sync_to_async(Cluster.objects.exists)()


@pytest.mark.slow
async def test_a_cluster_deleted_during_a_frame_closes_its_sockets(cluster, monkeypatch):
    def lose_cluster(*arguments):
        services.cluster_delete(cluster.pk)
        raise KeyError(1)

    browser = socket()
    await subscribe(browser)
    monkeypatch.setattr("dashboard.board.frames.presenters.FramePresenter.present", lose_cluster)
    await sync_to_async(services.cycle_step)(cluster.pk)
    assert await wait_for_close(browser) == 4404


async def test_a_cluster_deleted_during_the_handshake_is_refused_at_the_door(cluster, monkeypatch):
    join = get_channel_layer().group_add

    async def gone_meanwhile(group, channel):
        await join(group, channel)
        await sync_to_async(services.cluster_delete)(cluster.pk)

    monkeypatch.setattr(get_channel_layer(), "group_add", gone_meanwhile)
    assert not await socket().connect()


async def test_what_no_hint_told_is_seen_by_looking(cluster, monkeypatch):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.05)
    browser = socket()
    await subscribe(browser)
    await sync_to_async(services.cycle_step)(cluster.pk)
    await sync_to_async(cluster.refresh_from_db)()
    assert await hear_seq(browser) == cluster.seq
    await browser.say('{"type": "ack"}')
    await sync_to_async(services.run_start)(cluster.pk)
    assert (await hear(browser))["parts"]["cluster"]["wanted"] == "running"
    await browser.leave()


async def test_without_a_broker_sockets_open_and_hear_all_the_same(cluster, settings, monkeypatch, tmp_path):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.05)
    hosts = [{"address": f"unix://{tmp_path}/nobody.sock"}]
    settings.CHANNEL_LAYERS = {"default": {"BACKEND": "dashboard.layer.HintLayer", "CONFIG": {"hosts": hosts}}}
    browser = socket()
    await subscribe(browser)
    await sync_to_async(services.cycle_step)(cluster.pk)
    assert (await hear(browser))["parts"]["cycle"]["outcome"] == "bound"
    await browser.leave()


async def test_a_closed_socket_leaves_its_group(cluster):
    browser = socket()
    await subscribe(browser)
    await browser.leave()
    await asyncio.sleep(0)
    assert not get_channel_layer().groups.get(group_of(cluster.pk))


@pytest.mark.sweep
@pytest.mark.parametrize("task", ["send", "poll"])
async def test_a_failing_task_is_logged_and_closes_the_socket(cluster, monkeypatch, caplog, task):
    def fail(*args):
        raise OperationalError("too many connections")

    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.05)
    browser = socket()
    await subscribe(browser)
    if task == "send":
        monkeypatch.setattr(FramePresenter, "present", fail)
        await step(cluster)
    else:
        monkeypatch.setattr(poller, "read_status", fail)
    assert await wait_for_close(browser) == 4500
    assert "too many connections" in caplog.text
    await browser.leave()


async def test_a_hint_beyond_the_log_does_not_freeze_the_board(cluster):
    browser = socket()
    await subscribe(browser)
    await say(cluster, {"type": "news", "cluster": cluster.pk, "seq": cluster.seq + 100})
    await step(cluster)
    assert await hear_seq(browser) == cluster.seq
    await browser.leave()


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("revoke", "idle"),
    [
        pytest.param(lambda client: client.logout(), False, id="logout"),
        pytest.param(lambda client: client.logout(), True, id="logout while idle"),
        pytest.param(lambda client: User.objects.update(is_active=False), False, id="deactivated"),
        pytest.param(lambda client: User.objects.update(password="other"), False, id="new password"),
        pytest.param(lambda client: User.objects.all().delete(), False, id="deleted"),
    ],
)
async def test_no_state_is_sent_after_the_login_has_ended(cluster, settings, monkeypatch, revoke, idle):
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.05 if idle else 60)
    client = Client()
    await client.aforce_login(await User.objects.acreate(username="mira"))
    browser = socket(cookie=f"{settings.SESSION_COOKIE_NAME}={client.cookies[settings.SESSION_COOKIE_NAME].value}")
    await subscribe(browser)
    await step(cluster)
    assert await hear_seq(browser) == cluster.seq
    await sync_to_async(revoke)(client)
    if not idle:
        await browser.say('{"type": "ack"}')
        await step(cluster)
    assert await wait_for_close(browser) == 4403
    await browser.leave()


def test_the_queries_of_a_poll_do_not_grow_with_the_viewers(cluster):
    def count_queries(numbers):
        clients = [Client() for _ in numbers]
        for number, client in zip(numbers, clients, strict=True):
            client.force_login(User.objects.create(username=f"user-{number}"))
        viewers = {poller.Viewer(cluster.pk, client.session.session_key, False) for client in clients}
        with CaptureQueriesContext(connection) as queries:
            assert poller.read_status([*viewers, poller.Viewer(cluster.pk, "unknown", False)]).allowed == viewers
        return len(queries)

    assert count_queries(range(2)) >= count_queries(range(2, 10)) == count_queries(range(10, 11))


@pytest.mark.slow
async def test_each_unannounced_change_of_the_run_state_is_sent_once(cluster, monkeypatch):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.02)
    monkeypatch.setattr(FrameConsumer, "remind", AsyncMock())  # a poll may fall between a frame and its acknowledgement
    browser = socket()
    await subscribe(browser)
    for speed in (2, 3):
        await sync_to_async(services.run_speed)(cluster.pk, speed)
        assert (await hear(browser))["parts"]["cluster"]["speed"] == speed
        await browser.say('{"type": "ack"}')
    assert await browser.receive_nothing(0.3)
    await browser.leave()


async def test_news_checks_only_the_viewers_of_its_cluster(cluster, monkeypatch):
    await sync_to_async(a_cluster)(name="other")
    browser, other = socket(), socket("/ws/c/other/frames/")
    await subscribe(browser)
    await subscribe(other)
    polls, read_status = [], poller.read_status
    monkeypatch.setattr(poller, "read_status", lambda viewers, _: polls.append(viewers) or read_status(viewers))
    await step(cluster)
    await say(cluster, {"type": "news", "seq": cluster.seq})
    assert await hear_seq(browser) == cluster.seq
    assert [viewer.cluster_id for viewer in polls[0]] == [cluster.pk]
    await browser.leave()
    await other.leave()


async def test_a_browser_that_leaves_during_an_update_is_no_error(caplog):
    async def send_to_nobody(_):
        raise OSError

    consumer = FrameConsumer()
    consumer.base_send = send_to_nobody
    await consumer._run_task(lambda _: consumer.send("frame"), feed.Feed(0))
    assert not caplog.records


async def test_idle_sockets_share_one_poll(cluster, monkeypatch):
    polls, read_status = [], poller.read_status
    monkeypatch.setattr(poller, "read_status", lambda viewers, _: polls.append(monotonic()) or read_status(viewers))
    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.1)
    browsers = [socket() for _ in range(10)]
    for browser in browsers:
        await subscribe(browser)
    polls.clear()
    while len(polls) < 4:
        await asyncio.sleep(0.02)
    assert polls[3] - polls[0] > 0.1  # ten sockets that each polled would have made four polls sooner
    for browser in browsers:
        await browser.leave()
