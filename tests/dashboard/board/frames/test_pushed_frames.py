"""Frames on the websocket: changes, sharing, rights, and lost messages."""

import asyncio
import json
from contextlib import nullcontext
from threading import Event
from time import monotonic
from unittest.mock import AsyncMock

import pytest
import redis
from asgiref.sync import sync_to_async
from channels.layers import get_channel_layer
from django.conf import settings
from django.contrib.auth.models import Permission, User
from django.contrib.sessions.models import Session
from django.test import Client

from config.asgi import application
from dashboard import load
from dashboard.board import consumers, poller
from dashboard.board.feed import Feed
from dashboard.board.frames import presenters
from dashboard.board.frames.consumers import FrameConsumer
from dashboard.board.frames.presenters import FramePresenter, Occasion
from dashboard.board.frames.schemas import Rights, View
from dashboard.board.frames.sharing import get_shared_frames
from scheduler import services
from scheduler.models import Cluster
from scheduler.models.access import Ownership
from scheduler.services.writing.notifications import group_of
from scheduler.store.visibility import are_values_hidden
from scripts.support.frame_changes import apply_patch
from tests.dashboard.sockets import Socket
from tests.scheduler.builders import a_cluster
from tests.services import run_redis

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.database_specific]
ACK = '{"type": "ack"}'


@pytest.fixture
def cluster(monkeypatch):
    """No notification arrives, as without Redis, so the sockets find each change by polling."""
    monkeypatch.setattr("scheduler.services.writing.notifications.send", lambda *args: True)
    monkeypatch.setattr("scheduler.services.running.cycles.send", lambda *args: True)
    monkeypatch.setattr(consumers, "POLL_SECONDS", 0.05)
    return a_cluster(nodes=3, pods=2, bound=0, name="demo")


@sync_to_async
def create_user(name, *permissions):
    user = User.objects.create(username=name)
    user.user_permissions.set(Permission.objects.filter(codename__in=permissions))
    return user


async def subscribe(query="", user=None, stamp=""):
    headers = {"host": "127.0.0.1:8000", "origin": "http://127.0.0.1:8000"}
    if user:
        client = Client()
        await client.aforce_login(user)
        headers["cookie"] = f"{settings.SESSION_COOKIE_NAME}={client.cookies[settings.SESSION_COOKIE_NAME].value}"
    browser = Socket(application, "/ws/c/demo/frames/", headers, "127.0.0.1")
    assert await browser.connect()
    await browser.hear()
    await browser.say(json.dumps({"type": "view", "id": 1, "query": query, "stamp": stamp}))
    return browser


async def take(browser):
    while (message := await browser.hear())["type"] == "sent":
        pass
    await browser.say(ACK)
    return message


@pytest.mark.sweep
@pytest.mark.parametrize(("most_rows", "part", "mark"), [(12, "stage", '"bar"'), (2, "picture", "data-node=")])
async def test_a_frame_carries_only_the_nodes_that_changed(cluster, monkeypatch, most_rows, part, mark):
    monkeypatch.setattr("dashboard.board.stage.start.MAX_SMALL_NODES", most_rows)
    monkeypatch.setattr("dashboard.board.frames.changes._MIN_PATCHED_BYTES", 100)
    browser = await subscribe()
    first = await take(browser)
    current = await subscribe(stamp=first["parts"]["stamp"])
    await sync_to_async(services.nodes_cordon)(cluster.pk, ["node-1"])
    second = await take(browser)
    assert not {"zones", "pod_counts", "lanes"} & second["parts"].keys()
    assert json.dumps(second["patches"][part]["patches"]["nodes"]).count(mark) <= 1
    assert apply_patch(first["parts"], second) == (whole := (await current.hear())["parts"])
    assert whole[part]["nodes"] != first["parts"][part]["nodes"]
    assert await current.hear() == {"type": "sent", "view": 1, "number": 1}
    for socket in (browser, current):
        await socket.leave()


