"""An HTTP front for a test control plane on loopback, which records requests and injects faults."""

import re
import socket
import threading
from collections import Counter
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import urllib3

from tests.cluster.control_plane import HOST


class Handler(BaseHTTPRequestHandler):
    def handle_one_request(self):
        with suppress(OSError, urllib3.exceptions.HTTPError):  # either side may be killed
            super().handle_one_request()

    def parse_request(self):
        parsed = super().parse_request()
        self.server.requests[self.command, self.path.partition("?")[0]] += parsed
        return parsed

    def do_GET(self):
        proxy, path = self.server, self.path
        if proxy.is_throttling:
            self.respond(429, {"Retry-After": "1"})
            return
        if "watch=true" in path and path.partition("?")[0] in proxy.expiring:
            proxy.expiring.discard(path.partition("?")[0])
            path = re.sub(r"resourceVersion=\d+", "resourceVersion=1", path)  # the API server answers with its own 410
        headers = {"Authorization": self.headers["Authorization"]}
        with proxy.upstream.request("GET", path, headers=headers, preload_content=False) as response:
            proxy.connections.add(self.connection)
            try:
                self.respond(response.status, {})
                while chunk := response.read1(1 << 16):
                    proxy.statuses[410] += b'"code":410' in chunk
                    self.wfile.write(chunk)
            finally:
                proxy.connections.discard(self.connection)

    def respond(self, status, headers):
        self.server.statuses[status] += 1
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, *args):
        pass


class FaultProxy(ThreadingHTTPServer):
    """`expiring`: paths whose next watch is too old. `requests` counts by method and path."""

    request_queue_size = 128

    def __init__(self, plane):
        super().__init__((HOST, 0), Handler)
        certificate = str(plane.directory / "tls.crt")
        self.upstream = urllib3.HTTPSConnectionPool(HOST, plane.port, ca_certs=certificate, retries=False, maxsize=200)
        self.url = f"http://{HOST}:{self.server_port}"
        self.requests, self.statuses = Counter(), Counter()
        self.connections, self.expiring, self.is_throttling = set(), set(), False
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def end_streams(self):
        for connection in list(self.connections):
            with suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def __exit__(self, *args):
        self.shutdown()
        self.upstream.close()
        super().__exit__(*args)
