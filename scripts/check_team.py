"""Use a deployment of nine processes, kill each of them once, and check that nothing acknowledged is lost.

python -m scripts.check_team
"""

import json
import os
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import requests
from playwright.sync_api import expect, sync_playwright

from scripts import kill_test
from scripts.kill_test import CLUSTER, wait_for
from scripts.support import ROOT
from scripts.support.browser import launch_chromium
from scripts.support.processes import wait_until
from scripts.support.team import BASE_PATH, PARTS, SERVERS, Team, run_team

IMPORTED_NODES = 5


class Client:
    """An HTTP client that steps clusters and uploads files through the proxy, and records the acknowledged requests."""

    def __init__(self, team: Team) -> None:
        self.url, self.session = team.url, team.log_in()
        command = [sys.executable, ROOT / "manage.py", "token", "create", "admin", "--name", "check"]
        token = subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()
        self.session.headers["Authorization"] = f"Bearer {token}"
        self.acknowledged: list[tuple[int, int | None]] = []
        self.created: list[str] = []
        self.uploads: list[str] = []
        self.last_response = ""

    def post(self, path: str, **options: Any) -> dict[str, Any]:
        try:
            response = self.session.post(self.url + path, headers={"Accept": "application/json"}, timeout=60, **options)
            self.last_response = f"{response.status_code} {response.text[:200]}"
            return dict(response.json()) if response.ok else {}
        except requests.RequestException as error:
            self.last_response = str(error)
            return {}

    def step(self) -> bool:
        name = f"ack-{time.monotonic_ns()}"
        if self.post(f"/api/v1/clusters/{CLUSTER}/objects", json=kill_test.pod(name)):
            self.created.append(name)
        if result := self.post(f"/c/{CLUSTER}/commands/", json={"command": "step"}):
            self.acknowledged.append((result["seq"], result["cycle"]))
        return bool(result)

    def upload(self, name: str, content: bytes) -> None:
        if self.post("/import/", data={"name": name}, files={"file": ("cluster.json", content)}):
            self.uploads.append(name)


def check_browser(team: Team) -> None:
    """Log in, step through Celery and see the heatmap, with every request and the websocket under the sub-path."""
    from scheduler.services.loading.imports import demo_create

    demo_create()
    with sync_playwright() as playwright:
        browser = launch_chromium(playwright)
        context = browser.new_context(ignore_https_errors=True)
        page, failures, frames = context.new_page(), [], []
        page.on("response", lambda one: one.status >= 400 and failures.append(f"{one.status} {one.url}"))
        page.on("pageerror", lambda error: failures.append(str(error)))
        page.on("websocket", lambda socket: socket.on("framereceived", lambda frame: frames.append(frame)))
        page.goto(f"{team.url}/c/demo/")
        page.get_by_label("Username").fill("admin")
        page.get_by_label("Password").fill(team.password)
        page.keyboard.press("Enter")
        page.wait_for_url(f"{team.url}/c/demo/")
        wait_for("the websocket opens", lambda: page.wait_for_timeout(50) or bool(frames))
        with page.expect_response("**/commands/") as step:
            page.keyboard.press("s")
        expect(page.locator("node-rows .js-plotly-plot").first).to_be_visible(timeout=60_000)
        for path in (
            "c/demo/problems/",
            "c/demo/nodes/",
            "c/demo/what-if/",
            "import/",
            "learn/",
            "admin/",
            "api/v1/docs",
        ):
            page.goto(f"{team.url}/{path}")
            links = page.locator("a[href^='/']").evaluate_all("links => links.map((one) => one.getAttribute('href'))")
            failures += [link for link in links if not link.startswith(f"{BASE_PATH}/")]
        assert not failures, failures
        print(f"browser: logged in, stepped and saw the heatmap; the step answered {step.value.status}")


def check_connections(team: Team, client: Client) -> None:
    def fetch(path: str) -> int:
        options: dict[str, Any] = {"cookies": client.session.cookies, "verify": team.certificate, "timeout": 120}
        response = requests.get(f"{team.url}/c/demo/{path}", **options)
        if path.endswith(".jsonl"):
            assert response.text == events, "a download is incomplete"
        return response.status_code

    events = client.session.get(f"{team.url}/c/demo/events.jsonl").text
    with ThreadPoolExecutor(150) as pool:
        assert (found := Counter(pool.map(fetch, ["pods/"] * 150 + ["events.jsonl"] * 32))) == {200: 182}, found
    assert fetch("pods/?q=%00") == 200
    with ThreadPoolExecutor(30) as pool:  # error pages must return their connections
        assert set(pool.map(fetch, ["nodes/absent/"] * 120)) == {404}
    for _ in range(60):  # and so must abandoned requests
        with suppress(requests.Timeout):
            client.session.get(f"{team.url}/c/demo/nodes/", timeout=(5, 0.01))
    assert {fetch("pods/") for _ in range(4)} == {200}
    print("connections: 150 simultaneous pages and 32 downloads, half of them through PgBouncer, all answered 200")


