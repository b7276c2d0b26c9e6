"""Serving a team: a public URL with a sub-path, probes, and the bound on expensive requests."""

import asyncio
import re
import runpy
from contextlib import ExitStack
from pathlib import Path
from unittest.mock import AsyncMock, Mock
from urllib.parse import unquote

import pytest
from asgiref.sync import sync_to_async
from asgiref.testing import ApplicationCommunicator
from django.db import OperationalError, connection
from django.db.backends.signals import connection_created
from django.test import Client
from django.urls import set_script_prefix

from config import settings as settings_module
from config.asgi import application
from dashboard import load
from dashboard.kube.discovery import REVIEWS
from scheduler import services
from tests.dashboard.sockets import Socket, open_loopback_connection
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.database_specific

ROOT = Path(__file__).parents[2]


async def fetch(app, url, **headers):
    path, _, query = url.partition("?")
    listener, peer = open_loopback_connection()
    scope = {
        "type": "http",
        "method": "GET",
        "path": unquote(path),
        "query_string": query.encode(),
        "headers": [(name.encode(), value.encode()) for name, value in {"host": "localhost", **headers}.items()],
        "client": peer.getsockname(),
        "server": listener.getsockname(),
    }
    request = ApplicationCommunicator(app, scope)
    await request.send_input({"type": "http.request"})
    start = await request.receive_output(30)
    await request.wait(30)
    parts = [request.output_queue.get_nowait().get("body", b"") for _ in range(request.output_queue.qsize())]
    return start["status"], {name.lower(): value for name, value in start["headers"]}, b"".join(parts).decode()


def test_the_public_url_sets_host_origin_path_and_cookies(monkeypatch):
    monkeypatch.setenv("PODIUM_URL", "https://Tools.example.com:443/ops/podium/")
    found = runpy.run_path(settings_module.__file__)
    assert "tools.example.com" in found["ALLOWED_HOSTS"]
    assert found["CSRF_TRUSTED_ORIGINS"] == ["https://tools.example.com"]
    assert (found["FORCE_SCRIPT_NAME"], found["STATIC_URL"]) == ("/ops/podium", "/ops/podium/static/")
    assert (found["SESSION_COOKIE_PATH"], found["SESSION_COOKIE_SECURE"]) == ("/ops/podium/", True)
    assert found["PODIUM_ANONYMOUS_READ"] == "nobody"


def test_no_template_or_script_assumes_that_podium_is_at_the_root():
    pattern = re.compile(r"""(?:href|src|action)="/|["'`]/(?:c|api|admin|import|learn|login|static|ws)/""")
    files = [*ROOT.glob("templates/**/*.html"), *ROOT.glob("static/js/**/*.js")]
    assert [file.name for file in files if file.name != "site.js" and pattern.search(file.read_text())] == []


@pytest.fixture
def sub_path(settings):
    settings.FORCE_SCRIPT_NAME, settings.STATIC_URL = "/ops/podium", "/ops/podium/static/"
    yield "/ops/podium"
    set_script_prefix("/")


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
async def test_every_link_stays_under_the_sub_path(sub_path, admin_client):
    cluster = await sync_to_async(a_cluster)(nodes=1, pods=2, bound=0, name="demo")
    await sync_to_async(services.cycle_step)(cluster.pk)
    cookie = f"sessionid={admin_client.cookies['sessionid'].value}"
    pages = ["", "c/demo/?at=3", "c/demo/cycles/1/", "c/demo/pods/default/web-0/", "c/demo/nodes/node-0/"]
    for page in (*pages, "c/demo/nodes/nowhere/x/", "admin/scheduler/pod/"):
        status, _, text = await fetch(application, f"{sub_path}/{page}", cookie=cookie)
        assert status == (404 if "nowhere" in page else 200)
        links = re.findall(r'''(?:href|src|action|data-[a-z-]+)="(/[^"]+)"''', text)
        assert links
        assert [link for link in links if not link.startswith(f"{sub_path}/")] == [], page
    _, headers, _ = await fetch(application, "/import/")  # the proxy removed the sub-path
    assert headers[b"location"] == b"/ops/podium/login/?next=/ops/podium/import/"
    socket = Socket(
        application, f"{sub_path}/ws/c/demo/frames/", {"host": "localhost", "origin": "http://localhost"}, "127.0.0.1"
    )
    assert await socket.connect()
    await socket.leave()


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
async def test_nul_in_a_url_matches_nothing():
    await sync_to_async(a_cluster)(nodes=1, pods=1, bound=0, name="demo")
    expected = {
        "pods/?q=%00": 200,
        "find.json?q=%00": 200,
        "moves/?pod=%00": 200,
        "nodes/%00/": 404,
        "pods/a/%00/": 404,
    }
    assert {url: (await fetch(application, f"/c/demo/{url}"))[0] for url in expected} == expected


@pytest.mark.django_db
@pytest.mark.parametrize(("path", "status"), [("/livez", 200), ("/readyz", 200), ("/healthz", 200), ("/login/", 400)])
def test_only_probes_accept_any_host(path, status):
    assert Client().get(path, headers={"host": "10.1.2.3:8000"}).status_code == status


