"""Where kubectl reaches Podium. It sends a token only over TLS: to a proxy, or to the second port of `podium up`."""

import re
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from django.conf import settings

from config.env import bracket_ipv6, env_bool
from config.hosts import is_loopback
from config.private_files import PRIVATE, lock_file, write_private_file
from scheduler.engine.errors import PodiumError

WITHOUT_TLS = "_PODIUM_WITHOUT_TLS"  # a variable, set in a web process that has no TLS port
_LOOPBACK = "127.0.0.1"
_RENEWAL = timedelta(days=365)


class _KubeServer(NamedTuple):
    """`url` is what precedes `/kube/`. `certificate` is PEM, or "" if kubectl's own authorities apply."""

    url: str
    certificate: str


def locate_kube_server() -> _KubeServer:
    """Return the server for a kubeconfig, also before `podium up` has ever run. Raises `PodiumError`."""
    if settings.PODIUM_URL.startswith("https:"):
        return _KubeServer(settings.PODIUM_URL, _read_proxy_authority())
    if settings.PODIUM_URL:
        raise PodiumError("kubectl sends its token only over TLS, so PODIUM_URL must begin with https://.")
    if env_bool(WITHOUT_TLS):
        raise PodiumError("kubectl needs the TLS port of `podium up`, or a PODIUM_URL with https://.")
    with _lock_files():
        if not _is_prepared():
            return _write_server(settings.PODIUM_TLS_PORT or _pick_port())
        server = _read_server()
    if not server.certificate:  # a running server keeps its own, so only a start may replace it
        raise PodiumError("The certificate or address for kubectl is missing or has expired. Restart `podium up`.")
    return server


def is_kube_server_local() -> bool:
    """Return whether a kubeconfig names a loopback address, which is of no use on another machine."""
    return not settings.PODIUM_URL and is_loopback(_get_named_host())


def find_remembered_port() -> int:
    """Return the TLS port that kubeconfigs have, or 0. Raises `PodiumError`."""
    with _lock_files():
        return urlsplit(_read_url()).port or 0


def record_kube_server(port: int) -> str:
    """Remember the TLS port of a server that is starting, and renew its certificate if due. Raises `PodiumError`.

    Return what has changed for earlier kubeconfigs: "address", "certificate" or "".
    """
    with _lock_files():
        was_prepared, before = _is_prepared(), _read_server()
        after = _write_server(port)
    if not was_prepared or after == before:
        return ""
    return "certificate" if after.url == before.url else "address"


def get_tls_host() -> str:
    """Return the address to listen on. Only a port that the user has chosen is open to other machines."""
    return settings.HOST if settings.PODIUM_TLS_PORT else _LOOPBACK


def get_certificate_file() -> Path:
    return settings.DATA_DIR / "tls.pem"


def _get_url_file() -> Path:
    return settings.DATA_DIR / "tls-url"


def _get_marker_file() -> Path:
    """Return the empty file which shows that the other two have existed, even if both were deleted."""
    return settings.DATA_DIR / "kubectl-prepared"


def _is_prepared() -> bool:
    return any(file.exists() for file in (get_certificate_file(), _get_url_file(), _get_marker_file()))


@contextmanager
def _lock_files() -> Iterator[None]:
    try:
        with lock_file(settings.DATA_DIR / "tls.lock"):
            yield
    except OSError as error:
        raise PodiumError(f"Cannot prepare TLS in {settings.DATA_DIR}: {error.strerror}.") from None


def _read_server() -> _KubeServer:
    """Its certificate is "" unless both that and the address can be used."""
    from config.certificate import find_certificate  # most processes never need `cryptography`

    url = _read_url()
    return _KubeServer(url, url and find_certificate(get_certificate_file(), urlsplit(url).hostname or "", timedelta()))


def _write_server(port: int) -> _KubeServer:
    from config.certificate import load_certificate

    url = _format_url(port)
    certificate = load_certificate(get_certificate_file(), urlsplit(url).hostname or "", _RENEWAL)
    if url != _read_url():
        write_private_file(_get_url_file(), url)
    _get_marker_file().touch(PRIVATE)
    return _KubeServer(url, certificate)


def _read_url() -> str:
    file = _get_url_file()
    text = file.read_text(errors="replace").strip() if file.exists() else ""
    match = re.fullmatch(r"https://(?:[\w.-]+|\[[\da-fA-F:]+\]):(\d{1,5})", text)
    return text if match and 0 < int(match[1]) <= 65535 else ""


def _read_proxy_authority() -> str:
    from config.certificate import read_certificates

    if not settings.PODIUM_PROXY_CA_FILE:
        return ""
    try:
        return read_certificates(Path(settings.PODIUM_PROXY_CA_FILE))
    except OSError as error:
        raise PodiumError(f"Cannot read PODIUM_PROXY_CA_FILE: {error.strerror}.") from None
    except ValueError:
        raise PodiumError("PODIUM_PROXY_CA_FILE must hold certificates in PEM format.") from None


def _get_named_host() -> str:
    host = get_tls_host()
    return _LOOPBACK if host in ("0.0.0.0", "::") else host


def _format_url(port: int) -> str:
    return f"https://{bracket_ipv6(_get_named_host())}:{port}"


def _pick_port() -> int:
    with socket.create_server((_LOOPBACK, 0)) as listener:
        return int(listener.getsockname()[1])
