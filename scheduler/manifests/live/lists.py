"""What is asked of a live cluster, page by page, and what its refusals mean."""

from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING

import msgspec

from scheduler.engine.errors import Refused
from scheduler.engine.versions import find_newest_version
from scheduler.manifests.faults import FileError
from scheduler.manifests.live.kubeconfig import Context
from scheduler.manifests.reading import Reader
from scheduler.manifests.report import Notice

if TYPE_CHECKING:
    from scheduler.manifests.live.api import Api

PAGE_SIZE = 500
REQUIRED = ("nodes", "pods")
RESOURCES = {
    "": (
        *REQUIRED, "namespaces", "persistentvolumes", "persistentvolumeclaims", "services", "replicationcontrollers",
        "limitranges", "resourcequotas", "events",
    ),
    "apps": ("deployments", "replicasets", "statefulsets", "daemonsets", "controllerrevisions"),
    "batch": ("jobs", "cronjobs"),
    "policy": ("poddisruptionbudgets",),
    "scheduling.k8s.io": ("priorityclasses",),
    "node.k8s.io": ("runtimeclasses",),
    "storage.k8s.io": ("storageclasses", "csinodes", "csidrivers", "csistoragecapacities", "volumeattachments"),
    "resource.k8s.io": (
        "deviceclasses", "resourceslices", "resourceclaims", "resourceclaimtemplates", "devicetaintrules",
    ),
    "apps.kruise.io": ("uniteddeployments", "clonesets", "statefulsets"),
}  # fmt: skip
"""By API group. Nothing else is ever listed."""

CUSTOM = {"apps.kruise.io": ("v1beta1", "v1alpha1"), "resource.k8s.io": ("v1", "v1beta2", "v1beta1", "v1alpha3")}
"""Groups that a cluster need not have, and their versions, the preferred one first."""

_ERRORS = {
    401: "The API server does not accept the kubeconfig's credentials (401 Unauthorized). They may have expired.",
    403: "The kubeconfig's user cannot list {} at the cluster scope (403 Forbidden). See docs/import.md for the "
    "required ClusterRole.",
    404: "The server does not serve {} (404 Not Found). Is it a Kubernetes API server?",
    410: "The list of {} expired before its last page was read (410 Gone). Try again.",
    429: "The API server is too busy to list {} (429 Too Many Requests). Try again later.",
}
_WARNINGS = {
    403: "The kubeconfig's user cannot list these resources (403 Forbidden). Results may differ without them.",
    404: "The API server does not serve these resources as v1 (404 Not Found). Results may differ without them.",
}


class _ListMeta(msgspec.Struct):
    token: str | None = msgspec.field(default=None, name="continue")


class _Page(msgspec.Struct):
    metadata: _ListMeta
    items: list[msgspec.Raw] | None


def read_live(context: Context, reader: Reader) -> None:
    """Gives the reader every list whole or, with a warning, not at all. Raises `Refused`."""
    from scheduler.manifests.live.api import connected  # half a second, which no start should wait for

    left_out: dict[int, list[str]] = {}
    with connected(context, reader.limits, partial(reader.tell_reading, "the kubeconfig")) as api:
        for group, resources in RESOURCES.items():
            roots = _roots(api, reader, group)
            for resource in resources:
                name = f"{resource}.{group}" if group else resource
                tried = (_read_list(api, reader, f"{root}/{resource}", name) for root in roots)
                status = next((one for one in tried if one != HTTPStatus.NOT_FOUND), HTTPStatus.NOT_FOUND)
                if status == HTTPStatus.FORBIDDEN or (status == HTTPStatus.NOT_FOUND and group not in CUSTOM):
                    left_out.setdefault(status, []).append(name)
        reader.server_version = _read_version(api, reader)
    reader.report.warnings += [Notice(_WARNINGS[why], len(names), tuple(names)) for why, names in left_out.items()]


def _read_version(api: "Api", reader: Reader) -> str:
    status, body = api.get("/version", {}, partial(reader.tell_reading, "the version"))
    try:
        return find_newest_version(
            [msgspec.json.decode(body, type=dict).get("gitVersion")] if status == HTTPStatus.OK else []
        )
    except msgspec.DecodeError:
        return ""


def _roots(api: "Api", reader: Reader, group: str) -> list[str]:
    """A server refuses a list before it looks whether there is one: only discovery tells absent from forbidden."""
    if group not in CUSTOM:
        return [f"/apis/{group}/v1" if group else "/api/v1"]
    status, _ = api.get(f"/apis/{group}", {}, partial(reader.tell_reading, group))
    return [] if status == HTTPStatus.NOT_FOUND else [f"/apis/{group}/{version}" for version in CUSTOM[group]]


def _read_list(api: "Api", reader: Reader, path: str, name: str) -> int:
    """200, or the status by which a list that one can do without was refused."""
    query, tell = {"limit": str(PAGE_SIZE)}, partial(reader.tell_reading, name)
    for number in range(reader.limits.pages):
        tell()
        status, body = api.get(path, query, tell)
        if status in _WARNINGS and name not in REQUIRED and number == 0:
            return status
        if status != HTTPStatus.OK:
            raise Refused(_ERRORS.get(status, f"The API server answered {status} when asked for {{}}.").format(name))
        query["continue"] = _read_page(reader, name, body)
        if not query["continue"]:
            return status
    raise Refused(f"The list of {name} is too long, expected at most {reader.limits.pages:,} pages.")


def _read_page(reader: Reader, name: str, body: bytes) -> str:
    """The token of the next one; "" after the last."""
    try:
        page = msgspec.json.decode(body, type=_Page)
        if page.items:
            reader.read_page(name, body)
    except (msgspec.DecodeError, RecursionError):
        raise Refused(f"The response for {name} is not a Kubernetes list. Check for a proxy or a login page.") from None
    except FileError as error:
        raise Refused(f"The list of {name} cannot be read: {error.fault.message}.") from None
    return page.metadata.token or ""
