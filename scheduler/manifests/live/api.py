"""GET requests to an API server, by the official client.

What that client raises and logs may quote the kubeconfig or a credential plugin's output: none of it is passed on.
"""

import logging
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from tempfile import TemporaryDirectory
from typing import Any

from kubernetes.client import ApiClient, Configuration
from kubernetes.config import load_kube_config
from urllib3 import Retry, exceptions

from scheduler.engine.errors import Refused
from scheduler.manifests.limits import MIB, Limits
from scheduler.manifests.live.kubeconfig import Context

CONNECT_SECONDS = 10
WAKE_SECONDS = 0.2
WHEN_BUSY = Retry(
    total=3, connect=0, read=0, other=0, redirect=False, status_forcelist=[429], backoff_factor=1, raise_on_status=False
)
TRY_KUBECTL = "For details, run kubectl get nodes with the same kubeconfig and context."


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
            self.failure = self.failure or _in_words(error)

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


def _in_words(error: Exception) -> str:
    cause = error.reason if isinstance(error, exceptions.MaxRetryError) else error
    match cause:
        case exceptions.SSLError(args=[ssl.SSLCertVerificationError() as failed]):
            why = failed.verify_message.rstrip(".")
            return f"The API server's TLS certificate is not trusted: {why}. Check the certificate-authority."
        case exceptions.SSLError():
            return "The TLS connection to the API server failed. Check the kubeconfig's server and certificates."
        case exceptions.NameResolutionError():
            return "The API server cannot be reached: unknown host name."
        case exceptions.ConnectTimeoutError() | exceptions.ProxyError():
            return "The API server cannot be reached. Check the kubeconfig's server, and the network or VPN."
        case exceptions.ProtocolError() | exceptions.ReadTimeoutError():
            return "The connection to the API server was lost. Try again."
    return f"The kubeconfig's cluster or user is incomplete, or names a file that cannot be read. {TRY_KUBECTL}"


class Api:
    """`waiting` is called several times a second during a request; what it raises ends the wait."""

    def __init__(self, client: Any, limits: Limits) -> None:
        self._client, self._limits = client, limits

    def get(self, path: str, query: dict[str, str], waiting: Callable[[], None]) -> tuple[int, bytes]:
        """Status and body; redirects are not followed. Raises `Refused`."""
        call = _Call(partial(self._get, path, query))
        status, body = call.outcome("The API server", self._limits.answer_seconds, waiting)
        if len(body) > self._limits.value_bytes:
            raise Refused(
                f"The response for {path} is too large, expected at most {self._limits.value_bytes // MIB} MiB."
            )
        return status, body

    def _get(self, path: str, query: dict[str, str]) -> tuple[int, bytes]:
        request = self._client.param_serialize(
            "GET",
            path,
            query_params=list(query.items()),
            header_params={"Accept": "application/json", "Accept-Encoding": "gzip"},
            auth_settings=["BearerToken"],
        )
        timeouts = CONNECT_SECONDS, self._limits.answer_seconds + 1  # ends a thread that was left behind
        with self._client.call_api(*request, _request_timeout=timeouts).response as response:
            return response.status, response.read(self._limits.value_bytes + 1)


@contextmanager
def connected(context: Context, limits: Limits, waiting: Callable[[], None]) -> Iterator[Api]:
    """Raises `Refused`. Keys that the client writes to files are removed at the end."""
    logging.getLogger().addFilter(_may_be_logged)
    with TemporaryDirectory() as keys:
        call = _Call(partial(_client, context, keys))
        with call.outcome("The kubeconfig's credential plugin", limits.answer_seconds, waiting) as client:
            yield Api(client, limits)


def _client(context: Context, keys: str) -> Any:
    configuration = Configuration()
    configuration.host, configuration.retries = "", WHEN_BUSY  # a missing server must not mean localhost
    load_kube_config(context.kubeconfig, context.name, configuration, persist_config=False, temp_file_path=keys)
    client = ApiClient(configuration)
    client.user_agent = "podium"
    return client