@pytest.mark.django_db
def test_a_login_through_an_unknown_proxy_names_the_setting():
    client = Client(enforce_csrf_checks=True, SERVER_NAME="localhost")
    response = client.post("/login/", headers={"origin": "https://podium.example.com"})
    assert response.status_code == 403
    assert "CSRF_TRUSTED_ORIGINS" in response.text


async def test_expensive_requests_take_turns_and_the_rest_are_refused(settings, monkeypatch):
    monkeypatch.setattr(load, "REJECTION_DELAY_SECONDS", 0)
    settings.PODIUM_EXPENSIVE_REQUESTS = 2
    running, finish = [], asyncio.Event()

    async def view(scope, receive, send):
        if load.is_expensive(scope):
            running.append(scope["path"])
            await finish.wait()
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body"})

    app = load.LimitExpensiveRequests(view)
    admitted = [asyncio.create_task(fetch(app, url)) for url in ("/c/a/?at=3", "/c/a/pods/b/c/fixes.json")]
    while app.admitted < 2:
        await asyncio.sleep(0)
    assert (await fetch(app, "/c/a/"))[0] == 200
    status, headers, text = await fetch(app, "/c/a/nodes/?q=x&at=4", accept="text/html")
    assert (status, headers[b"retry-after"], "Server busy" in text) == (429, b"2", True)
    assert running == ["/c/a/"]
    finish.set()
    assert [status for status, *_ in await asyncio.gather(*admitted)] == [200, 200]
    assert app.admitted == 0


async def test_no_request_waits_for_a_forecast():
    others, finish = [], asyncio.Event()

    async def view(scope, receive, send):
        others.append(load.ShareProcess.other_requests)
        if "late-frame" in scope["path"]:
            await finish.wait()
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body"})

    app = load.ShareProcess(view)
    forecast = asyncio.create_task(fetch(app, "/c/a/late-frame.json?at=3"))
    while not others:
        await asyncio.sleep(0)
    assert (await fetch(app, "/c/a/?at=3"))[0] == 200
    assert not forecast.done()
    finish.set()
    assert (await forecast)[0] == 200
    assert (others, load.ShareProcess.other_requests) == ([0, 1], 0)


@pytest.mark.sweep
@pytest.mark.parametrize("path", ["frame.json", "late-frame.json"])
async def test_each_cluster_has_its_own_turns_for_status_lines_and_forecasts(settings, path):
    settings.PODIUM_EXPENSIVE_REQUESTS = 2
    running, finish = [], asyncio.Event()

    async def view(scope, receive, send):
        running.append(scope["path"].split("/")[2])
        await finish.wait()
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body"})

    app = load.ShareProcess(view)
    admitted = [asyncio.create_task(fetch(app, f"/c/{name}/{path}")) for name in "aabcde"]
    await asyncio.sleep(0)
    assert (await fetch(app, f"/c/a/{path}"))[0] == 429
    assert running == ["a", "b", "c"]
    finish.set()
    assert [status for status, *_ in await asyncio.gather(*admitted)] == [200] * 6


def start_request(method, url, *chunks):
    """Return a task that ends with the body which the application has received."""
    path, _, query = url.partition("?")
    messages = [{"body": chunk, "more_body": True} for chunk in chunks] + [{}]

    async def read_body(scope, receive, send):
        message = await receive()
        return message["body"] + await read_body(scope, receive, send) if message else b""

    scope = {"method": method, "path": path, "query_string": query.encode()}
    return asyncio.create_task(load.ShareProcess(read_body)(scope, AsyncMock(side_effect=messages), None))


@pytest.fixture
def queued_frames(monkeypatch):
    monkeypatch.setattr(load, "_MAX_WRITE_WAIT_SECONDS", 600)
    monkeypatch.setattr(load, "_WRITE_POLL_SECONDS", 0)
    with ExitStack() as stack:
        for cluster_id in range(load.BOARD_THREADS):
            stack.enter_context(load.count_frame_of_write(cluster_id))
        yield stack


@pytest.mark.parametrize(
    ("method", "url", "body", "waits"),
    [
        ("PATCH", "/kube/lab/live/api/v1/nodes/a", b"{}", True),
        ("DELETE", "/kube/lab/live/api/v1/namespaces/events", b"", True),
        ("POST", "/kube/lab/live/api/v1/namespaces/leases/pods", b"{}", True),
        ("POST", "/c/lab/commands/", b'{"command": "next", "node": "pause"}', True),
        ("POST", "/c/lab/commands/", b'{"command": "run"}', True),
        ("POST", "/c/lab/commands/", b'{"command": "\xff"}', True),
        ("POST", "/c/lab/commands/", b"[", True),
        ("POST", "/c/lab/commands/", b'{"command": "pause"}', False),
        ("POST", "/c/lab/commands/", b'{"speed": 1, "command": "speed"}', False),
        ("PATCH", "/kube/lab/live/api/v1/nodes/a?dryRun=All", b"{}", False),
        ("PUT", "/kube/lab/live/apis/coordination.k8s.io/v1/namespaces/a/leases/b", b"{}", False),
        ("POST", "/kube/lab/live/apis/events.k8s.io/v1/namespaces/a/events", b"{}", False),
        ("POST", "/kube/lab/live/api/v1/namespaces/a/events", b"{}", False),
        *(("POST", f"/kube/lab/live/{path}", b"{}", False) for path in REVIEWS),
        ("GET", "/kube/lab/live/api/v1/nodes", b"", False),
        ("POST", "/login/", b"", False),
    ],
)
async def test_only_a_request_that_adds_events_waits_for_queued_frames(queued_frames, method, url, body, waits):
    request = start_request(method, url, body[:5], body[5:])
    for _ in range(10):  # turns of the event loop
        await asyncio.sleep(0)
    assert request.done() != waits
    queued_frames.close()
    assert await request == body


