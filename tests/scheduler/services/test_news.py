"""Notifications through the configured channel layer, also while Redis fails."""

import asyncio
import os
import runpy
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from asgiref.sync import sync_to_async
from channels.layers import get_channel_layer

from config import settings as settings_module
from config.env import build_channel_prefix
from scheduler.execution.redis import client, try_command
from scheduler.services.writing import group_sending, notifications
from tests.services import PATIENCE_SECONDS, ROOT, run_redis, using_redis, wait_until

pytestmark = pytest.mark.services


async def test_a_message_from_synchronous_code_reaches_the_layer(redis_url):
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


def send_news(seq=1):
    return notifications.send(7, {"type": "news", "seq": seq})


def count_connections():
    return client().info("stats")["total_connections_received"]


def test_all_notifications_of_a_process_share_one_connection(redis_url):
    before = count_connections()
    assert send_news()
    with ThreadPoolExecutor(4) as threads:
        assert all(threads.map(send_news, range(20)))
    assert count_connections() - before == 1


def test_the_first_notification_after_a_restart_of_redis_is_sent(tmp_path_factory, settings):
    directory = tmp_path_factory.mktemp("valkey")
    with using_redis(f"unix://{directory}/s.sock", settings):
        for _ in range(2):
            with run_redis(directory):
                assert send_news()


def test_a_hanging_redis_is_given_up_and_used_again_later(redis_url, monkeypatch):
    assert send_news()
    client().client_pause(PATIENCE_SECONDS * 1_000, all=False)
    monkeypatch.setattr("scheduler.execution.redis.PAUSE_SECONDS", 0)
    with monkeypatch.context() as patch:
        patch.setattr(group_sending, "SOCKET_SECONDS", 0.05)
        was_sent, was_silent = send_news(), notifications.is_silent()
    try_command(client().client_unpause, is_needed=True)
    assert (was_sent, was_silent) == (False, True)
    wait_until(send_news)
    assert not notifications.is_silent()


FORKING = """
import os, django
django.setup()
from scheduler.services.writing.notifications import send
assert send(7, {"type": "news"})
if os.fork():
    assert os.wait()[1] == 0
assert send(7, {"type": "news"})
"""


@pytest.mark.slow
def test_a_forked_child_has_its_own_connection_and_both_exit_quietly(redis_url):
    before = count_connections()
    command = [sys.executable, "-Wignore::DeprecationWarning", "-Walways::ResourceWarning", "-c", FORKING]
    done = subprocess.run(command, cwd=ROOT, env=os.environ | {"REDIS_URL": redis_url}, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    assert count_connections() - before == 2


async def test_without_redis_a_group_can_be_joined_before_anything_is_received(no_redis):
    layer = get_channel_layer()
    channel = await layer.new_channel()
    await layer.group_add("cluster-1", channel)
    await layer.group_discard("cluster-1", channel)
    await layer.flush()
