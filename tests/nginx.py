"""A real nginx on loopback."""

import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.services import wait_until

NGINX = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
_CONFIG = """
daemon off; master_process off; pid nginx.pid; error_log stderr;
events {{}}
http {{
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    {http}
}}
"""


def find_free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


@contextmanager
def run_nginx(http: str) -> Iterator[None]:
    """Run nginx with these directives in its `http` block."""
    assert NGINX, "nginx is not installed"
    with TemporaryDirectory() as name:
        directory = Path(name)
        (directory / "nginx.conf").write_text(_CONFIG.format(http=http))
        with subprocess.Popen([NGINX, "-p", directory, "-c", "nginx.conf", "-e", "stderr"]) as nginx:
            try:
                wait_until((directory / "nginx.pid").exists)  # written once nginx listens
                yield
            finally:
                nginx.terminate()
