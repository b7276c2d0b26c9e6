"""The TLS port, where a request may lack its cluster's path."""

import json

import pytest
from asgiref.sync import async_to_sync
from asgiref.testing import ApplicationCommunicator

from config.asgi import kube_application
from scheduler.models.access import ApiToken
from scheduler.services.accounts.tokens import create_api_token, revoke_tokens
from tests.dashboard.kube.client import PODS, KubeClient, build_pod
from tests.dashboard.roles import create_user, log_in
from tests.scheduler.builders import a_cluster

pytestmark = pytest.mark.django_db(transaction=True)
PAGES = [
    "/", "/login/", "/c/lab/", "/c/lab/frame.json", "/admin/", "/admin/login/", "/static/css/podium.css",
    "/api/v1/clusters", "/api/v1/openapi.json", "/metrics", "/kube/", "/kube/lab/", "/../login/", "/login/\n", "*",
]  # fmt: skip


@async_to_sync
async def fetch(path, token="", cookie=""):
    """Return the status and the JSON of an answer."""
    headers = [(b"host", b"localhost"), (b"accept", b"text/html,*/*"), (b"cookie", cookie.encode())]
    headers += [(b"authorization", f"Bearer {token}".encode())] if token else []
    scope = {"type": "http", "scheme": "https", "method": "GET", "path": path, "query_string": b"", "headers": headers}
    client = ApplicationCommunicator(kube_application, scope)
    await client.send_input({"type": "http.request"})
    start, body = await client.receive_output(30), await client.receive_output(30)
    await client.wait(30)
    return start["status"], json.loads(body["body"])


def test_a_request_without_a_path_reaches_only_the_cluster_of_its_token(kube):
    other = KubeClient(create_user("olga", "admin"), a_cluster(nodes=1, pods=0, bound=0, name="other"))
    kube.create(PODS, build_pod("web"))
    for root in ("/", "/kube/lab/live/", kube.root):
        assert fetch(f"{root}{PODS}/web", kube.token)[1]["metadata"]["name"] == "web"
    assert fetch(f"/{PODS}/web", other.token)[1]["message"] == 'pods "web" not found'
    assert fetch(f"{kube.root}{PODS}/web", other.token)[0] == 401


def test_a_request_without_a_path_needs_an_active_token_of_a_cluster(kube):
    rest = create_api_token(create_user("olga", "admin"), "REST")[1]
    revoke_tokens(ApiToken.objects.filter(cluster=kube.cluster))
    for token in ("", "wrong", rest, kube.token):
        for path in ("/version", "/healthz", f"/{PODS}"):
            status, answer = fetch(path, token)
            assert (status, answer["reason"]) == (401, "Unauthorized")


def test_no_page_is_served(kube):
    admin = create_user("root", "admin")
    session = "; ".join(f"{name}={cookie.value}" for name, cookie in log_in(admin).cookies.items())
    for token, expected in (("", 401), (create_api_token(admin, "REST")[1], 401), (kube.token, 404)):
        answers = {path: fetch(path, token, session) for path in PAGES}
        assert {path: (status, answer["kind"]) for path, (status, answer) in answers.items()} == dict.fromkeys(
            PAGES, (expected, "Status")
        )


@async_to_sync
async def open_socket(path):
    client = ApplicationCommunicator(kube_application, {"type": "websocket", "path": path, "headers": []})
    return await client.receive_output(30)


def test_no_websocket_is_served():
    assert open_socket("/ws/c/lab/frames/") == {"type": "websocket.close"}
