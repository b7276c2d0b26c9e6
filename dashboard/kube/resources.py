"""The resources that a cluster serves, and the address of one request among them."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from django.db.models import Min

from dashboard.kube.errors import StatusError, refuse_path
from dashboard.kube.event_forms import NEWER_VERSION
from scheduler.engine.admission.requests import guess_plural
from scheduler.engine.objects import ObjectKey, api_kind, get_kind
from scheduler.engine.objects.definitions import DEFINITION, DefinedNames, Definition
from scheduler.engine.objects.inert_kinds import INERT_KINDS, NAMESPACED
from scheduler.engine.objects.kinds import TABLE, is_custom_kind
from scheduler.engine.validation.api_versions import is_built_in
from scheduler.models import KubeObject
from scheduler.services.writing.definitions import load_definitions
from scheduler.services.writing.sql import chunks

_PATH = re.compile(
    r"(?:api/(?P<core>v1)|apis/(?P<grouped>[^/]+/[^/]+))(?:/namespaces/(?P<namespace>[^/]+)(?=/(?!status$|finalize$)))?"
    r"/(?P<plural>[^/]+)(?:/(?P<name>[^/]+)(?:/(?P<part>[^/]+).*)?)?"
)
_VERSION = re.compile(r"v([0-9]{1,18})(?:(beta|alpha)([0-9]{1,18}))?")
_STAGES = (None, "beta", "alpha")
_SHORT_NAMES = {
    "ConfigMap": "cm", "CustomResourceDefinition": "crd crds", "Endpoints": "ep", "Event": "ev", "Ingress": "ing",
    "NetworkPolicy": "netpol",
}  # fmt: skip
_WITH_STATUS = (
    "APIService", "ConfigMap", "CustomResourceDefinition", "FlowSchema", "Ingress", "PriorityLevelConfiguration",
)  # fmt: skip
"""The inert kinds with that subresource. Kubernetes has none for ConfigMaps, but a release of Podium served it."""


@dataclass(frozen=True, slots=True)
class Resource:
    """`kind` is the name under which its objects are stored. A request, such as a review, is not stored."""

    kind: str
    api_version: str
    plural: str
    is_namespaced: bool
    is_stored: bool = True
    defined_names: DefinedNames | None = None  # if a CustomResourceDefinition adds it

    @property
    def hides_namespace(self) -> bool:
        """Whether its objects have no namespace, but are stored in "default", as those of every such custom kind."""
        return self.defined_names is not None and not self.is_namespaced

    @property
    def group(self) -> str:
        return self.api_version.rpartition("/")[0]

    @property
    def api_kind(self) -> str:
        return api_kind(self.kind)

    @property
    def title(self) -> str:
        """Its name in messages, such as `deployments.apps`."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def short_names(self) -> list[str]:
        if self.defined_names:
            return list(self.defined_names.short_names)
        return (get_kind(self.kind).short or _SHORT_NAMES.get(self.kind, "")).split()

    @property
    def parts(self) -> list[str]:
        """Its subresources."""
        pod_parts = ["binding", "eviction", "resize"] * (self.kind == "Pod")
        is_plain = self.api_version == NEWER_VERSION or self.kind in INERT_KINDS.keys() - _WITH_STATUS
        has_status = self.is_stored and not is_plain
        return [*pod_parts, *["scale"] * get_kind(self.kind).scales, *["status"] * has_status]


@dataclass(frozen=True, slots=True)
class Address:
    resource: Resource
    namespace: str = ""
    name: str = ""
    part: str = ""

    @property
    def key(self) -> ObjectKey:
        return self.resource.kind, "default" if self.resource.hides_namespace else self.namespace, self.name

    def refuse(self, code: int, text: str, reason: str = "", lead: str = "", **details: object) -> StatusError:
        """Return an error such as `pods "web" not found`."""
        resource = self.resource
        message = f'{lead}{resource.title} "{self.name}"{text}'
        return StatusError(code, message, reason, name=self.name, group=resource.group, kind=resource.plural, **details)


