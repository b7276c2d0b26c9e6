"""A team's deployment on loopback, for check_team.py and measure_class.py.

nginx with TLS serves two web processes under a sub-path. They, two workers and a runner each have their own data
directory, and share PostgreSQL and Redis with TLS. The first web process and the first worker go through PgBouncer.
Needs nginx, postgresql, pgbouncer, redis-server and openssl.
"""

import os
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import psycopg
import requests

from scripts.support import ROOT
from scripts.support.processes import find_free_port, is_listening, stop_on_sigterm, wait_until
from scripts.support.temporary import use_settings

BASE_PATH = "/podium"
SERVERS = ("postgres", "pgbouncer", "redis", "nginx")
PARTS = ("web-1", "web-2", "worker-1", "worker-2", "runner")
NGINX = """
daemon off; master_process off; pid nginx.pid; error_log stderr;
events {{ worker_connections 4096; }}
http {{
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    ssl_certificate cert.pem; ssl_certificate_key key.pem;
    {example}
}}
"""
PGBOUNCER = """
[databases]
postgres = host=127.0.0.1 port={postgres} user=podium
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {pgbouncer}
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_round_robin = 1
server_login_retry = 1
"""


def find_program(name: str) -> str:
    places = [os.environ["PATH"], "/usr/sbin", *map(str, Path("/usr/lib/postgresql").glob("*/bin"))]
    return shutil.which(name, path=os.pathsep.join(places)) or sys.exit(f"error: {name} is not installed")


