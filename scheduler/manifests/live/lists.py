"""Lists a live cluster's resources page by page, and interprets the API server's error responses."""

import re
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus

import msgspec

from scheduler.engine.clock import SECOND_US, to_rfc3339
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.notices import Coverage, ListStatus
from scheduler.engine.objects import api_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.field_sets import condense_managed_fields
from scheduler.engine.objects.kinds import LISTED_KINDS, Kind
from scheduler.engine.versions import find_newest_version, parse_version
from scheduler.manifests.exports.record import RECORD_FIELD, Record, parse_record
from scheduler.manifests.files.file_errors import FileError
from scheduler.manifests.files.spool import Place, Spool
from scheduler.manifests.importing.admission_objects import reduce_admission_object
from scheduler.manifests.importing.reading import Reader
from scheduler.manifests.live.custom_lists import MAX_KIND_BYTES, MAX_KIND_OBJECTS, CustomLists
from scheduler.manifests.live.errors import RequestFailed
from scheduler.manifests.live.kubeconfig import Context
from scheduler.manifests.live.node_groups import fetch_node_groups
lazy from scheduler.manifests.live.api import Api, Waiting, connected

PAGE_SIZE = 500
PAGED_ATTEMPTS = 2  # after that, a list that keeps expiring is requested whole, as client-go does
_KINDS = {(kind.group, kind.plural): kind for kind in sorted(LISTED_KINDS, key=lambda kind: kind.is_optional)}
REQUIRED = tuple(kind.resource for kind in LISTED_KINDS if kind.is_required)
RESOURCES = {group: tuple(plural for other, plural in _KINDS if other == group) for group, _ in _KINDS}
"""The plural resource names that Podium lists and stores whole, by API group."""

_ERRORS = {
    401: "The API server does not accept the kubeconfig's credentials (401 Unauthorized). They may have expired.",
    403: "The kubeconfig's user cannot list {} at the cluster scope (403 Forbidden). "
    "See docs/operate/cluster-access.md for the required ClusterRole.",
    404: "The server does not serve {} (404 Not Found). Is it a Kubernetes API server?",
    410: "The list of {} expired before its last page was read (410 Gone). Try again.",
    429: "The API server is too busy to list {} (429 Too Many Requests). Try again later.",
}
_OUTCOMES: dict[int, ListStatus] = {200: "read", 403: "forbidden", 404: "not-served"}


class _ListMeta(msgspec.Struct, rename="camel"):
    token: str | None = msgspec.field(default=None, name="continue")
    resource_version: str | None = None


class _Page(msgspec.Struct):
    metadata: _ListMeta
    items: list[msgspec.Raw] | None


class _ServedResource(msgspec.Struct):
    name: str


class _Discovery(msgspec.Struct):
    resources: list[_ServedResource]


@dataclass(frozen=True, slots=True)
class Resource:
    group: str
    plural: str
    custom_kind: Kind | None = None  # for a resource that is not in the table of kinds

    @property
    def kind(self) -> Kind:
        return self.custom_kind or _KINDS[self.group, self.plural]

    @property
    def name(self) -> str:
        return self.kind.resource


@dataclass
class Listed:
    """The spooled pages of one resource's list. If `status` is not 200, the list could not be read and is empty."""

    status: int
    path: str = ""
    resource_version: str = ""
    texts: Spool = field(default_factory=Spool)
    places: list[Place] = field(default_factory=list)

    @property
    def outcome(self) -> ListStatus:
        return _OUTCOMES.get(self.status, "failed")

    def read_items(self) -> Iterator[Manifest]:
        for page in self.read_pages():
            yield from (item for item in msgspec.json.decode(page)["items"] if isinstance(item, dict))

    def read_pages(self) -> Iterator[bytes]:
        return (bytes(self.texts.get(place)) for place in self.places)


def list_resources() -> list[Resource]:
    return [Resource(group, plural) for group, plurals in RESOURCES.items() for plural in plurals]


