"""`up` and `runserver` as a user runs them: what they start, how they end, and one line for what prevents a start."""

import io
import json
import os
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPSConnection
from http.cookiejar import CookieJar
from itertools import repeat
from pathlib import Path
from unittest.mock import Mock
from urllib.error import HTTPError
from urllib.parse import urlencode

import django
import pytest
from websockets.sync.client import connect

from scheduler.management import supervisor
from scheduler.management.commands import up as up_command
from scheduler.management.embedded import find_server
from scheduler.management.errors import StartError
from tests.services import ROOT, wait_until
from tests.shared_directories import build_once

PATIENCE_SECONDS = 90
SERVER = Path(find_server()).name


def free_port() -> int:
    with closing(socket.create_server(("127.0.0.1", 0))) as server:
        return server.getsockname()[1]


def environment(home: Path, **changes: str) -> dict[str, str]:
    cleared = {key: value for key, value in os.environ.items() if key not in ("REDIS_URL", "DATABASE_URL", "HOST")}
    return {**cleared, "PODIUM_HOME": str(home), "PORT": str(free_port()), **changes}


def read_name(pid: int | str) -> str:
    """Return the name of a process, which tells a fork from its parent, and its command line."""
    return "".join(Path(f"/proc/{pid}/{file}").read_text() for file in ("comm", "cmdline"))


class Up:
    """A started `manage.py up` and what it has printed."""

    def __init__(self, home: Path, *arguments: str, command: str = "up", checkout: Path = ROOT, **changes: str) -> None:
        self.env = environment(home, **changes)
        self.lines: list[str] = []
        self.process = subprocess.Popen(
            [sys.executable, "manage.py", command, *arguments],
            cwd=checkout,
            env=self.env,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        assert self.process.stdout is not None
        with self.process.stdout as stream:
            self.lines.extend(stream)

    @property
    def text(self) -> str:
        return "".join(self.lines)

    def wait_until_ready(self) -> Up:
        wait_until(lambda: "Podium is ready" in self.text or self.process.poll() is not None, PATIENCE_SECONDS)
        assert "Podium is ready" in self.text, self.text
        return self

    def get(self, path: str) -> int:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.env['PORT']}{path}", timeout=20) as answer:
            return answer.status

    def get_over_tls(self, path: str) -> bytes:
        home = Path(self.env["PODIUM_HOME"])
        address = (home / "tls-url").read_text().removeprefix("https://")
        with closing(HTTPSConnection(address, context=ssl.create_default_context(cafile=home / "tls.pem"))) as client:
            client.request("GET", path)
            return client.getresponse().read()

    def descendants(self) -> dict[int, str]:
        """Every process below this one, with its name."""
        found, parents = {}, [self.process.pid]
        while parents:
            for task in Path(f"/proc/{parents.pop()}/task").glob("*/children"):
                for pid in map(int, task.read_text().split()):
                    found[pid] = read_name(pid)
                    parents.append(pid)
        return found

    def child(self, name: str) -> int | None:
        """The pid of one of the four children, None while it does not run."""
        own = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        return next((int(pid) for pid in own if name in read_name(pid)), None)

    def stop(self, number: signal.Signals = signal.SIGINT) -> int:
        if self.process.poll() is None:
            self.process.send_signal(number)
        self.process.stdin.close()
        return self.process.wait(30)


def gone(pids) -> bool:
    return not any(Path(f"/proc/{pid}/cmdline").exists() and Path(f"/proc/{pid}/cmdline").read_text() for pid in pids)


@pytest.fixture
def home(tmp_path):
    return tmp_path / "home"


def prepare_home(home: Path) -> None:
    """Give a data directory static files, tables and demos, but no administrator."""
    code = """
import django
django.setup()
from scheduler.management import bootstrap
bootstrap.migrate()
bootstrap.collect_static(print)
bootstrap.create_demo(print)
django.db.connection.close()
"""
    settings = {"DJANGO_SETTINGS_MODULE": "config.settings"}
    subprocess.run([sys.executable, "-c", code], cwd=ROOT, env=environment(home, **settings), check=True)


@pytest.fixture
def prepared(home, request):
    """Spare `up` the slow parts of a first start."""
    prepared_home = build_once(request, "prepared", prepare_home)
    shutil.copytree(prepared_home / "static", home / "static", copy_function=os.link)
    shutil.copy(prepared_home / "podium.sqlite3", home)


