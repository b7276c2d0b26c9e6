"""What services send past the channel layer arrives through it."""

import asyncio
import runpy

import pytest
from asgiref.sync import sync_to_async
from channels.layers import get_channel_layer

from config import settings as settings_module
from config.env import build_channel_prefix
from scheduler.services import notifications

pytestmark = pytest.mark.services


async def test_a_message_sent_through_redis_itself_reaches_the_layer(redis_url):
    layer = get_channel_layer()
    channel = await layer.new_channel()
    await layer.group_add(notifications.group_of(7), channel)
    message = {"type": "progress", "cycle": 3, "cells": [{"rows": [0, 2], "raw": [[1, None]]}]}
    assert await sync_to_async(notifications.send)(7, message)
    assert await asyncio.wait_for(layer.receive(channel), 5) == message
    await layer.flush()


async def test_installations_on_different_redis_databases_do_not_hear_each_other(redis_url, settings, monkeypatch):
    def use_database(number):
        monkeypatch.setenv("REDIS_URL", f"{redis_url}?db={number}")
        settings.CHANNEL_LAYERS = runpy.run_path(settings_module.__file__)["CHANNEL_LAYERS"]

    use_database(1)
    layer = get_channel_layer()
    channel = await layer.new_channel()
    await layer.group_add(notifications.group_of(7), channel)
    for number in (2, 1):
        use_database(number)
        assert await sync_to_async(notifications.send)(7, {"type": "news", "seq": number})
    assert (await asyncio.wait_for(layer.receive(channel), 5))["seq"] == 1
    await layer.flush()


@pytest.mark.parametrize(
    ("url", "prefix"),
    [("redis://a", "podium"), ("redis://a/0", "podium"), ("rediss://a/10", "podium-10"), ("unix:///2", "podium")],
)
def test_the_channel_prefix_includes_the_database_number(url, prefix):
    assert build_channel_prefix(url) == prefix