async def test_the_list_is_sent_only_when_it_is_open(cluster):
    browser = await subscribe()
    assert (await take(browser))["parts"]["run_list"] is None
    await browser.leave()


@pytest.mark.slow
async def test_a_shared_frame_crosses_no_rights_masking_or_hidden_answers(cluster, monkeypatch):
    built = []

    def describe_viewer(presenter):
        built.append([presenter.rights.change_cluster, are_values_hidden(), presenter.view.hides_answers])
        return built[-1]

    monkeypatch.setattr(FramePresenter, "render_edits", describe_viewer)
    first, second, owner = [await create_user(name, "change_cluster") for name in ("first", "second", "owner")]
    await Ownership.objects.acreate(cluster=cluster, user=owner, shows_values=True)
    viewers = [("", first), ("", second), ("", owner), ("hide=1", first), ("", None)]
    browsers = [await subscribe(*viewer) for viewer in viewers]
    got = [(await take(browser))["parts"]["edits"] for browser in browsers]
    assert got == [[1, 1, 0], [1, 1, 0], [1, 0, 0], [1, 1, 1], [0, 1, 0]]
    assert len(built) == 4

    await second.user_permissions.aclear()
    assert (await take(browsers[1]))["parts"]["edits"] == [0, 1, 0]
    await sync_to_async(services.nodes_cordon)(cluster.pk, ["node-1"])
    assert [(await take(browser))["parts"].get("edits") for browser in browsers] == [None] * 5
    await Ownership.objects.aupdate(shows_values=False)
    assert (await take(browsers[2]))["parts"]["edits"] == [1, 1, 0]
    for browser in browsers:
        await browser.leave()


@pytest.mark.sweep
@pytest.mark.parametrize(
    "end_login",
    [
        lambda: Session.objects.update(session_key="another"),
        lambda: Session.objects.update(expire_date="2000-01-01T00:00Z"),
        lambda: User.objects.update(password="another"),
        lambda: User.objects.update(is_active=False),
    ],
)
async def test_a_socket_ends_with_its_login_although_visitors_may_read(cluster, end_login):
    browser = await subscribe(user=await create_user("ada"), query="at=999")
    await browser.hear()
    await sync_to_async(end_login)()
    assert await browser.closed() == consumers.FORBIDDEN
    await browser.leave()
    headers = {name.decode(): value.decode() for name, value in browser.scope["headers"]}
    visitor = Socket(application, "/ws/c/demo/frames/", headers, "127.0.0.1")
    assert await visitor.connect()
    await visitor.leave()


async def test_a_socket_keeps_a_login_that_was_signed_with_a_fallback_key(cluster, settings):
    client = Client()
    await client.aforce_login(await create_user("ada"))
    settings.SECRET_KEY, settings.SECRET_KEY_FALLBACKS = "new", [settings.SECRET_KEY]
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    cookie = f"{settings.SESSION_COOKIE_NAME}={client.cookies[settings.SESSION_COOKIE_NAME].value}"
    headers = {"host": "127.0.0.1:8000", "origin": "http://127.0.0.1:8000", "cookie": cookie}
    browser = Socket(application, "/ws/c/demo/frames/", headers, "127.0.0.1")
    assert await browser.connect()
    await browser.leave()
    assert await Session.objects.aexists()


async def test_a_resting_page_hears_of_a_saved_forecast_without_a_notification(cluster, monkeypatch):
    browser = await subscribe()
    first = await take(browser)
    monkeypatch.setattr("dashboard.board.frames.schemas.count_forecasts_by_cluster", lambda _: {cluster.pk: 7})
    second = await take(browser)
    assert second["number"] == 2
    assert second["parts"]["stamp"] != first["parts"]["stamp"]
    await browser.leave()


@pytest.fixture(scope="module")
def redis_socket(tmp_path_factory):
    with run_redis(tmp_path_factory.mktemp("redis")) as path:
        yield path


