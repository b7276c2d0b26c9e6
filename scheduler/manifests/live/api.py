"""GET requests to an API server, retried as kubectl retries them.

What the libraries raise and log may quote the kubeconfig or a credential plugin's output: none of it is passed on.
"""

import logging
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from http import HTTPStatus
from typing import Any
from urllib.parse import urlencode

from urllib3 import BaseHTTPResponse, Timeout, exceptions

from scheduler.engine.errors import Refused
from scheduler.manifests.limits import MIB, Limits
from scheduler.manifests.live.connection import Connection, open_connection
from scheduler.manifests.live.kubeconfig import Context

CONNECT_SECONDS = 10
WAKE_SECONDS = 0.2
MAX_RETRIES = 10  # as in client-go
RETRY_SECONDS = 1.0  # without a Retry-After header
MAX_RETRY_SECONDS = 60
RELOAD_SECONDS = 1.0  # many requests fail together when a token expires; one of them reloads it
CHUNK_BYTES = 1 << 16
TRY_KUBECTL = "For details, run kubectl get nodes with the same kubeconfig and context."
CONNECTION_LOST = "The connection to the API server was lost."

Waiting = Callable[[], None]
"""Called several times a second during a request; what it raises ends the wait."""


class _Call(threading.Thread):
    """Work that may hang, in a thread that can be left behind."""

    def __init__(self, work: Callable[[], Any]) -> None:
        super().__init__(daemon=True)
        self.work, self.failure = work, ""
        self.result: Any = None

    def run(self) -> None:
        try:
            self.result = self.work()
        except Exception as error:
            self.failure = self.failure or _describe_failure(error)

    def outcome(self, who: str, seconds: float, waiting: Callable[[], None]) -> Any:
        deadline = time.monotonic() + seconds
        self.start()
        while self.is_alive():
            waiting()
            if time.monotonic() > deadline:
                raise Refused(f"{who} did not respond within {seconds:g} seconds.")
            self.join(WAKE_SECONDS)
        if self.failure:
            raise Refused(self.failure)
        return self.result


def _may_be_logged(record: logging.LogRecord) -> bool:
    """Where a credential plugin fails, the client tells the root logger and goes on without credentials."""
    call = threading.current_thread()
    if isinstance(call, _Call) and record.levelno >= logging.ERROR:
        call.failure = f"The kubeconfig's credential plugin (exec) failed. {TRY_KUBECTL}"
    return not isinstance(call, _Call)


def _describe_failure(error: Exception) -> str:
    cause = error.reason if isinstance(error, exceptions.MaxRetryError) else error
    match cause:
        case Refused():
            return str(cause)
        case exceptions.SSLError(args=[ssl.SSLCertVerificationError() as failed]):
            why = failed.verify_message.rstrip(".")
            return f"The API server's TLS certificate is not trusted: {why}. Check the certificate-authority."
        case exceptions.SSLError():
            return "The TLS connection to the API server failed. Check the kubeconfig's server and certificates."
        case exceptions.NameResolutionError():
            return "The API server cannot be reached: unknown host name."
        case exceptions.ConnectTimeoutError() | exceptions.ProxyError():
            return "The API server cannot be reached. Check the kubeconfig's server and proxy, and the network or VPN."
        case exceptions.ProtocolError() | exceptions.ReadTimeoutError():
            return CONNECTION_LOST
    return f"The kubeconfig's cluster or user is incomplete, or names a file that cannot be read. {TRY_KUBECTL}"


