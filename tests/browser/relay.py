"""A TCP relay on loopback, which stands for a load balancer or for a network that fails."""

import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from urllib.parse import urlsplit


@dataclass
class _Connection:
    client: socket.socket
    server: socket.socket
    is_silent: bool
    keeps_alive: bool
    is_websocket: bool = False

    def close(self) -> None:
        for end in (self.client, self.server):
            with suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
            end.close()


class Relay:
    """Passes each new connection to the site at `target`. While `is_silent`, new connections pass nothing either."""

    def __init__(self, listener: socket.socket, target: str, *, keeps_alive: bool) -> None:
        self.url, self.target, self.is_silent = f"http://127.0.0.1:{listener.getsockname()[1]}", target, False
        self._listener, self._keeps_alive = listener, keeps_alive
        self._connections: list[_Connection] = []

    def silence(self, *, only_websockets: bool = False) -> None:
        """Pass no more bytes on the open connections, without closing them."""
        for connection in self._connections:
            connection.is_silent |= connection.is_websocket or not only_websockets

    def close_connections(self) -> None:
        for connection in self._connections:
            connection.close()

    def accept_connections(self) -> None:
        """Relay new connections until the listener is shut down."""
        with suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                server = socket.create_connection(("127.0.0.1", urlsplit(self.target).port))
                self._connections.append(connection := _Connection(client, server, self.is_silent, self._keeps_alive))
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=_pass_bytes, args=(connection, *ends), daemon=True).start()


def _pass_bytes(connection: _Connection, source: socket.socket, sink: socket.socket) -> None:
    with suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 16):
            connection.is_websocket |= data.startswith(b"GET /ws/")
            if not connection.is_silent:
                sink.sendall(data if connection.keeps_alive else data.replace(b": keep-alive\r\n", b": close\r\n"))
    if not connection.is_silent:
        connection.close()


@contextmanager
def run_relay(target: str, *, keeps_alive: bool = True) -> Iterator[Relay]:
    """Yield a running relay. Without `keeps_alive`, each request has a connection of its own."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        relay = Relay(listener, target, keeps_alive=keeps_alive)
        accepting = threading.Thread(target=relay.accept_connections, daemon=True)
        accepting.start()
        try:
            yield relay
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            accepting.join()
            relay.close_connections()