@pytest.fixture
def up(home):
    started = []
    home.mkdir(exist_ok=True)

    def start(*arguments: str, **changes: str) -> Up:
        started.append(Up(home, *arguments, **changes))
        return started[-1]

    yield start
    for one in started:
        one.stop(signal.SIGTERM)
        print(one.text)  # shown for a test that failed


def refused(home: Path, **changes: str) -> str:
    """The one line that a start which cannot be says; exit code 1, no traceback, no password."""
    done = subprocess.run(
        [sys.executable, "manage.py", "up"],
        cwd=ROOT,
        env=environment(home, **changes),
        capture_output=True,
        text=True,
        timeout=PATIENCE_SECONDS,
    )
    lines = (done.stdout + done.stderr).strip().splitlines()
    assert done.returncode == 1
    assert len(lines) == 1, lines
    assert "hunter2" not in lines[0]
    return lines[0]


@pytest.mark.slow
@pytest.mark.services
def test_up_starts_everything_and_stops_it_without_orphans(up):
    first = up().wait_until_ready()
    assert first.get("/login/") == 200
    assert b'"reason":"Unauthorized"' in first.get_over_tls("/login/")
    password = next(line.split()[-1] for line in first.lines if " admin  " in line)
    assert len(password) >= 12
    names = " ".join(first.descendants().values())
    assert all(part in names for part in (SERVER, "podium worker", "podium runner", "podium web"))
    pids = list(first.descendants())
    assert first.stop(signal.SIGINT) == 0
    wait_until(lambda: gone(pids), 5)
    assert "Stopped." in first.text
    assert f"source {shlex.quote(str(ROOT / '.venv/bin/activate'))}\n" in first.text
    assert f"Using the SQLite file {first.env['PODIUM_HOME']}/podium.sqlite3.\n" in first.text
    assert "Traceback" not in first.text
    second = up("--port", first.env["PORT"], "--host=localhost").wait_until_ready()
    assert f"ready at http://localhost:{first.env['PORT']}/" in second.text
    assert first.get("/login/") == 200
    assert "kubectl" not in second.text


class Browser:
    """A logged-in user who speaks HTTP."""

    def __init__(self, up: Up, password: str) -> None:
        self.root = f"http://127.0.0.1:{up.env['PORT']}"
        self.jar = CookieJar()
        self.opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(self.jar))
        self.opener.open(f"{self.root}/login/", timeout=20).read()
        form = {"username": "admin", "password": password, "csrfmiddlewaretoken": self.token}
        self.opener.open(f"{self.root}/login/", urlencode(form).encode(), timeout=20).read()

    @property
    def token(self) -> str:
        return next(cookie.value for cookie in self.jar if cookie.name == "csrftoken")

    def command(self, cluster: str = "demo", **order) -> dict:
        headers = {"Content-Type": "application/json", "X-CSRFToken": self.token}
        request = urllib.request.Request(f"{self.root}/c/{cluster}/commands/", json.dumps(order).encode(), headers)
        return json.load(self.opener.open(request, timeout=30))

    def cluster(self) -> dict:
        return json.load(self.opener.open(f"{self.root}/c/demo/frame.json", timeout=30))["frame"]["cluster"]


def check_the_documented_client_prints_queues_and_scores(browser: Browser) -> None:
    (code,) = re.findall(r"```python\n(.*?)```", (ROOT / "docs/reference/websocket.md").read_text(), re.DOTALL)
    command = [sys.executable, "-uc", code.replace("127.0.0.1:8000", browser.root.removeprefix("http://"))]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as client:
        deadline = threading.Timer(PATIENCE_SECONDS, client.kill)
        deadline.start()
        try:
            assert "'active': 3, 'backoff': 0, 'unschedulable': 0" in client.stdout.readline()
            browser.command("tour", command="next")
            assert any("'active': 2" in line for line in client.stdout)
            assert any(re.match(r"shop/checkout {'node-a1': \d+, ", line) for line in client.stdout)
        finally:
            deadline.cancel()
            client.kill()


