"""A small API server on this machine, which lists page by page and serves watches, and a kubeconfig for it."""

import base64
import json
import socket
import struct
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import pytest

from tests.scheduler.builders import a_node, a_pod

TOKEN = "never-to-be-seen"
PODS = "/api/v1/pods"
RESET, CUT_OFF = "reset", "cut off"  # in place of a status: the connection ends before the response, or in its body


def build_id_token(seconds, serial=0):
    """Return an OIDC ID token that expires in that many seconds."""
    claims = json.dumps({"exp": int(time.time() + seconds), "jti": serial}).encode()
    return f"e30.{base64.urlsafe_b64encode(claims).decode().rstrip('=')}.signature"


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        address = urlsplit(self.path)
        self.server.proxy_logins.add(self.headers["Proxy-Authorization"])
        self.server.asked.append(address.path)
        if self.server.hangs:
            self.server.ended.wait(5)
            return
        query = dict(parse_qsl(address.query))
        status, body = self.answer(address.path, query)
        if status in (RESET, CUT_OFF):
            self.reset(status)
            return
        self.send_response(status)
        if self.server.retry_after:
            self.send_header("Retry-After", self.server.retry_after)
        self.send_header("Location", "/api/v1/secrets")
        self.end_headers()
        with suppress(OSError):
            if status == 200 and "watch" in query:
                self.stream(address.path, int(query["resourceVersion"]))
            else:
                self.wfile.write(json.dumps(body).encode())

    def do_POST(self):
        self.server.asked.append(f"POST {urlsplit(self.path).path}")
        self.reset(RESET)

    def reset(self, when):
        if when == CUT_OFF:
            self.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: 999\r\n\r\n{"metadata": {}, "items": []}')
        else:
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.rfile.close()
            self.connection.close()

    def stream(self, path, version):
        server, generation = self.server, self.server.generation
        if version < server.oldest:
            self.wfile.write(json.dumps({"type": "ERROR", "object": {"kind": "Status", "code": 410}}).encode() + b"\n")
            return
        while generation == server.generation and not server.ended.is_set():
            for number, where, line in list(server.changes):
                if where == path and number > version:
                    version = number
                    self.wfile.write(line + b"\n")
            server.ended.wait(0.05)

    def answer(self, path, query):
        first = int(query.get("continue", 0))
        self.server.headers = self.headers
        if self.headers["Authorization"] != f"Bearer {self.server.token}":
            return 401, {}
        if once := self.server.once.get((path, first)):
            return once.pop(0), {}
        if status := self.server.statuses.get((path, first)):
            return status, {"message": TOKEN}
        if path in self.server.documents:
            return 200, self.server.documents[path]
        if ("kruise" in path or "/configmaps/" in path) and not any(one.startswith(path) for one in self.server.lists):
            return 404, {}
        objects, end = self.server.lists.get(path, []), first + 2
        head = {"kind": f"{objects[0]['kind']}List", "apiVersion": objects[0]["apiVersion"]} if objects else {}
        items = [{key: value for key, value in one.items() if key not in head} for one in objects[first:end]]
        metadata = {"resourceVersion": str(self.server.version)} | (
            {"continue": str(end)} if end < len(objects) else {}
        )
        return 200, {**head, "metadata": metadata, "items": items}

    def log_message(self, *args):
        pass


class ApiServer(ThreadingHTTPServer):
    """`lists`: objects by path. `statuses`: what is answered instead, by path and first index of the page.

    `once`: the same as lists that are used up. `documents`: responses other than lists, by path.
    """

    request_queue_size = 128

    def __init__(self, kubeconfig):
        super().__init__(("127.0.0.1", 0), Handler)
        self.lists = {"/api/v1/nodes": [a_node("n1")], PODS: [a_pod(f"payroll-{n}", nodeName="n1") for n in range(5)]}
        self.asked, self.statuses, self.hangs, self.ended = [], {}, False, threading.Event()
        self.kubeconfig, self.token, self.once, self.retry_after = kubeconfig, TOKEN, {}, ""
        self.changes, self.version, self.oldest, self.generation = [], 1, 0, 0
        self.proxy_logins, self.documents = set(), {"/apis": {"groups": []}}
        self.configure()

    def put(self, path, manifest, action="MODIFIED"):
        """Add, replace or delete an object, and send that to the watches."""
        others = [one for one in self.lists.get(path, []) if one["metadata"]["name"] != manifest["metadata"]["name"]]
        self.lists[path] = others if action == "DELETED" else [*others, manifest]
        self.version += 1
        sent = {**manifest, "metadata": {**manifest["metadata"], "resourceVersion": str(self.version)}}
        self.changes.append((self.version, path, json.dumps({"type": action, "object": sent}).encode()))

    def end_watches(self):
        self.generation += 1

    def configure(self, server="http://127.0.0.1:{port}", user=None, **cluster):
        config = {
            "current-context": "prod",
            "contexts": [{"name": "prod", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": server.format(port=self.server_port), **cluster}}],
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
