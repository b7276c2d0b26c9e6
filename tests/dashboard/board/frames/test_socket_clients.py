"""What the manual promises a client of the frames' websocket, apart from what the board's own tests cover."""

import json

import pytest
from asgiref.sync import sync_to_async

from scheduler import services
from scheduler.services.accounts.tokens import create_api_token
from tests.dashboard.board.listening import create_silent_cluster, opened, socket

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def cluster(monkeypatch):
    return create_silent_cluster(monkeypatch)


async def ask_for_view(client, number, query):
    await client.say(json.dumps({"type": "view", "id": number, "query": query}))
    while (message := await client.hear())["type"] == "sent":
        pass
    await client.say('{"type": "ack"}')
    return message


async def test_each_view_begins_with_a_whole_frame_of_its_moment(cluster):
    await sync_to_async(services.cycle_step)(cluster.pk)
    client = socket()
    latest = (await opened(client))["seq"]
    present, past = await ask_for_view(client, 7, ""), await ask_for_view(client, 8, f"at={cluster.seq}")
    await client.leave()
    assert latest > cluster.seq
    assert [(one["view"], one["parts"]["cluster"]["seq"]) for one in (present, past)] == [(7, latest), (8, cluster.seq)]
    assert past["parts"].keys() == present["parts"].keys()


async def test_an_api_token_is_no_login(cluster, admin_user, settings):
    _, secret = await sync_to_async(create_api_token)(admin_user, "test")
    settings.PODIUM_ANONYMOUS_READ = "nobody"
    assert not await socket(authorization=f"Bearer {secret}").connect()