@pytest.mark.slow
@pytest.mark.services
def test_a_second_up_is_refused_and_the_first_still_steps_through_the_workers_and_runs(prepared, up, home):
    running = up(PODIUM_ADMIN_PASSWORD="correct horse battery").wait_until_ready()
    line = refused(home)
    assert line.startswith("error: Podium is already running in ")
    assert f"process {running.process.pid}" in line

    browser = Browser(running, "correct horse battery")
    stepped = browser.command(command="step")
    assert stepped["ok"]
    assert stepped["cycle"] == 1
    assert browser.cluster()["executor"] == "celery"
    browser.command(command="run", speed=0)
    wait_until(lambda: browser.cluster()["wanted_reason"].startswith("Simulation finished: "), 60)
    assert browser.cluster()["seq"] > stepped["seq"]
    check_the_documented_client_prints_queues_and_scores(browser)


@pytest.mark.slow
@pytest.mark.services
def test_a_child_that_dies_is_started_again_and_nothing_survives_a_kill(prepared, up):
    running = up(PODIUM_ADMIN_PASSWORD="correct horse battery").wait_until_ready()
    assert "correct horse" not in running.text
    for count, name in enumerate(("web", SERVER, "worker"), start=1):
        before = running.child(name)
        os.kill(before, signal.SIGKILL)
        wait_until(lambda: running.text.count("(signal SIGKILL); restarting in 1 s") == count)  # noqa: B023
        wait_until(lambda: running.child(name) not in (None, before))  # noqa: B023
    assert running.get("/login/") == 200
    assert running.get_over_tls("/")
    pids = list(running.descendants())
    running.process.kill()
    running.process.wait()
    wait_until(lambda: gone(pids), 5)
    again = up().wait_until_ready()
    assert again.get("/login/") == 200
    assert " admin  " not in again.text
    assert "First start" not in again.text
    assert "Collecting" not in again.text
    assert again.stop(signal.SIGTERM) == 0


class Developer:
    """Works on copies of Podium and of a project of their own, under `runserver`."""

    def __init__(self, up, folder: Path) -> None:
        self.checkout, self.project, port = folder / "checkout", folder / "project", str(free_port())
        for name in ("config", "scheduler", "dashboard", "templates", "static"):
            shutil.copytree(ROOT / name, self.checkout / name)
        shutil.copy(ROOT / "manage.py", self.checkout)
        shutil.copytree(ROOT / "tests/own_project", self.project)
        arguments = [f"127.0.0.1:{port}", "--settings=own_settings", f"--pythonpath={self.project}"]
        self.server = up(*arguments, command="runserver", checkout=self.checkout, PODIUM_ADMIN_PASSWORD="correct horse")
        self.server.wait_until_ready().env["PORT"] = port
        self.browser = Browser(self.server, "correct horse")

    def edit_file(self, path: Path, old: str, new: str) -> None:
        web, draft = self.server.child("web"), path.with_name(".draft")
        draft.write_text(path.read_text().replace(old, new))
        draft.replace(path)
        self.wait_for_text(f"{path} changed, reloading.")
        wait_until(lambda: gone([web]), PATIENCE_SECONDS)

    def wait_for_text(self, text: str) -> None:
        wait_until(lambda: text in self.server.text, PATIENCE_SECONDS)

    def read_page(self, path: str) -> str:
        try:
            answer = self.browser.opener.open(self.browser.root + path, timeout=PATIENCE_SECONDS)
        except HTTPError as error:
            answer = error
        with answer:
            return answer.read().decode()


def check_the_whole_product_is_served(developer):
    browser = developer.browser
    assert f" on Django {django.get_version()}," in developer.server.text
    with connect(
        f"{browser.root.replace('http', 'ws')}/ws/c/demo/frames/", origin=browser.root, proxy=None
    ) as websocket:
        websocket.send(json.dumps({"type": "view", "id": 1, "query": ""}))
        kinds = (json.loads(websocket.recv(PATIENCE_SECONDS))["type"] for _ in range(PATIENCE_SECONDS))
        assert (next(kinds), next(kind for kind in kinds if kind != "alive")) == ("hello", "frame")
    wait_until(lambda: browser.cluster()["executor"] == "celery")


def check_a_request_is_logged_without_its_query(developer):
    assert developer.read_page("/notes/demo/?token=hunter2") == "0 notes"
    developer.wait_for_text('"GET /notes/demo/ HTTP/1.1" 200')
    assert "hunter2" not in developer.server.text