@pytest.fixture
async def broker(settings, tmp_path_factory):
    """The path at which the channel layer looks for Redis. It is away until that is a link to a server's socket."""
    path = tmp_path_factory.mktemp("broker") / "s"
    config = {"hosts": [f"unix://{path}"], "prefix": "pushed"}
    settings.CHANNEL_LAYERS = {"default": {"BACKEND": "dashboard.layer.HintLayer", "CONFIG": config}}
    yield path
    await get_channel_layer().flush()


async def await_subscriptions(path, pattern, count):
    with redis.Redis(unix_socket_path=str(path)) as client:
        async with asyncio.timeout(5):
            while len(client.pubsub_channels(pattern)) != count:
                await asyncio.sleep(0.01)


async def test_a_socket_that_opens_without_redis_hears_once_it_is_back(cluster, broker, redis_socket, monkeypatch):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 60)
    monkeypatch.setattr("dashboard.layer._REJOIN_SECONDS", 0.01)
    browser = await subscribe()
    await take(browser)
    broker.symlink_to(redis_socket)
    await await_subscriptions(broker, f"pushed*{group_of(cluster.pk)}", 1)
    seq = await sync_to_async(services.take_step)(cluster.pk)
    await get_channel_layer().group_send(group_of(cluster.pk), {"type": "news", "seq": seq})
    assert (await take(browser))["type"] == "frame"
    await browser.leave()
    assert not get_channel_layer().channels


@pytest.mark.parametrize("has_error", [False, True])
async def test_a_socket_that_ends_amid_news_leaves_no_subscription(cluster, broker, redis_socket, has_error):
    broker.symlink_to(redis_socket)
    browser, layer = await subscribe(), get_channel_layer()
    await take(browser)
    await await_subscriptions(broker, "pushed*", 2)
    (queue,) = layer.channels.values()
    for _ in range(50):
        queue.put_nowait(layer.serialize({"type": "unknown" if has_error else "news", "seq": 0}))
    with pytest.raises(ValueError, match="No handler") if has_error else nullcontext():
        await (browser.wait(5) if has_error else browser.leave())
    await await_subscriptions(broker, "pushed*", 0)
    assert not layer.channels


async def test_scores_come_with_the_frame_of_their_cycle(cluster, monkeypatch):
    monkeypatch.setattr(consumers, "POLL_SECONDS", 60)
    browser = await subscribe()
    await take(browser)
    await sync_to_async(services.cycle_step_phase)(cluster.pk)
    progress = {"type": "progress", "cycle": 1, "cells": [], "tasks": []}
    await get_channel_layer().group_send(group_of(cluster.pk), progress)
    message = await take(browser)
    assert message["progress"] == progress
    assert "scores" in message["parts"]["cycle"]["node_rows"]
    assert {lane["name"]: lane["count"] for lane in message["parts"]["lanes"]}["active"] == 1
    await get_channel_layer().group_send(group_of(cluster.pk), progress)
    assert (await take(browser))["type"] == "progress"
    await browser.leave()


async def test_an_unscored_frame_is_skipped_if_its_cycle_ends_while_it_is_built(cluster, monkeypatch):
    await sync_to_async(services.cycle_step_phase)(cluster.pk)
    consumer, viewer = FrameConsumer(), poller.Viewer(cluster.pk, "", True)
    status = await poller.read_on_thread(poller.read_status, [viewer], cluster.pk)
    consumer.viewer, consumer.cluster_id, consumer.send = viewer, cluster.pk, AsyncMock()
    await consumer.receive(json.dumps({"type": "view", "id": 1, "query": ""}))
    status.read_at = float("inf")
    feed, shared = Feed(status.heads[cluster.pk][0]), get_shared_frames(cluster.pk)

    async def build_slowly(*arguments, build=shared.build):
        built = await build(*arguments)
        assert built.frame
        feed.news(await sync_to_async(services.take_step)(cluster.pk))
        return built

    monkeypatch.setattr(shared, "build", build_slowly)
    feed.add_progress({"type": "progress", "cycle": 1, "cells": [], "tasks": []})
    await consumer.send_turn(feed, status)
    consumer.send.assert_not_called()
    assert feed.take_news()


