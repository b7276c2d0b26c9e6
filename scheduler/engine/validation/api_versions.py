"""Knows in which API versions Kubernetes serves its own kinds."""

from scheduler.engine.objects import api_kind
from scheduler.engine.objects.kinds import STORED_KINDS
from scheduler.engine.versions import LIMITED_APIS, is_api_served

NAMESPACED = {
    **dict.fromkeys(("ConfigMap", "Secret", "Endpoints", "PodTemplate"), "v1"),
    **dict.fromkeys(("Ingress", "NetworkPolicy"), "networking.k8s.io/v1"),
    **dict.fromkeys(("Role", "RoleBinding"), "rbac.authorization.k8s.io/v1"),
    "Lease": "coordination.k8s.io/v1",
    "EndpointSlice": "discovery.k8s.io/v1",
}
"""The current API version of the namespaced kinds that Podium does not store."""
_CLUSTER_SCOPED = {
    **dict.fromkeys(("ClusterRole", "ClusterRoleBinding"), "rbac.authorization.k8s.io/v1"),
    **dict.fromkeys(("FlowSchema", "PriorityLevelConfiguration"), "flowcontrol.apiserver.k8s.io/v1"),
    "IngressClass": "networking.k8s.io/v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "APIService": "apiregistration.k8s.io/v1",
    "PodSecurityPolicy": "policy/v1beta1",
}
_CURRENT = {
    **NAMESPACED,
    **_CLUSTER_SCOPED,
    **{api_kind(kind.name): kind.api_version for kind in STORED_KINDS if not kind.is_optional},
}
_GROUPS = {version.rpartition("/")[0] for version in (*_CURRENT.values(), *LIMITED_APIS)}


def is_built_in(api_version: str) -> bool:
    group = api_version.rpartition("/")[0]
    return "." not in group or group in _GROUPS


def is_cluster_scoped(kind: str) -> bool:
    """Return whether a kind that Podium does not store has no namespace. A custom kind is judged by its name."""
    return kind in _CLUSTER_SCOPED or (kind.startswith("Cluster") and kind != "Cluster") or kind.endswith("Class")


def is_served(api_version: str, kind: str, kube_version: str) -> bool | None:
    """Return whether that release serves a built-in kind in this API version, or None if that depends on its flags."""
    if kind not in _CURRENT:
        return None if "alpha" in api_version or "beta" in api_version else is_api_served(api_version, kube_version)
    if api_version == _CURRENT[kind] or (api_version, kind) == ("autoscaling/v1", "HorizontalPodAutoscaler"):
        return is_api_served(api_version, kube_version)
    return "beta" in api_version and api_version in LIMITED_APIS and is_api_served(api_version, kube_version)