def check_a_template_restarts_only_the_web_process(developer):
    worker = developer.server.child("worker")
    (developer.checkout / "config/.settings.py.swp").touch()
    (developer.project / "notes/written.log").touch()
    developer.edit_file(developer.checkout / "templates/base.html", "</body>", "edited</body>")
    assert "edited</body>" in developer.read_page("/c/demo/nodes/")
    assert developer.server.child("worker") == worker


def check_a_syntax_error_is_printed_once(developer):
    """Every process imports the settings, and none has imported the broken module before."""
    (developer.project / "more_settings.py").write_text("broken(")
    developer.edit_file(developer.project / "own_settings.py", "import os", "import os, more_settings")
    assert "The code cannot be loaded" in developer.read_page("/notes/demo/")
    developer.wait_for_text("web cannot start; waiting for a file to change.")
    assert developer.server.child("worker") is None
    developer.edit_file(developer.project / "more_settings.py", "broken(", "print('mended')")
    developer.wait_for_text("mended")
    assert developer.server.text.count("SyntaxError") == 1


def check_a_module_outside_the_apps_is_watched(developer):
    """Only the web process has imported it, after `runserver` had started."""
    (developer.project / "greeting.py").write_text("print('hello once')")
    developer.edit_file(developer.project / "notes/views.py", "\ndef ", "\nimport greeting\ndef ")
    assert developer.read_page("/notes/demo/") == "0 notes"
    developer.edit_file(developer.project / "greeting.py", "once", "once more")
    developer.wait_for_text("hello once more")


def check_an_edited_view_stops_at_its_breakpoint(developer):
    developer.edit_file(developer.project / "notes/views.py", "    return", "    breakpoint()\n    return")
    with ThreadPoolExecutor(1) as thread:
        page = thread.submit(developer.read_page, "/notes/demo/")
        developer.wait_for_text("count_notes()")
        print("p cluster.upper()\ncontinue", file=developer.server.process.stdin, flush=True)
        assert page.result() == "0 notes"
    developer.wait_for_text("(Pdb) 'DEMO'")


@pytest.mark.slow
@pytest.mark.services
def test_runserver_serves_and_reloads_podium_and_the_developers_app(prepared, up, tmp_path):
    """One test, because a start takes seconds and each process of xdist would repeat a fixture's."""
    developer = Developer(up, tmp_path)
    broker = developer.server.child(SERVER)
    check_the_whole_product_is_served(developer)
    check_a_request_is_logged_without_its_query(developer)
    check_a_template_restarts_only_the_web_process(developer)
    check_a_module_outside_the_apps_is_watched(developer)
    check_a_syntax_error_is_printed_once(developer)
    check_an_edited_view_stops_at_its_breakpoint(developer)
    developer.wait_for_text("worker | mended")
    developer.wait_for_text("runner | mended")
    assert developer.server.child(SERVER) == broker
    os.kill(broker, signal.SIGKILL)
    developer.wait_for_text("(signal SIGKILL); restarting")


@pytest.fixture
def starting(monkeypatch):
    """The command with no patience at all, before it has started a child."""
    monkeypatch.setattr(up_command, "WEB_SECONDS", 0)
    monkeypatch.setattr(up_command, "REDIS_SECONDS", 0)
    monkeypatch.setattr(supervisor, "FIRST_PAUSE", 0.01)
    command = up_command.Command(stdout=io.StringIO())
    command.stopping, command.supervisor = threading.Event(), supervisor.Supervisor(command.print_line)
    yield command
    command.supervisor.stop()


def test_a_slow_web_server_is_waited_for(starting, monkeypatch):
    monkeypatch.setattr(up_command, "status_of", Mock(side_effect=[None, None, 200]))
    starting.supervisor.start(supervisor.Child("web", ["sleep", "60"]))
    assert starting.wait_for_web()
    assert starting.stdout.getvalue() == "Still waiting for the web server. Press Ctrl-C to stop.\n" * 2


def test_a_slow_broker_is_waited_for(starting, monkeypatch, settings, tmp_path):
    settings.REDIS_EMBEDDED, settings.REDIS_SOCKET = True, tmp_path / "s.sock"
    monkeypatch.setattr(up_command, "server_command", lambda path: ["sleep", "60"])
    monkeypatch.setattr(up_command, "probe_redis", Mock(side_effect=["no socket", ""]))
    starting.start_redis()
    assert starting.stdout.getvalue().startswith("Still waiting for the embedded broker.")