@pytest.mark.parametrize(
    ("is_busy", "seconds", "is_awaited"), [(True, 3600, False), (True, -1, True), (False, 3600, True)]
)
async def test_only_a_busy_server_pushes_a_forecast_and_only_a_short_one(
    cluster, monkeypatch, is_busy, seconds, is_awaited
):
    monkeypatch.setattr("dashboard.board.frames.consumers.are_board_threads_busy", lambda: is_busy)
    monkeypatch.setattr(load, "_HEAD_START_SECONDS", seconds)
    await sync_to_async(services.nodes_cordon)(cluster.pk, ["node-0"])
    browser = await subscribe(user=await create_user("ann", "view_cluster", "change_cluster"))
    frame = (await take(browser))["parts"]
    assert frame["awaits_simulation"] is is_awaited
    assert "No forecast" not in frame["status"]
    assert await cluster.edits.filter(forecast__isnull=True).aexists() is is_awaited
    await browser.leave()


async def test_a_busy_server_drops_only_the_frames_in_the_middle_of_a_run(cluster, monkeypatch):
    monkeypatch.setattr("dashboard.board.frames.consumers.are_board_threads_busy", lambda: True)
    consumer, viewer, feed = FrameConsumer(), poller.Viewer(cluster.pk, "", True), Feed(0)
    consumer.viewer, consumer.cluster_id, consumer.send = viewer, cluster.pk, AsyncMock()
    await consumer.receive(json.dumps({"type": "view", "id": 1, "query": ""}))

    consumer.feed = feed

    async def is_step_sent(wanted, **news):
        await Cluster.objects.aupdate(wanted=wanted)
        await consumer.news({"seq": await sync_to_async(services.take_step)(cluster.pk, by_phase=True), **news})
        status = await poller.read_on_thread(poller.read_status, [viewer], cluster.pk)
        status.read_at = monotonic()
        consumer.send.reset_mock()
        await consumer.send_turn(feed, status)
        return consumer.send.called

    assert await is_step_sent("running"), "its start"
    assert not await is_step_sent("running")
    assert feed.touched, "the frame is still owed"
    assert await is_step_sent("running", is_edit=True), "a write"
    assert not await is_step_sent("running")
    assert await is_step_sent("paused"), "its end"
    assert await is_step_sent("running")
    monkeypatch.setattr("dashboard.board.frames.consumers._MAX_DROPPING_SECONDS", 0)
    assert await is_step_sent("running"), "a long run"


@pytest.fixture
def delaying(monkeypatch):
    """For each frame that is built, whether new writes would wait for it."""
    frames = []

    def present(presenter, stamp):
        frames.append(bool(load._clusters_behind))
        return {"stamp": stamp, "cluster_id": presenter.cluster.pk, "cluster": {"seq": presenter.cluster.seq}}

    monkeypatch.setattr(FramePresenter, "present", present)
    monkeypatch.setattr("dashboard.board.feed.FRAMES_PER_SECOND", 1000)
    return frames


async def test_writes_wait_for_no_frame_that_a_reader_asks_for(cluster, delaying):
    latest = await sync_to_async(services.take_step)(cluster.pk)
    queries = ["", "pod=default/a", "pod=default/b", f"at={latest - 1}", f"at={latest}", ""]
    browser = await subscribe(stamp="outdated")
    await take(browser)
    for number, query in enumerate(queries, 2):
        await browser.say(json.dumps({"type": "view", "id": number, "query": f"{query}&after={number}"}))
        await take(browser)
    await browser.leave()
    assert delaying == [False] * 7