async def test_a_write_does_not_wait_for_ever(queued_frames, monkeypatch):
    monkeypatch.setattr(load, "_MAX_WRITE_WAIT_SECONDS", 0)
    assert await start_request("PUT", "/kube/lab/live/api/v1/nodes/a", b"{}") == b"{}"


def test_threads_take_longer_turns_while_many_requests_are_under_way(monkeypatch):
    intervals = []
    monkeypatch.setattr(load, "_read_first_switch_interval", lambda: 0.0002)
    monkeypatch.setattr(load, "sys", Mock(setswitchinterval=intervals.append))
    with ExitStack() as stack:
        for _ in range(10):
            stack.enter_context(load.count_request())
    assert (intervals[0], max(intervals), intervals[-1]) == (0.0002, 0.005, 0.0002)


@pytest.mark.parametrize(("cpu_seconds", "pause"), [(0.2, 0.2), (5, load.MAX_PAUSE_SECONDS)])
def test_a_forecast_pauses_for_other_requests_in_proportion_to_its_work(monkeypatch, cpu_seconds, pause):
    monkeypatch.setattr(load, "thread_time", lambda: 0)
    pauses, give_way = [], load.GivingWay()
    monkeypatch.setattr(load, "sleep", pauses.append)
    monkeypatch.setattr(load, "monotonic", lambda: sum(pauses))
    monkeypatch.setattr(load.ShareProcess, "other_requests", 1)
    give_way("", 0, 0)
    assert not pauses, "a short forecast has ended by now"
    monkeypatch.setattr(load, "thread_time", lambda: cpu_seconds)
    monkeypatch.setattr(load.ShareProcess, "other_requests", 0)
    give_way("", 0, 0)
    assert not pauses
    monkeypatch.setattr(load.ShareProcess, "other_requests", 1)
    for _ in range(3):
        give_way("", 0, 0)
        assert sum(pauses) == pytest.approx(pause, abs=0.02)


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize(("url", "status"), [("/c/nowhere/x/", 404), ("/c/demo/edit/", 403)])
async def test_an_error_page_uses_one_connection_and_returns_it(url, status):
    await sync_to_async(a_cluster)(nodes=1, pods=1, bound=0, name="demo")
    opened = []

    def record(connection, **_):
        opened.append(connection)

    connection_created.connect(record)
    assert (await fetch(application, url))[0] == status
    assert [one.connection for one in opened] == [None]


@pytest.mark.django_db
@pytest.mark.parametrize("path", ["/", "/c/demo/frame.json"])
def test_a_pool_timeout_answers_503_and_logs_one_line(path, caplog):
    def time_out(*arguments):
        raise OperationalError("couldn't get a connection after 30.00 sec")

    with connection.execute_wrapper(time_out):
        response = Client(SERVER_NAME="localhost", raise_request_exception=False).get(path)
    assert response.status_code == 503
    (record,) = caplog.records
    assert (record.exc_info, record.getMessage()) == (
        None,
        f"Service Unavailable: {path}: couldn't get a connection after 30.00 sec",
    )


@pytest.mark.parametrize(
    ("method", "path", "is_limited"),
    [
        ("POST", "/admin/scheduler/node/", True),
        ("GET", "/admin/scheduler/node/", False),
        ("GET", "/admin/scheduler/node/1/delete/", True),
        ("POST", "/admin/scheduler/node/1/delete/", True),
        ("POST", "/admin/scheduler/node/1/change/", False),
        ("POST", "/c/a/commands/", False),
        ("POST", "/api/v1/clusters/a/instance-types", True),
        ("GET", "/c/a/pods/b/c/fixes.json", True),
    ],
)
def test_previews_count_as_expensive_whatever_their_method(method, path, is_limited):
    assert load.is_expensive({"method": method, "path": path, "query_string": b""}) is is_limited


@pytest.mark.parametrize(("length", "is_limited"), [(b"300", False), (b"2000000", True), (b"x", False)])
def test_a_large_upload_to_the_time_page_is_expensive(length, is_limited):
    scope = {"method": "POST", "path": "/c/a/time/", "query_string": b"", "headers": [(b"content-length", length)]}
    assert load.is_expensive(scope) is is_limited
