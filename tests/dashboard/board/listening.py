"""Opens the websockets of the cluster `demo`, and sends its notifications by hand."""

from asgiref.sync import sync_to_async
from channels.layers import get_channel_layer

from config.asgi import application
from dashboard.board.schemas import Hello
from scheduler import services
from scheduler.services.writing.notifications import group_of
from tests.dashboard.shapes import faults
from tests.dashboard.sockets import Socket
from tests.scheduler.builders import a_cluster

HERE = "http://127.0.0.1:8000"


def socket(path="/ws/c/demo/frames/", origin=HERE, host="127.0.0.1:8000", client="127.0.0.1", **headers):
    return Socket(application, path, {"host": host, "origin": origin, **headers}, client)


async def opened(browser):
    assert await browser.connect()
    hello = await browser.hear()
    assert faults(hello, Hello) == []
    return hello


async def say(cluster, message):
    await get_channel_layer().group_send(group_of(cluster.pk), message)


async def step(cluster):
    await sync_to_async(services.cycle_step)(cluster.pk)
    await sync_to_async(cluster.refresh_from_db)()
    await say(cluster, {"type": "news", "cluster": cluster.pk, "seq": cluster.seq})


def create_silent_cluster(monkeypatch):
    """Return a cluster whose writes notify nobody."""
    monkeypatch.setattr("scheduler.services.writing.notifications.send", lambda *args: True)
    monkeypatch.setattr("scheduler.services.running.cycles.send", lambda *args: True)
    return a_cluster(nodes=3, pods=5, bound=0, name="demo")