def test_a_web_server_that_keeps_crashing_ends_the_start(starting, monkeypatch):
    monkeypatch.setattr(up_command, "status_of", lambda host, port: None)
    starting.supervisor.start(supervisor.Child("web", ["false"]))
    with pytest.raises(StartError, match="Cannot start the web server"):
        starting.wait_for_web()


@pytest.mark.parametrize(("command", "heartbeats"), [("sleep", [False, False, True]), ("false", repeat(False))])
def test_the_link_waits_for_a_worker_unless_it_crashes(starting, monkeypatch, command, heartbeats):
    monkeypatch.setattr(up_command, "alive", alive := Mock(side_effect=heartbeats))
    starting.supervisor.start(worker := supervisor.Child("worker", [command, "60"]))
    assert starting.wait_for_heartbeat("worker")
    assert worker.crashes if command == "false" else alive.call_count == 3


@pytest.mark.parametrize(("name", "is_pooled"), [("web", True), ("worker", False)])
def test_only_the_forked_web_process_has_a_pool(monkeypatch, name, is_pooled):
    database = {"ENGINE": "config.backends.postgresql", "OPTIONS": {}}
    monkeypatch.setattr(up_command, "settings", Mock(DATABASES={"default": database}))
    monkeypatch.setattr(up_command, "run_command", Mock())
    monkeypatch.setattr(sys, "argv", [])
    up_command._run_forked(name)
    assert ("pool" in database["OPTIONS"]) == is_pooled


@pytest.mark.slow
def test_another_host_is_told_what_it_means(home):
    code = "from scheduler.management.welcome import welcome; print(*welcome('', None, 0))"
    command = [sys.executable, "manage.py", "shell", "-c", code]
    text = subprocess.check_output(command, cwd=ROOT, env=environment(home, HOST="0.0.0.0"), text=True)
    assert "reachable from other machines. All access requires a login" in text


@pytest.mark.slow
def test_a_port_in_use_is_one_line(home):
    with closing(socket.create_server(("127.0.0.1", 0))) as other:
        port = other.getsockname()[1]
        assert refused(home, PORT=str(port)).startswith(f"error: Port {port} on 127.0.0.1 is in use.")


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        pytest.param(
            {"REDIS_URL": "redis://:hunter2@127.0.0.1:1/0"},
            "error: REDIS_URL: cannot connect to redis://127.0.0.1:1/0: ",
            id="redis away",
            marks=pytest.mark.slow,
        ),
        pytest.param({"REDIS_URL": "http://127.0.0.1"}, "error: REDIS_URL must begin", id="no redis URL"),
        pytest.param({"REDIS_URL": "redis://127.0.0.1:port"}, "error: REDIS_URL", id="bad redis port"),
        pytest.param(
            {"DATABASE_URL": "postgresql://me:hunter2@127.0.0.1:1/podium"},
            "error: DATABASE_URL: the database cannot be opened: ",
            id="database away",
        ),
        pytest.param({"DATABASE_URL": "sqlite:////no/such/folder/x.sqlite3"}, "error: DATABASE_URL: ", id="no folder"),
        pytest.param({"DATABASE_URL": "mysql://x/y"}, "error: DATABASE_URL must begin with", id="unknown database"),
        pytest.param({"PORT": "eighty"}, "error: PORT='eighty' is not an integer.", id="port is no number"),
        pytest.param({"PORT": "70000"}, "error: PORT=70000 must be between", id="port too high"),
        pytest.param(
            {"HOST": "no.such.host.invalid"}, "error: HOST=no.such.host.invalid is not an address", id="no such host"
        ),
        pytest.param({"HOST": "192.0.2.1"}, "error: Cannot listen on 192.0.2.1 port ", id="address of another machine"),
    ],
)
def test_what_prevents_a_start_is_one_line(home, changes, expected):
    assert refused(home, **changes).startswith(expected)


@pytest.mark.slow
def test_a_data_directory_with_too_long_a_name_is_one_line(tmp_path):
    line = refused(tmp_path / ("x" * 100))
    assert "too long for a Unix socket" in line


def test_a_data_directory_that_cannot_be_made_is_one_line(tmp_path):
    (tmp_path / "file").touch()
    assert refused(tmp_path / "file" / "home").startswith("error: PODIUM_HOME")