def check_redis_is_verified(team: Team) -> None:
    untrusted = {"PODIUM_REDIS_URL": team.settings["PODIUM_REDIS_URL"].partition("&ssl_ca_certs")[0]}
    code = "from config.celery import app; app.connection().ensure_connection(max_retries=0)"
    result = subprocess.run([sys.executable, "-c", code], cwd=ROOT, env=os.environ | untrusted, capture_output=True)
    assert b"CERTIFICATE_VERIFY_FAILED" in result.stderr, result.stderr
    print("redis: Celery refuses a certificate that it does not trust")


def check_workers(team: Team, client: Client) -> None:
    """Check that workers score steps, and that an import finishes after its worker is killed."""
    from scheduler.execution.report import load_report
    from scheduler.models import Cluster, Job

    demo = Cluster.objects.get(name="demo")
    reports = [load_report(demo.pk, client.post("/c/demo/commands/", json={"command": "step"})["cycle"]) for _ in "abc"]
    assert any(task["kind"] == "map" and task["worker"] != "core" for one in reports if one for task in one["tasks"])
    logs = {name: team.read_log(name) for name in PARTS}
    assert not [name for name, text in logs.items() if "Traceback" in text or "SealError" in text], logs
    client.upload("interrupted", make_dump(4000))
    job = Job.objects.filter(cluster_name="interrupted")
    wait_for("the import starts", job.filter(state="running").exists)
    for name in ("worker-1", "worker-2"):
        team.kill(name)
    team.start("worker-1", "worker-2")
    assert not find_lost_uploads(client)
    print(f"workers: scored steps, and finished an interrupted import at attempt {job.get().attempt}")


def make_dump(pods: int) -> bytes:
    return subprocess.check_output([sys.executable, ROOT / "scripts/make_big_dump.py", str(IMPORTED_NODES), str(pods)])


def kill_each(team: Team, client: Client, cluster_id: int) -> None:
    from django.db import connections

    dump = make_dump(200)
    for name in (*PARTS, *SERVERS):
        wait_for("a step is acknowledged", client.step, lambda: client.last_response)
        client.upload(f"before-{name}", dump)
        writer = threading.Thread(target=lambda: [client.step() for _ in range(5)])
        writer.start()
        time.sleep(0.3)
        began = time.monotonic()
        team.kill(name)
        team.start(name)
        writer.join()
        connections.close_all()
        wait_for(f"a step is acknowledged after {name} was killed", client.step, lambda: client.last_response)
        frame = client.session.get(f"{team.url}/c/{CLUSTER}/frame.json").json()["frame"]
        is_running = frame["cluster"]["wanted"] == "running"
        if not is_running:
            client.post(f"/c/{CLUSTER}/commands/", json={"command": "run", "speed": 5})
        head = kill_test.head(cluster_id)
        wait_for(f"the run goes on after {name} was killed", lambda head=head: kill_test.runs(cluster_id, head))
        note = "" if is_running else "; the run had stopped and was started again"
        print(f"{name:<9} killed: back within {time.monotonic() - began:.1f} s{note}", flush=True)


def find_lost_uploads(client: Client) -> list[str]:
    from scheduler.models import Job, Node

    with suppress(TimeoutError):
        wait_until(lambda: not Job.objects.filter(state__in=("waiting", "running")).exists(), 1, patience=120)
    return [
        f"upload {name}: {json.dumps(list(Job.objects.filter(cluster_name=name).values('state', 'result')))[:300]}"
        for name in client.uploads
        if Node.objects.filter(cluster__name=name).count() != IMPORTED_NODES
    ]


def main() -> int:
    os.environ["DJANGO_ALLOW_ASYNC_UNSAFE"] = "true"  # Playwright runs an event loop in this thread
    with run_team() as team:
        from scheduler.services import run_pause, run_start

        client = Client(team)
        check_browser(team)
        check_connections(team, client)
        check_redis_is_verified(team)
        check_workers(team, client)
        cluster_id = kill_test.make_cluster()
        run_start(cluster_id, speed=5, until="")
        kill_each(team, client, cluster_id)
        run_pause(cluster_id)
        problems = find_lost_uploads(client)
        team.kill("runner")
        problems += kill_test.faults(cluster_id, client)
        counts = f"{len(client.acknowledged)} steps, {len(client.created)} pods and {len(client.uploads)} uploads"
        print(*problems, f"FAILED: {counts}" if problems else f"ok: {counts} acknowledged, none lost", sep="\n")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
