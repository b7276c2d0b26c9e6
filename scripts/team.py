"""A team's deployment on loopback, for check_team.py and measure_class.py.

nginx with TLS serves two web processes under a sub-path. They, two workers and a runner each have their own data
directory, and share PostgreSQL and Redis with TLS. The first web process and the first worker go through PgBouncer.
Needs nginx, postgresql, pgbouncer, redis-server and openssl.
"""

import os
import secrets
import shutil
import signal
import socket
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

from scripts.kill_test import ROOT, wait_for

BASE_PATH = "/podium"
SERVERS = ("postgres", "pgbouncer", "redis", "nginx")
PARTS = ("web-1", "web-2", "worker-1", "worker-2", "runner")
NGINX = """
daemon off; master_process off; pid nginx.pid; error_log stderr;
events {{ worker_connections 4096; }}
http {{
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    upstream podium {{ {upstream} }}
    server {{
        listen 127.0.0.1:{nginx} ssl;
        ssl_certificate cert.pem; ssl_certificate_key key.pem;
        location /podium/ {{
            proxy_pass http://podium;
            proxy_http_version 1.1;
            proxy_set_header Host $http_host;
            proxy_set_header X-Forwarded-For $remote_addr;
            proxy_set_header X-Forwarded-Proto $scheme;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection $http_connection;
            proxy_request_buffering off;
            client_max_body_size 1025m;
        }}
    }}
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


def find_free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def is_listening(port: int) -> bool:
    with suppress(OSError), socket.create_connection(("127.0.0.1", port), 1):
        return True
    return False


class Team:
    def __init__(self, directory: Path) -> None:
        self.directory, self.certificate = directory, str(directory / "cert.pem")
        self.ports = {name: find_free_port() for name in (*SERVERS, "web-1", "web-2")}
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

    def prepare(self, parts: Sequence[str] = PARTS) -> None:
        self.directory.chmod(0o755)
        servers = [f"server 127.0.0.1:{self.ports[name]} max_fails=0;" for name in parts if name.startswith("web")]
        (self.directory / "nginx.conf").write_text(NGINX.format(upstream=" ".join(servers), **self.ports))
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
            return [sys.executable, str(ROOT / "manage.py"), name.partition("-")[0]]
        program, *arguments = commands[name].split()
        return [find_program(program), *arguments]

    def start(self, *names: str) -> None:
        for name in names:
            with (self.directory / f"{name}.log").open("ab") as log:
                self.processes[name] = subprocess.Popen(
                    self.build_command(name),
                    cwd=self.directory,
                    env=os.environ | self.get_environment(name),
                    user=self.database_user if name in ("postgres", "pgbouncer") else None,
                    start_new_session=True,
                    stdout=log,
                    stderr=log,
                )
        for name in names:
            deadline = time.monotonic() + 120
            while name in self.ports and not is_listening(self.ports[name]):
                if self.processes[name].poll() is not None or time.monotonic() > deadline:
                    sys.exit(f"FAILED: {name} did not start:\n{self.read_log(name)}")
                time.sleep(0.1)
        if "postgres" in names:
            wait_for("PostgreSQL accepts connections", self._is_database_ready)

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
def run_team(parts: Sequence[str] = PARTS) -> Iterator[Team]:
    """Start everything, and set Django up in this process as one more member."""
    with tempfile.TemporaryDirectory(prefix="podium-team-") as directory:
        team = Team(Path(directory))
        try:
            team.prepare(parts)
            needs_pgbouncer = any(name.endswith("-1") for name in parts)
            team.start(*(name for name in SERVERS if needs_pgbouncer or name != "pgbouncer"))
            os.environ |= team.get_environment("script")
            import django

            django.setup()
            from django.contrib.auth.models import User

            from scheduler.management.bootstrap import migrate

            migrate()
            User.objects.create_superuser("admin", password=team.password)
            team.start(*parts)
            yield team
        except BaseException:
            for name in set(PARTS) & set(team.processes):
                print(f"--- {name}\n{team.read_log(name)[-2000:]}", file=sys.stderr)
            raise
        finally:
            for name in reversed(list(team.processes)):
                with suppress(ProcessLookupError):
                    team.kill(name)