def read_live(context: Context, reader: Reader) -> None:
    """Read a live cluster's objects into `reader`, and record which lists were readable. Raises `Refused`.

    Each list of a known kind is read completely or not at all.
    """
    outcomes = {}
    # A command's progress line would erase the prompts of a credential plugin.
    logging_in: Waiting = (
        (lambda: None) if context.for_command else partial(reader.files.report_progress, "the kubeconfig")
    )
    with connected(context, reader.limits, logging_in) as api:
        custom_lists = CustomLists(api, reader.files.report_progress)
        for resource in list_resources():
            listed = fetch_list(api, resource, partial(reader.files.report_progress, resource.name))
            outcomes[resource.name] = listed.outcome
            for page in listed.read_pages():
                custom_lists.note_references(page)
                try:
                    reader.files.read_page(resource.name, page)
                except FileError as error:
                    raise Refused(f"The list of {resource.name} cannot be read: {error.fault.message}.") from None
        about = api.get("/version", {}, partial(reader.files.report_progress, "the version"))
        groups, notices = fetch_node_groups(api, partial(reader.files.report_progress, "node groups"))
        reader.found.add_node_groups(groups or ())
        custom = custom_lists.fetch(reader.limits.objects - reader.files.items)
    reader.read_reduced(custom_lists.read_items())
    if record := read_own_record(*about):
        reader.add_record("the server", record)
    else:
        reader.found.server_version = read_version(*about)
        reader.coverage = Coverage(outcomes, notices, custom_lists.selector.list_served(), format_now(), custom)
    reader.report.warnings += reader.coverage.list_notices()


def read_own_record(status: int, body: bytes) -> Record | None:
    """Return the record in a /version response of Podium's own API, which knows what its cluster's input lacked."""
    try:
        return parse_record(msgspec.json.decode(body, type=dict)[RECORD_FIELD]) if status == HTTPStatus.OK else None
    except msgspec.DecodeError, KeyError, Invalid:
        return None


def format_now() -> str:
    """Return the current time in RFC 3339, to the second."""
    return to_rfc3339(int(time.time()) * SECOND_US)


def build_manifest(resource: Resource, path: str, item: Manifest) -> Manifest:
    """Return a list's item with its `apiVersion` and `kind`, and without managed fields. `item` is modified."""
    manifest = {"apiVersion": "/".join(path.split("/")[2:-1]), "kind": api_kind(resource.kind.name), **item}
    if isinstance(manifest.get("metadata"), dict):
        condense_managed_fields(manifest)
    return reduce_admission_object(manifest)


def describe_status(name: str, status: int) -> str:
    return _ERRORS.get(status, f"The API server answered {status} when asked for {{}}.").format(name)


def read_version(status: int, body: bytes) -> str:
    """Return the Kubernetes version from a /version response, or "" if it has none.

    A server that emulates an older release has that release's feature gates, so that release is returned.
    """
    try:
        info = msgspec.json.decode(body, type=dict) if status == HTTPStatus.OK else {}
    except msgspec.DecodeError:
        return ""
    binary = find_newest_version([info.get("gitVersion")])
    emulated = re.fullmatch(r"([0-9]{1,3})\+?", str(info.get("emulationMinor")))
    if emulated and (not binary or int(emulated[1]) != parse_version(binary)[0]):
        return find_newest_version([f"1.{emulated[1]}"])
    return binary


def fetch_list(api: Api, resource: Resource, waiting: Waiting) -> Listed:
    """List a resource in the first version that the server has, completely or not at all.

    Raises `Refused` if the list is required or too large, or if the server has stopped answering altogether.
    """
    try:
        return _fetch_first_version(api, resource, waiting)
    except Refused as error:
        is_optional = isinstance(error, RequestFailed) and not resource.kind.is_required
        # The aggregated API server of a sample may hang or answer anything.
        if resource.kind.is_sample or (is_optional and is_serving(api, waiting)):
            return Listed(HTTPStatus.SERVICE_UNAVAILABLE)
        raise


