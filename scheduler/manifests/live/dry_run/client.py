"""Sends reads and dry-run writes to an API server, and interprets its replies."""

import re
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import quote

import msgspec

from scheduler.engine.credentials import remove_credentials
from scheduler.engine.errors import Refused
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.manifests.live.api import Api, Waiting, Write
from scheduler.manifests.live.discovery import fetch_resource_paths

JSON, MERGE, APPLY = "application/json", "application/merge-patch+json", "application/apply-patch+yaml"
_NOT_ALLOWED = re.compile(r'User ".*" cannot \w+ resource|is attempting to grant RBAC permissions')
_MAX_MESSAGE = 1_000


class Reply(NamedTuple):
    status: int
    body: Manifest

    @property
    def is_accepted(self) -> bool:
        return HTTPStatus.OK <= self.status < HTTPStatus.MULTIPLE_CHOICES

    @property
    def message(self) -> str:
        text = read_field(self.body.get("message"), str, "") or f"HTTP status {self.status}"
        return " ".join(remove_credentials(text).split())[:_MAX_MESSAGE].removesuffix(".")

    @property
    def is_unauthorized(self) -> bool:
        """Whether the user's own permissions were refused, which says nothing about the object."""
        return self.status == HTTPStatus.UNAUTHORIZED or bool(_NOT_ALLOWED.search(self.message))

    @property
    def lacks_namespace(self) -> bool:
        details = read_field(self.body.get("details"), Manifest, {})
        return self.status == HTTPStatus.NOT_FOUND and details.get("kind") == "namespaces"

    @property
    def is_inconclusive(self) -> bool:
        is_overloaded = self.status == HTTPStatus.TOO_MANY_REQUESTS or self.status > HTTPStatus.INTERNAL_SERVER_ERROR
        return is_overloaded or "does not support dry run" in self.message or "has been modified" in self.message


class Client:
    """`waiting` is called while a request is under way. `is_strict` has the server refuse unknown fields."""

    def __init__(self, api: Api, *, is_strict: bool) -> None:
        self._api, self._validation = api, "Strict" if is_strict else "Warn"
        self._paths: dict[str, dict[str, tuple[str, bool]]] = {}
        self.waiting: Waiting = lambda: None

    def find_resource(self, version: str, kind: str) -> tuple[str, bool] | None:
        """Return a kind's plural name and whether it is namespaced, or None if it is not served."""
        if version not in self._paths:
            self._paths[version] = fetch_resource_paths(self._api, version, self.waiting)
        return self._paths[version].get(kind)

    def request(self, path: str, write: Write | None = None, **query: str) -> Reply:
        if write is None:
            status, body = self._api.get(path, query, self.waiting)
        else:
            status, body = self._api.try_write(path, write, query | {"fieldValidation": self._validation}, self.waiting)
        try:
            return Reply(status, msgspec.json.decode(body, type=Manifest))
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
            raise Refused(f"The API server answered {status} without a JSON object when asked for {path}.") from None


def build_path(version: str, namespace: str, plural: str) -> str:
    scope = f"/namespaces/{quote(namespace, safe='')}" if namespace else ""
    return f"/{'apis' if '/' in version else 'api'}/{version}{scope}/{plural}"