class Team:
    def __init__(self, directory: Path, parts: Sequence[str], checkout: Path, env: dict[str, dict[str, str]]) -> None:
        self.checkout, self._env = checkout, env
        self.webs = [name for name in parts if name.startswith("web")]
        self.directory, self.certificate = directory, str(directory / "cert.pem")
        self.ports = {name: find_free_port() for name in (*SERVERS, *self.webs)}
        self.origin = f"https://127.0.0.1:{self.ports['nginx']}"
        self.url = self.origin + BASE_PATH
        self.password = secrets.token_urlsafe()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.database_user = "postgres" if os.geteuid() == 0 else None  # neither server runs as root
        self.settings = {
            "DJANGO_SETTINGS_MODULE": "config.settings",
            "SECRET_KEY": secrets.token_urlsafe(50),
            "PODIUM_URL": self.url,
            "PODIUM_TRUSTED_PROXIES": "127.0.0.1",
            "PODIUM_REDIS_URL": f"rediss://localhost:{self.ports['redis']}?db=3&password={self.password}"
            f"&ssl_ca_certs={self.certificate}&health_check_interval=5",
        }

    def get_environment(self, name: str) -> dict[str, str]:
        database = self.ports["pgbouncer" if name.endswith("-1") else "postgres"]
        return self.settings | {
            "PODIUM_HOME": str(self.directory / name),
            "PODIUM_DATABASE_URL": f"postgresql://podium@127.0.0.1:{database}/postgres",
            "HOST": "127.0.0.1",
            "PORT": str(self.ports.get(name, 1)),
        }

    def _adapt_example(self, routes_by_cluster: bool) -> str:
        """Return the nginx example of the deployment guide, with this team's ports."""
        (example,) = re.findall(r"(?s)```nginx\n(.*?)```", (ROOT / "docs/operate/deploy.md").read_text())
        options = "" if routes_by_cluster else " max_fails=0"
        servers = "".join(f"server 127.0.0.1:{self.ports[name]}{options};\n" for name in self.webs)
        changes = {r"( *server 127.*\n)+": servers, r"listen 443": f"listen 127.0.0.1:{self.ports['nginx']}"}
        if not routes_by_cluster:
            changes[r"hash \$.*"] = ""
        for pattern, replacement in changes.items():
            example, count = re.subn(pattern, replacement, example)
            if count != 1:
                sys.exit(f"error: the nginx example of the deployment guide must match {pattern} once")
        return example

    def prepare(self, routes_by_cluster: bool) -> None:
        self.directory.chmod(0o755)
        (self.directory / "nginx.conf").write_text(NGINX.format(example=self._adapt_example(routes_by_cluster)))
        (self.directory / "pgbouncer.ini").write_text(PGBOUNCER.format_map(self.ports))
        (self.directory / "postgres").mkdir()
        if self.database_user:
            shutil.chown(self.directory / "postgres", self.database_user)
        quiet: dict[str, Any] = {"cwd": self.directory, "check": True, "capture_output": True}
        initdb = [find_program("initdb"), *(["-D", "postgres", "-U", "podium", "-A", "trust", "-N", "-E", "UTF8"])]
        subprocess.run(initdb, user=self.database_user, **quiet)
        openssl = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=localhost -addext"
        subprocess.run([*openssl.split(), "subjectAltName=DNS:localhost,IP:127.0.0.1"], **quiet)

    def build_command(self, name: str) -> list[str]:
        port = self.ports.get(name)
        tls = "--tls-cert-file cert.pem --tls-key-file key.pem --tls-auth-clients no"
        commands = {
            "postgres": f"postgres -D postgres -p {port} -h 127.0.0.1 -c unix_socket_directories=",
            "pgbouncer": "pgbouncer -q pgbouncer.ini",
            "redis": f"redis-server --bind 127.0.0.1 --port 0 --tls-port {port} {tls} --requirepass {self.password}",
            "nginx": f"nginx -p {self.directory} -c nginx.conf",
        }
        if name not in commands:
            return [sys.executable, str(self.checkout / "manage.py"), name.partition("-")[0]]
        program, *arguments = commands[name].split()
        return [find_program(program), *arguments]

    def start(self, *names: str) -> None:
        for name in names:
            with (self.directory / f"{name}.log").open("ab") as log:
                self.processes[name] = subprocess.Popen(
                    self.build_command(name),
                    cwd=self.directory,
                    env=os.environ | self.get_environment(name) | self._env.get(name, {}),
                    user=self.database_user if name in ("postgres", "pgbouncer") else None,
                    start_new_session=True,
                    stdout=log,
                    stderr=log,
                )
        for name in names:
            if name in self.ports:
                self._wait_for_port(name)
        if "postgres" in names:
            wait_until(self._is_database_ready, describe=lambda: "PostgreSQL accepts connections")

    def _wait_for_port(self, name: str) -> None:
        process = self.processes[name]
        wait_until(
            lambda: is_listening(self.ports[name]) or process.poll() is not None, describe=lambda: f"{name} starts"
        )
        if process.poll() is not None:
            sys.exit(f"FAILED: {name} did not start:\n{self.read_log(name)}")

    def _is_database_ready(self) -> bool:
        with suppress(psycopg.Error), psycopg.connect(self.get_environment("script")["PODIUM_DATABASE_URL"]):
            return True
        return False

    def kill(self, name: str) -> None:
        """Kill a process and its children at once, as the loss of its machine would."""
        process = self.processes.pop(name)
        listing = subprocess.run(["ps", "-o", "pid=", "--ppid", str(process.pid)], capture_output=True, text=True)
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        for child in map(int, listing.stdout.split()):  # PostgreSQL's have process groups of their own
            with suppress(ProcessLookupError):
                os.kill(child, signal.SIGKILL)
        if name == "postgres":
            time.sleep(2)  # it refuses to start while a child still holds the shared memory

    def read_log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text()

    def log_in(self, user: str = "admin") -> requests.Session:
        session = requests.Session()
        session.trust_env, session.verify, session.headers["Origin"] = False, self.certificate, self.origin
        session.get(f"{self.url}/login/").raise_for_status()
        form = {"username": user, "password": self.password, "csrfmiddlewaretoken": session.cookies["csrftoken"]}
        response = session.post(f"{self.url}/login/", form)
        assert response.url == f"{self.url}/", f"the login ended at {response.url} with {response.status_code}"
        session.headers["X-CSRFToken"] = session.cookies["csrftoken"]
        return session


@contextmanager
def run_team(
    parts: Sequence[str] = PARTS,
    checkout: Path = ROOT,
    env: dict[str, dict[str, str]] | None = None,
    *,
    routes_by_cluster: bool = False,
) -> Iterator[Team]:
    """Start everything, and set Django up in this process as one more member.

    `env` has further variables for some parts. Unless nginx routes by cluster, the web processes take turns.
    """
    with stop_on_sigterm(), tempfile.TemporaryDirectory(prefix="podium-team-") as directory:
        team = Team(Path(directory), parts, checkout, env or {})
        try:
            team.prepare(routes_by_cluster)
            needs_pgbouncer = any(name.endswith("-1") for name in parts)
            team.start(*(name for name in SERVERS if needs_pgbouncer or name != "pgbouncer"))
            use_settings(team.get_environment("script"), checkout)
            import django

            django.setup()
            from django.contrib.auth.models import User

            from scheduler.management.bootstrap import migrate

            migrate()
            User.objects.create_superuser("admin", password=team.password)
            team.start(*parts)
            yield team
        except Exception:
            for name in set(parts) & set(team.processes):
                print(f"--- {name}\n{team.read_log(name)[-2000:]}", file=sys.stderr)
            raise
        finally:
            for name in reversed(list(team.processes)):
                with suppress(ProcessLookupError):
                    team.kill(name)
