"""Decides which kinds an import stores, and gives the reason for skipping the others."""

from scheduler.engine.objects import api_kind
from scheduler.engine.objects.kinds import LISTED_KINDS, STORED_KINDS

_IMPORTED = [kind for kind in STORED_KINDS if kind.name != "Event"]  # Events are selected by their reason
STORED = frozenset((kind.group, api_kind(kind.name)) for kind in _IMPORTED)

_PRIVATE = "may hold secrets and plays no part in scheduling"
_NO_PART = "plays no part in scheduling"
KUBECONFIG = "Config"
_IGNORED = {
    KUBECONFIG: "a kubeconfig is not imported. Name it by PODIUM_KUBECONFIG or --kubeconfig to read its cluster",
    "Secret": _PRIVATE,
    "ConfigMap": _PRIVATE,
    **dict.fromkeys(
        (
            "Endpoints", "EndpointSlice", "Event", "Ingress",
            "Lease", "NetworkPolicy", "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding",
            "CustomResourceDefinition", "APIService", "NodeMetrics",
        ),
        _NO_PART,
    ),
}  # fmt: skip
ITEMLESS_LISTS = {
    "namespaces": "Namespace",
    "priorityClasses": "PriorityClass",
    "storageClasses": "StorageClass",
    "nodes": "Node",
    "pvs": "PersistentVolume",
    "pvcs": "PersistentVolumeClaim",
    "pods": "Pod",
}
"""Maps each top-level field of a kube-scheduler-simulator snapshot to the kind of the objects that it lists."""

API_VERSIONS = {kind.name: kind.api_version for kind in _IMPORTED if kind.versions[0] == "v1"}
"""The version to assume for a built-in kind whose manifest names none."""
_LOWER_CASE = {kind.lower() for kind in API_VERSIONS}


def _build_kubectl_line() -> str:
    """Return the kubectl command that dumps a cluster. It discovers optional kinds, as kubectl fails on
    unserved ones.
    """
    groups: dict[str, list[str]] = {}
    for kind in LISTED_KINDS:
        if kind.is_optional:
            groups.setdefault(kind.group, []).append(kind.plural)
    pattern = "|".join(f"({'|'.join(plurals)}).{group}" for group, plurals in groups.items())
    served = f"$(kubectl api-resources -o name | grep -xE '{pattern}' | tr '\\n' ,)"
    names = ",".join(kind.short or kind.plural for kind in LISTED_KINDS if not kind.is_optional)
    return f"kubectl get {served}{names} -A -o json --show-managed-fields > cluster.json"


KUBECTL = _build_kubectl_line()
DUMP = "podium dump > cluster.json"


def why_ignored(api_version: str, kind: str) -> str:
    """Return why an import skips objects of this kind, or "" if it stores them. A built-in kind may omit the
    version.
    """
    group = api_version.rpartition("/")[0]
    if (group, kind) in STORED or (not api_version and kind in API_VERSIONS):
        return ""
    if reason := _IGNORED.get(kind):
        return reason
    return f"Podium does not know this kind {f'of {api_version}' if api_version else 'of object'}"


def is_never_stored(kind: str) -> bool:
    return kind in _IGNORED


def is_misspelt(api_version: str, kind: str) -> bool:
    """Return whether an object that is not stored can only be meant as a built-in kind, such as `kind: pod`."""
    return "." not in api_version.rpartition("/")[0] and kind.lower() in _LOWER_CASE