def list_resources(cluster_id: int) -> list[Resource]:
    """Built-in groups come first, or `statefulset` would mean OpenKruise's."""
    return [*_list_known_resources(), *_list_other_resources(cluster_id)]


def parse_address(cluster_id: int, path: str) -> Address:
    match = _PATH.fullmatch(path)
    if match is None:
        raise refuse_path()
    wanted = match["core"] or match["grouped"], match["plural"]
    resource = _find_resource(_list_known_resources(), wanted) or _find_resource(list_resources(cluster_id), wanted)
    if resource is None:
        raise refuse_path()
    address = Address(resource, *(match[name] or "" for name in ("namespace", "name", "part")))
    if bool(address.namespace) != resource.is_namespaced and (address.namespace or address.name):
        raise refuse_path()
    return address


def _find_resource(resources: list[Resource], wanted: tuple[str, str]) -> Resource | None:
    return next((resource for resource in resources if (resource.api_version, resource.plural) == wanted), None)


@cache
def _list_known_resources() -> list[Resource]:
    resources = [
        Resource(kind.name, f"{kind.group}/{version}".lstrip("/"), kind.plural, kind.is_namespaced)
        for kind in TABLE
        if not kind.is_sample
        for version in (kind.versions[:1] if is_built_in(kind.api_version) else kind.versions)
    ]
    resources.append(Resource("HorizontalPodAutoscaler", "autoscaling/v1", "horizontalpodautoscalers", True))
    resources.append(Resource("Event", NEWER_VERSION, "events", True))
    for name, api_version in INERT_KINDS.items():
        if "beta" not in api_version:
            resources.append(Resource(name, api_version, guess_plural(api_version, name), name in NAMESPACED))
    return sorted(resources, key=_rank_resource)


def _rank_resource(resource: Resource) -> tuple[object, ...]:
    """Order as an API server does. `kubectl get all` follows that, and a group's first version is the preferred one."""
    version = resource.api_version.rpartition("/")[2]
    match = _VERSION.fullmatch(version)
    priority = (_STAGES.index(match[2]), -int(match[1]), -int(match[3] or 0)) if match else (len(_STAGES),)
    return not is_built_in(resource.api_version), resource.group, priority, version, resource.plural


def _list_other_resources(cluster_id: int) -> list[Resource]:
    """Return the kinds that the cluster defines, and the other custom resources and metrics of which it has one."""
    rows = KubeObject.objects.filter(cluster_id=cluster_id).order_by()
    first_rows = dict(rows.values_list("kind").annotate(Min("pk")))
    definitions = load_definitions(cluster_id) if DEFINITION in first_rows else []
    other_kinds = first_rows.keys() - {resource.kind for resource in _list_known_resources()}
    present = list(_infer_resources([first_rows[kind] for kind in other_kinds]))
    defined = {(definition.group, definition.names.kind) for definition in definitions}
    undefined = [resource for resource in present if (resource.group, resource.api_kind) not in defined]
    return sorted([*_list_defined_resources(definitions, present), *undefined], key=_rank_resource)


def _infer_resources(row_ids: list[int]) -> Iterator[Resource]:
    for chunk in chunks(row_ids):
        rows = KubeObject.objects.filter(pk__in=chunk).order_by("kind")
        for kind, namespace, manifest in rows.values_list("kind", "namespace", "manifest"):
            api_version = str(manifest.get("apiVersion") or "")
            if api_version.count("/") == 1:
                yield Resource(kind, api_version, guess_plural(api_version, api_kind(kind)), bool(namespace))


def _list_defined_resources(definitions: list[Definition], present: list[Resource]) -> Iterator[Resource]:
    """Of the groups that share a kind's name, one stores under it: the one that already does, or else the first."""
    groups = {resource.kind: resource.group for resource in present}
    for definition in definitions:
        names, kind = definition.names, definition.qualified_kind
        if is_custom_kind(names.kind) and kind not in groups:
            holder = groups.setdefault(names.kind, definition.group)
            kind = names.kind if holder == definition.group else kind
        for version in definition.versions:
            if version.served:
                api_version = f"{definition.group}/{version.name}"
                yield Resource(kind, api_version, names.plural, definition.is_namespaced, defined_names=names)
