"""Check the identity and the availability of the API server that a mirror watches."""

import threading
import time
from contextlib import suppress
from http import HTTPStatus

import msgspec

from scheduler.engine.errors import Refused
from scheduler.manifests.files.limits import DEFAULT
from scheduler.manifests.live.api import Api
from scheduler.manifests.live.kubeconfig import Context
from scheduler.manifests.live.lists import REQUIRED, describe_status, read_version
from scheduler.manifests.live.node_groups import FAILED_STATUS, fetch_node_groups

PROBE_SECONDS = 2.0
PROBE_TIMEOUT_SECONDS = 10.0
RELOAD_SECONDS = 30.0
_STATUS_SECONDS = 10.0


class StoppedError(Exception):
    """Raised in a waiting thread to interrupt it when its mirror session ends."""


class OtherCluster(Refused):
    def __init__(self) -> None:
        super().__init__("The context leads to another cluster than the one in this mirror. Use a new name for it.")


class _Metadata(msgspec.Struct, rename="camel"):
    name: str = ""
    uid: str = ""
    resource_version: str = ""


class _Object(msgspec.Struct):
    metadata: _Metadata = msgspec.field(default_factory=_Metadata)


class _List(_Object):
    items: list[_Object] | None = None


class Source:
    """A client for the API server that a mirror watches, with identity checks and liveness probes.

    `contact` is the Unix time of the last successful probe. Methods raise `Refused` and `StoppedError`.
    """

    def __init__(self, context: Context, stopping: threading.Event, uid: str = "") -> None:
        self.stopping, self.uid = stopping, uid
        self.version, self.error, self.contact = "", "", 0.0
        self.group_status = FAILED_STATUS
        self.api = Api(context, DEFAULT, self.check_stopping)

    def check_stopping(self) -> None:
        if self.stopping.is_set():
            raise StoppedError

    def check_access(self) -> None:
        for name in REQUIRED:
            status, _ = self.api.get(f"/api/v1/{name}", {"limit": "1"}, self.check_stopping)
            if status != HTTPStatus.OK:
                raise Refused(describe_status(name, status))

    def check_identity(self) -> bool:
        """Identify the cluster by the UID of its kube-system namespace, and return whether that UID was readable.

        Raises `OtherCluster` if it differs from the known UID.
        """
        found = self._list("/api/v1/namespaces", {"fieldSelector": "metadata.name=kube-system"})
        uid = next((item.metadata.uid for item in found.items or () if item.metadata.name == "kube-system"), "")
        if uid and self.uid and uid != self.uid:
            raise OtherCluster
        self.uid = self.uid or uid
        return bool(uid)

    def is_behind(self, path: str, resource_version: str) -> bool:
        """Return whether the server's resourceVersion is older than the given one, as after an etcd restore.

        A watch from such a future version would hang.
        """
        current = self._list(path, {"limit": "1"}).metadata.resource_version
        return current.isdecimal() and resource_version.isdecimal() and int(current) < int(resource_version)

    def probe(self) -> None:
        """Request `/version` and record the version and the time of contact. Any response counts as contact."""
        began = time.time()
        response = self.api.get("/version", {}, self.check_stopping, retries=0, seconds=PROBE_TIMEOUT_SECONDS)
        self.version = read_version(*response) or self.version
        self.contact, self.error = began, ""

    def keep_probing(self) -> None:
        """Probe the API server periodically until stopped, because a quiet watch looks the
        same as a lost connection.
        """
        reloaded = time.monotonic()
        while not self.stopping.wait(PROBE_SECONDS):
            try:
                self.probe()
            except StoppedError:
                return
            except Refused as error:
                self.error = str(error)
                self.api.disconnect()
                if time.monotonic() - reloaded > RELOAD_SECONDS:  # a certificate or the address may have changed
                    reloaded = time.monotonic()
                    with suppress(Refused, StoppedError):
                        self.api.reload(self.check_stopping)

    def read_node_groups(self) -> None:
        """Read cluster-autoscaler's status. After a failed request, the last answer stands."""
        if (status := fetch_node_groups(self.api, self.check_stopping)).groups is not None:
            self.group_status = status

    def keep_reading_node_groups(self) -> None:
        """Poll cluster-autoscaler's status until stopped. A watch would save nothing, as every scan rewrites it."""
        with suppress(StoppedError):
            while not self.stopping.wait(_STATUS_SECONDS):
                self.read_node_groups()

    def _list(self, path: str, query: dict[str, str]) -> _List:
        """List the objects at `path`. Return an empty list on an error response, which the
        next list or watch reports.
        """
        status, body = self.api.get(path, query, self.check_stopping)
        with suppress(msgspec.DecodeError):
            if status == HTTPStatus.OK:
                return msgspec.json.decode(body, type=_List)
        return _List()
