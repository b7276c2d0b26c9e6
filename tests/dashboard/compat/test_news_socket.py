"""The `news` websocket: its messages, its acknowledgements, and who may listen."""

import json

import pytest
from asgiref.sync import sync_to_async
from django.contrib.auth.models import User
from django.test import Client

from dashboard.compat.board_schemas import UpdateMessage
from scheduler import services
from tests.dashboard.board.listening import create_silent_cluster, opened, say, socket, step
from tests.dashboard.shapes import faults

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.database_specific]
NEWS = "/ws/c/demo/"


@pytest.fixture
def cluster(monkeypatch):
    return create_silent_cluster(monkeypatch)


async def test_hello_says_where_the_log_ends_and_news_follow(cluster):
    browser = socket(NEWS)
    assert (await opened(browser))["seq"] == cluster.seq
    before = cluster.seq
    await step(cluster)
    told = await browser.hear()
    assert faults(told, UpdateMessage) == []
    assert (told["from_seq"], told["seq"]) == (before, cluster.seq)
    assert told["state"]["cycle"]["outcome"] == "bound"
    await browser.leave()


async def test_a_browser_that_fetched_the_state_itself_says_what_it_holds(cluster):
    browser = socket(NEWS)
    await opened(browser)
    await step(cluster)
    await browser.hear()
    held = cluster.seq - 1
    await browser.say(json.dumps({"type": "ack", "seq": held}))
    await step(cluster)
    assert (await browser.hear())["from_seq"] == held
    await browser.leave()


async def test_news_cover_the_steps_that_nobody_announced(cluster):
    browser = socket(NEWS)
    hello = await opened(browser)
    for _ in range(3):
        await sync_to_async(services.cycle_step)(cluster.pk)  # their news are lost: nobody hears them
    await step(cluster)
    told = await browser.hear()
    assert (told["from_seq"], told["seq"]) == (hello["seq"], cluster.seq)
    await browser.leave()


async def test_progress_reaches_the_browser_with_all_its_cells(cluster):
    browser = socket(NEWS)
    await opened(browser)
    base = {"type": "progress", "cycle": 1, "phase": "Map", "phases": [], "algorithms": [], "tasks": []}
    for first in (0, 1, 2):
        await say(cluster, {**base, "cells": [{"rows": [first, first + 1], "raw": [[7]]}]})
    cells = []
    while len(cells) < 3:
        told = await browser.hear()
        assert told["type"] == "progress"
        cells += told["cells"]
        await browser.say('{"type": "ack"}')
    assert [cell["rows"][0] for cell in cells] == [0, 1, 2]
    await browser.leave()


async def test_only_a_socket_that_says_so_gets_no_marks(cluster):
    browsers = [socket(NEWS), socket(f"{NEWS}?marks=0")]
    for browser in browsers:
        await opened(browser)
    await step(cluster)
    await say(cluster, {"type": "news", "seq": cluster.seq})
    whole, short = [(await browser.hear())["state"] for browser in browsers]
    assert whole.pop("marks")
    assert whole.keys() == short.keys()
    for browser in browsers:
        await browser.leave()


async def test_a_hint_beyond_the_log_does_not_freeze_the_board(cluster):
    browser = socket(NEWS)
    await opened(browser)
    await say(cluster, {"type": "news", "cluster": cluster.pk, "seq": cluster.seq + 100})
    assert await browser.closed() == 4500
    await browser.leave()


async def test_anything_but_an_acknowledgement_closes_the_socket(cluster):
    for text in ("x", "[]", "{}", '{"type": "step"}', '{"type": "ack", "seq": "1"}', "[" * 5_000):
        browser = socket(NEWS)
        await opened(browser)
        await browser.say(text)
        assert await browser.closed() == 4400, text


async def test_only_a_reader_of_the_cluster_hears_news(cluster, settings):
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    assert not await socket(NEWS).connect()
    client = Client()
    await client.aforce_login(await User.objects.acreate(username="mira"))
    cookie = f"{settings.SESSION_COOKIE_NAME}={client.cookies[settings.SESSION_COOKIE_NAME].value}"
    assert not await socket(NEWS, cookie=cookie, origin="http://evil.example").connect()
    browser = socket(NEWS, cookie=cookie)
    await opened(browser)
    await client.alogout()
    await step(cluster)
    assert await browser.closed() == 4403
    await browser.leave()
