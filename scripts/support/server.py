"""Starts `podium up`, and connects to it."""

import json
import os
import re
import secrets
import subprocess
import sys
import tempfile
import time
from base64 import b64decode
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cached_property
from html.parser import HTMLParser
from pathlib import Path
from typing import Any

import psutil
import requests

from scripts.support.processes import PATIENCE_SECONDS, find_free_port, stop_on_sigterm, wait_until


class _FormValues(HTMLParser):
    """The values that a browser would submit from a page."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.values: dict[str, list[str]] = defaultdict(list)
        self._name, self._last_tag = "", ""
        self.feed(re.sub("(?s)<template.*?</template>", "", page))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        fields = {name: value or "" for name, value in attrs}
        name, kind = fields.get("name", ""), fields.get("type")
        if tag in ("select", "textarea"):
            self._name = name
            self.values[name].append("")
        elif tag == "option" and ("selected" in fields or self._last_tag == "select"):
            self.values[self._name][-1] = fields.get("value", "")
        elif tag == "input" and name and (kind not in ("submit", "checkbox", "radio") or "checked" in fields):
            self.values[name].append(fields.get("value", "on" if kind == "checkbox" else ""))
        self._last_tag = tag

    def handle_data(self, data: str) -> None:
        if self._last_tag == "textarea":
            self.values[self._name][-1] = data.removeprefix("\n")

    def handle_endtag(self, tag: str) -> None:
        self._last_tag = ""


class Server:
    """`podium up`, with an administrator logged in. `up_env` is added to its environment, but not to commands'."""

    def __init__(self, checkout: Path, home: str, port: int, up_env: dict[str, str] | None = None) -> None:
        self.home, self.site, self.http = Path(home), f"http://127.0.0.1:{port}", requests.Session()
        self.http.trust_env, self.password = False, secrets.token_hex()
        self.env = {name: os.environ[name] for name in ("PATH", "HOME", "LANG", "TMPDIR") if name in os.environ}
        self.env |= {"PODIUM_HOME": home, "PODIUM_HOST": "127.0.0.1", "PODIUM_PORT": str(port)}
        self.env["PODIUM_ADMIN_PASSWORD"] = self.password
        self.checkout, self.idle_rate, self.received = checkout, 0.0, 0
        self.processes: list[psutil.Process] = []
        env = self.env | (up_env or {})
        with (self.home / "up.log").open("w") as log:
            self.up = psutil.Popen(
                [sys.executable, "manage.py", "up"], cwd=self.checkout, env=env, stdout=log, stderr=log
            )

    def has_printed_link(self) -> bool:
        log = (self.home / "up.log").read_text()
        if self.up.poll() is not None:
            raise RuntimeError(f"`podium up` ended:\n{log}")
        return "/login/" in log

    def is_ready(self) -> bool:
        return self.has_printed_link() and self.http.get(f"{self.site}/healthz", timeout=PATIENCE_SECONDS).ok

    def log_in(self) -> None:
        wait_until(self.is_ready, 1)
        self.submit("/login/?next=/healthz", username="admin", password=self.password)

    def request(self, method: str, path: str, **options: Any) -> requests.Response:
        response = self.http.request(method, self.site + path, timeout=PATIENCE_SECONDS, **options)
        if not response.ok:
            raise RuntimeError(f"{method} {path}: {response.status_code} {response.text[:300]}")
        self.received += len(response.content)
        return response

    def submit(self, path: str, **changes: str) -> None:
        values = _FormValues(self.request("GET", path).text).values
        if not self.request("POST", path, data=values | changes).history:
            raise RuntimeError(f"The form at {path} was refused.")

    def run_command(self, *arguments: str, file: object = None) -> str:
        if file is not None:
            (self.home / "input.json").write_text(json.dumps(file))
            arguments += ("-f", str(self.home / "input.json"))
        done = subprocess.run(
            [sys.executable, "manage.py", *arguments], cwd=self.checkout, env=self.env, capture_output=True, text=True
        )
        if done.returncode:
            raise RuntimeError(done.stderr)
        return done.stdout

    @cached_property
    def api_token(self) -> str:
        return self.run_command("token", "create", "admin", "--name", "benchmark").strip()

    def read_cpu(self) -> float:
        """Return the CPU seconds so far, less idle use. The clock's ID is that of clock_getcpuclockid(3)."""
        used = sum(time.clock_gettime(~process.pid << 3 | 2) for process in self.processes)
        return used - self.idle_rate * time.monotonic()

    def measure_rate(self, seconds: float) -> float:
        before, began = self.read_cpu(), time.monotonic()
        time.sleep(seconds)
        return (self.read_cpu() - before) / (time.monotonic() - began)

    def calibrate(self) -> None:
        self.processes, self.idle_rate = [self.up, *self.up.children(recursive=True)], 0.0
        self.idle_rate = min(self.measure_rate(2) for _ in range(2))


@contextmanager
def start_server(checkout: Path, home: str, up_env: dict[str, str] | None = None) -> Iterator[Server]:
    """Yield a server that may not answer yet, and stop it afterwards."""
    server = Server(checkout, home, find_free_port(), up_env)
    try:
        yield server
    finally:
        with suppress(psutil.NoSuchProcess):
            server.up.terminate()
            server.up.wait(60)
        if "Traceback" in (log := (server.home / "up.log").read_text()):
            print(log, file=sys.stderr)


@contextmanager
def run_server(checkout: Path, up_env: dict[str, str] | None = None) -> Iterator[Server]:
    """Yield a server with a new data directory, and an administrator logged in."""
    with (
        stop_on_sigterm(),
        tempfile.TemporaryDirectory(prefix="podium-up-") as home,
        start_server(checkout, home, up_env) as server,
    ):
        server.log_in()
        yield server


def connect_client(server: Server, name: str) -> tuple[requests.Session, str]:
    """Return a client of the Kubernetes API, and the address of the paused context."""
    config = json.loads(server.run_command("kubeconfig", name))
    paused, authority, http = config["clusters"][1]["cluster"], server.home / "authority.pem", requests.Session()
    authority.write_bytes(b64decode(paused["certificate-authority-data"]))
    http.trust_env, http.verify = False, str(authority)
    http.headers["Authorization"] = f"Bearer {config['users'][0]['user']['token']}"
    return http, paused["server"]