@pytest.mark.sweep
@pytest.mark.parametrize(("query", "count"), [("", 1), ("at={latest}", 0), ("at=1", 0)])
async def test_writes_wait_for_one_frame_of_the_present_after_a_write(cluster, delaying, query, count):
    latest = (await Cluster.objects.aget()).seq
    browsers = [await subscribe(f"{query.format(latest=latest)}&pod=default/{name}") for name in "abc"]
    for browser in browsers:
        await take(browser)
    await sync_to_async(services.nodes_cordon)(cluster.pk, ["node-1"])
    for browser in browsers:
        await take(browser)
        await browser.leave()
    assert (len(delaying), sum(delaying), load._clusters_behind) == (6, count, {})


async def test_a_slow_read_delays_writes_only_until_its_write_has_had_a_frame(cluster, delaying):
    cluster, shared = await Cluster.objects.select_related("mirror").aget(), get_shared_frames(cluster.pk)
    with shared.delay_writes(cluster.seq), shared.delay_writes(cluster.seq + 1):
        await shared.build(cluster, "", View("board"), Rights(), Occasion.USUAL, cluster.seq)
        assert load._clusters_behind == {cluster.pk: 1}, "the read for the later write"
    assert not load._clusters_behind


async def test_in_a_run_writes_wait_only_for_the_frame_of_an_edit(cluster, delaying, monkeypatch, settings):
    settings.CHANNEL_LAYERS = {"default": {"BACKEND": "channels.layers.InMemoryChannelLayer"}}
    monkeypatch.setattr(consumers, "POLL_SECONDS", 60)
    await Cluster.objects.aupdate(wanted=Cluster.Wanted.RUNNING)
    reads, read_status = [], poller.read_status

    def record_read(*arguments):
        reads.append(bool(load._clusters_behind))
        return read_status(*arguments)

    browser = await subscribe()
    await take(browser)
    monkeypatch.setattr(poller, "read_status", record_read)
    for is_edit in (False, True, False):
        seq = await sync_to_async(services.take_step)(cluster.pk, by_phase=True)
        news = {"type": "news", "seq": seq, "is_edit": is_edit}
        await get_channel_layer().group_send(group_of(cluster.pk), news)
        await take(browser)
    await browser.leave()
    assert delaying[1:] == reads == [False, True, False]


async def test_a_slow_frame_holds_up_no_other_clusters_frame(cluster, monkeypatch):
    other, has_begun, may_end = await sync_to_async(a_cluster)(2, 0, 0, "other"), Event(), Event()
    read_edits = presenters.read_edits

    def read_slowly(row, seq):
        if row.pk == cluster.pk:
            has_begun.set()
            assert may_end.wait(10)
        return read_edits(row, seq)

    def present(row):
        return FramePresenter(row, View("board"), Rights()).present()

    monkeypatch.setattr(presenters, "read_edits", read_slowly)
    slow = asyncio.create_task(poller.read_on_thread(present, cluster))
    await asyncio.to_thread(has_begun.wait, 10)
    await poller.read_on_thread(present, other)
    may_end.set()
    await slow


async def test_late_scores_do_not_replace_the_frame_of_their_finished_phase(cluster):
    for _ in ("Pop", "Filter", "Map"):
        await sync_to_async(services.take_step)(cluster.pk, by_phase=True)
    cluster = await Cluster.objects.select_related("mirror").aget()
    built = await get_shared_frames(cluster.pk).build(cluster, "", View("board"), Rights(), Occasion.SCORING)
    assert built.frame is None


async def test_an_invalid_view_closes_the_socket(cluster):
    for query in ("page=x", "at=x", "path=//[", "a" * 9000):
        browser = await subscribe(query)
        assert await browser.closed() == consumers.BAD_MESSAGE
        await browser.leave()


async def test_a_page_is_told_that_the_log_lacks_its_event(cluster):
    browser = await subscribe("at=999")
    assert await browser.hear() == {"type": "absent"}
    await browser.leave()