class Api:
    """Threads may share it. Every method raises `Refused`. Redirects are not followed."""

    def __init__(self, context: Context, limits: Limits, waiting: Waiting) -> None:
        logging.getLogger().addFilter(_may_be_logged)
        self.limits, self._context = limits, context
        self._watches: set[BaseHTTPResponse] = set()
        self._reloading, self._reloaded = threading.Lock(), -RELOAD_SECONDS
        self._connection = self._connect(waiting)

    def get(self, path: str, query: dict[str, str], waiting: Waiting, retries: int = MAX_RETRIES) -> tuple[int, bytes]:
        """Return the status and the body."""
        response, body = self._request(path, query, waiting, retries)
        if len(body) > self.limits.value_bytes:
            raise Refused(self._describe_size(path))
        return response.status, body

    @contextmanager
    def watch(self, path: str, query: dict[str, str], waiting: Waiting) -> Iterator[tuple[int, Iterator[bytes]]]:
        """Give the status and the lines of a watch. `query` must have a timeoutSeconds."""
        response, _ = self._request(path, {**query, "watch": "true"}, waiting, MAX_RETRIES)
        self._watches.add(response)
        try:
            yield response.status, self._read_lines(path, response)
        finally:
            self._watches.discard(response)
            response.close()

    def reload(self, waiting: Waiting) -> None:
        """Read the credentials and certificates again, unless that has just been done."""
        with self._reloading:
            if time.monotonic() - self._reloaded >= RELOAD_SECONDS:
                try:
                    self._connection = self._connect(waiting)
                finally:
                    self._reloaded = time.monotonic()

    def disconnect(self) -> None:
        """End the open watches and drop idle connections. Later requests connect again."""
        for response in list(self._watches):
            with suppress(OSError, ValueError, RuntimeError):  # it has ended meanwhile
                response.shutdown()
        self._connection.pool.clear()

    def _connect(self, waiting: Waiting) -> Connection:
        call = _Call(partial(open_connection, self._context))
        connection: Connection = call.outcome("The kubeconfig's credential plugin", self.limits.answer_seconds, waiting)
        return connection

    def _request(
        self, path: str, query: dict[str, str], waiting: Waiting, retries: int
    ) -> tuple[BaseHTTPResponse, bytes]:
        has_reloaded = False
        for retries_left in range(retries, -1, -1):
            call = _Call(partial(self._send, path, query))
            response, body = call.outcome("The API server", self.limits.answer_seconds, waiting)
            if response.status == HTTPStatus.UNAUTHORIZED and not has_reloaded:
                self.reload(waiting)
                has_reloaded = True
            elif retries_left and (seconds := _get_retry_delay(response)) is not None:
                _sleep(seconds, waiting)
            else:
                break
        return response, body

    def _send(self, path: str, query: dict[str, str]) -> tuple[BaseHTTPResponse, bytes]:
        """The body of a successful watch is left unread."""
        connection, is_watch = self._connection, "watch" in query
        # The read timeout ends a thread that was left behind, and a watch whose server is gone.
        seconds = int(query["timeoutSeconds"]) + CONNECT_SECONDS if is_watch else self.limits.answer_seconds + 1
        response = connection.pool.urlopen(
            "GET",
            connection.server + path + (f"?{urlencode(query)}" if query else ""),
            headers=connection.headers | ({} if is_watch else {"Accept-Encoding": "gzip"}),
            timeout=Timeout(connect=CONNECT_SECONDS, read=seconds),
            retries=False,
            redirect=False,
            preload_content=False,
        )
        if is_watch and response.status == HTTPStatus.OK:
            return response, b""
        with response:
            return response, response.read(self.limits.value_bytes + 1)

    def _read_lines(self, path: str, response: BaseHTTPResponse) -> Iterator[bytes]:
        """A line that the end of the stream cut short is dropped."""
        rest = b""
        try:
            while chunk := response.read1(CHUNK_BYTES):
                *lines, rest = (rest + chunk).split(b"\n")
                yield from filter(bytes.strip, lines)
                if len(rest) > self.limits.value_bytes:
                    raise Refused(self._describe_size(path))
        except (exceptions.HTTPError, OSError):
            raise Refused(CONNECTION_LOST) from None

    def _describe_size(self, path: str) -> str:
        return f"The response for {path} is too large, expected at most {self.limits.value_bytes // MIB} MiB."


def _get_retry_delay(response: BaseHTTPResponse) -> float | None:
    """Return the seconds to wait after a 429, or after a 5xx with Retry-After; None for any other response."""
    header = response.headers.get("Retry-After", "")
    asked = min(int(header), MAX_RETRY_SECONDS) if header.isdecimal() and len(header) < 10 else None
    if response.status == HTTPStatus.TOO_MANY_REQUESTS:
        return RETRY_SECONDS if asked is None else asked
    return asked if response.status >= HTTPStatus.INTERNAL_SERVER_ERROR else None


def _sleep(seconds: float, waiting: Waiting) -> None:
    deadline = time.monotonic() + seconds
    while (left := deadline - time.monotonic()) > 0:
        waiting()
        time.sleep(min(left, WAKE_SECONDS))


@contextmanager
def connected(context: Context, limits: Limits, waiting: Waiting) -> Iterator[Api]:
    """Raises `Refused`."""
    api = Api(context, limits, waiting)
    try:
        yield api
    finally:
        api.disconnect()