def is_serving(api: Api, waiting: Waiting) -> bool:
    """Return whether the server can list nodes, so that another list's failure says something about that list only."""
    try:
        status, body = api.get("/api/v1/nodes", {"limit": "1"}, waiting)
        _decode_page("nodes", body)
    except RequestFailed:
        return False
    return status == HTTPStatus.OK


def _fetch_first_version(api: Api, resource: Resource, waiting: Waiting) -> Listed:
    for path in _find_paths(api, resource, waiting):
        for page_size in (*[PAGE_SIZE] * PAGED_ATTEMPTS, 0):
            listed = _fetch_pages(api, resource, path, page_size, waiting)
            if listed.status != HTTPStatus.GONE:
                break
        else:
            raise RequestFailed(describe_status(resource.name, HTTPStatus.GONE))
        if listed.status == HTTPStatus.FORBIDDEN and resource.kind.is_optional and _is_absent(api, path, waiting):
            continue
        if listed.status != HTTPStatus.NOT_FOUND:
            return listed
    return Listed(HTTPStatus.NOT_FOUND)


def _find_paths(api: Api, resource: Resource, waiting: Waiting) -> list[str]:
    """Return the paths at which the server may have a resource, the preferred version first."""
    group, plural = resource.group, resource.plural
    if resource.kind.is_optional and api.get(f"/apis/{group}", {}, waiting)[0] == HTTPStatus.NOT_FOUND:
        return []
    root = f"/apis/{group}" if group else "/api"
    return [f"{root}/{version}/{plural}" for version in resource.kind.versions]


def _is_absent(api: Api, path: str, waiting: Waiting) -> bool:
    """Return whether discovery shows that nothing is served at `path`.

    A server authorises a request before it routes it, so a 403 does not mean that the resource exists.
    """
    group_version, _, plural = path.rpartition("/")
    status, body = api.get(group_version, {}, waiting)
    if status != HTTPStatus.OK:
        return status == HTTPStatus.NOT_FOUND
    try:
        return all(served.name != plural for served in msgspec.json.decode(body, type=_Discovery).resources)
    except msgspec.DecodeError, RecursionError:
        return False


def _fetch_pages(api: Api, resource: Resource, path: str, page_size: int, waiting: Waiting) -> Listed:
    listed, size, name = Listed(HTTPStatus.OK, path), 0, resource.name
    query = {"limit": str(page_size)} if page_size else {}
    for number in range(api.limits.pages):
        waiting()
        status, body = api.get(path, query, waiting)
        is_denied = status in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND) and name not in REQUIRED and number == 0
        if is_denied or status == HTTPStatus.GONE:
            return Listed(status)
        if status != HTTPStatus.OK:
            raise RequestFailed(describe_status(name, status))
        if (size := size + len(body)) > api.limits.total_bytes:
            raise Refused(f"The list of {name} is too large, expected at most {api.limits.total_bytes:,} bytes.")
        if resource.custom_kind and (size > MAX_KIND_BYTES or number * PAGE_SIZE >= MAX_KIND_OBJECTS):
            return Listed(HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        page = _decode_page(name, body)
        if page.items:
            listed.places.append(listed.texts.put(body))
        listed.resource_version = page.metadata.resource_version or ""
        if not page.metadata.token:
            return listed
        query["continue"] = page.metadata.token
    raise Refused(f"The list of {name} is too long, expected at most {api.limits.pages:,} pages.")


def _decode_page(name: str, body: bytes) -> _Page:
    try:
        return msgspec.json.decode(body, type=_Page)
    except msgspec.DecodeError, RecursionError:
        message = f"The response for {name} is not a Kubernetes list. Check for a proxy or a login page."
        raise RequestFailed(message) from None
