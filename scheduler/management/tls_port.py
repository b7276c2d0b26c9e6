"""Opens the port on which `podium up` serves kubectl."""

import socket
from collections.abc import Callable

from django.conf import settings

from config.kube_address import find_remembered_port, get_tls_host, record_kube_server
from scheduler.engine.errors import PodiumError
from scheduler.management.errors import StartError
from scheduler.management.preflight import listen


def open_tls_port(say: Callable[[str], None]) -> socket.socket | None:
    """Return the listening socket, or None behind a proxy or after a warning: the dashboard does not need it."""
    if settings.PODIUM_URL:
        return None
    listener = None
    try:
        listener = _listen(find_remembered_port())
        changed = record_kube_server(listener.getsockname()[1])
    except (StartError, PodiumError) as error:
        if listener:
            listener.close()
        say(f"warning: kubectl cannot connect. {error}")
        return None
    if changed:
        say(f"warning: The {changed} for kubectl has changed, so kubeconfigs must be made again.")
    return listener


def _listen(remembered_port: int) -> socket.socket:
    if settings.PODIUM_TLS_PORT:
        return listen(get_tls_host(), settings.PODIUM_TLS_PORT, "PODIUM_TLS_PORT=")
    try:
        return listen(get_tls_host(), remembered_port)
    except StartError:
        return listen(get_tls_host(), 0)
