"""A small API server on this machine, which lists page by page, and a kubeconfig for it."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import pytest

from tests.scheduler.builders import a_node, a_pod

TOKEN = "never-to-be-seen"
PODS = "/api/v1/pods"


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        address = urlsplit(self.path)
        self.server.asked.append(address.path)
        if self.server.hangs:
            self.server.ended.wait(5)
            return
        status, body = self.answer(address.path, dict(parse_qsl(address.query)))
        self.send_response(status)
        self.send_header("Location", "/api/v1/secrets")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def answer(self, path, query):
        first = int(query.get("continue", 0))
        if self.headers["Authorization"] != f"Bearer {TOKEN}":
            return 401, {}
        if status := self.server.statuses.get((path, first)):
            return status, {"message": TOKEN}
        if "kruise" in path and not any(one.startswith(path) for one in self.server.lists):
            return 404, {}
        objects, end = self.server.lists.get(path, []), first + 2
        head = {"kind": f"{objects[0]['kind']}List", "apiVersion": objects[0]["apiVersion"]} if objects else {}
        items = [{key: value for key, value in one.items() if key not in head} for one in objects[first:end]]
        return 200, {**head, "metadata": {"continue": str(end)} if end < len(objects) else {}, "items": items}

    def log_message(self, *args):
        pass


class ApiServer(ThreadingHTTPServer):
    """`lists`: objects by path. `statuses`: what is answered instead, by path and first index of the page."""

    def __init__(self, kubeconfig):
        super().__init__(("127.0.0.1", 0), Handler)
        self.lists = {"/api/v1/nodes": [a_node("n1")], PODS: [a_pod(f"payroll-{n}", nodeName="n1") for n in range(5)]}
        self.asked, self.statuses, self.hangs, self.ended = [], {}, False, threading.Event()
        self.kubeconfig = kubeconfig
        self.configure()

    def configure(self, server="http://127.0.0.1:{port}", user=None):
        config = {
            "current-context": "prod",
            "contexts": [{"name": "prod", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": server.format(port=self.server_port)}}],
            "users": [{"name": "u", "user": user or {"token": TOKEN}}],
        }
        self.kubeconfig.write_text(json.dumps(config))


@pytest.fixture
def api(tmp_path):
    with ApiServer(tmp_path / "kubeconfig") as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server
        server.ended.set()
        server.shutdown()
