"""The typed Node object, with its taints, images and resources."""

from collections.abc import Mapping
from typing import Any, Literal

import msgspec

from scheduler.engine.objects.base import KubernetesObject, ResourceList, Value

PREFER_AVOID_PODS = "scheduler.alpha.kubernetes.io/preferAvoidPods"
STARTING = "podium.dev/starting"
"""The annotation of a node that a simulated autoscaler has added, and that does not take pods yet."""
ROLE_PREFIX = "node-role.kubernetes.io/"
_OLD_ROLE = "kubernetes.io/role"


class Taint(Value, frozen=True):
    key: str = ""
    value: str | None = None
    effect: str = ""
    time_added: Any = None

    def __hash__(self) -> int:
        return hash((self.key, self.value, self.effect))  # `time_added` is unchecked, and may not be hashable


class NodeSpec(Value, frozen=True):
    unschedulable: bool | None = None
    taints: list[Taint] | None = None
    provider_id: Any = msgspec.field(default=None, name="providerID")


class ContainerImage(Value, frozen=True):
    names: list[str] | None = None
    size_bytes: int | None = None


class NodeCondition(Value, frozen=True):
    type: str = ""
    status: str = ""
    reason: str | None = None
    message: str | None = None
    last_transition_time: Any = None


class NodeStatus(Value, frozen=True):
    capacity: ResourceList | None = None
    allocatable: ResourceList | None = None
    images: list[ContainerImage] | None = None
    conditions: list[NodeCondition] | None = None
    declared_features: Any = None


class Node(KubernetesObject, frozen=True):
    spec: NodeSpec = NodeSpec()
    status: NodeStatus | None = None

    @property
    def key(self) -> str:
        return self.metadata.name

    @property
    def taints(self) -> list[Taint]:
        return self.spec.taints or []

    @property
    def allocatable(self) -> ResourceList:
        """The node's `status.allocatable`, or its capacity if that is unset (as the kubelet reports when nothing is
        reserved).
        """
        if self.status is None:
            return {}
        return self.status.allocatable if self.status.allocatable is not None else (self.status.capacity or {})


def get_readiness(node: Node) -> str:
    """Return the status of the Ready condition. A node without one, as in hand-written manifests, is "True"."""
    conditions = (node.status and node.status.conditions) or ()
    return next((found.status for found in conditions if found.type == "Ready" and found.status != "True"), "True")


def is_down(node: Node) -> bool:
    return get_readiness(node) != "True"


def name_closure(node: Node) -> Literal["", "cordoned", "starting"]:
    """Return why a node has `spec.unschedulable`, or "" if it has not. A simulated autoscaler sets it on a new node."""
    if not node.spec.unschedulable:
        return ""
    return "starting" if STARTING in node.annotations else "cordoned"


def list_roles(labels: Mapping[str, str]) -> list[str]:
    """Return the roles that a node's labels give it, as in the ROLES column of `kubectl get nodes`."""
    roles = {key.removeprefix(ROLE_PREFIX) for key in labels if key.startswith(ROLE_PREFIX)}
    roles.add(labels.get(_OLD_ROLE, ""))
    return sorted(roles - {""})


def list_avoided_controllers(node: Node) -> list[tuple[str, str]]:
    """Return the (kind, uid) of each controller in the node's preferAvoidPods annotation, or [] if it is malformed."""
    return parse_avoided_controllers(node.annotations.get(PREFER_AVOID_PODS, ""))


def parse_avoided_controllers(text: str) -> list[tuple[str, str]]:
    try:
        entries = msgspec.json.decode(text)["preferAvoidPods"] if text else ()
        owners = [entry["podSignature"]["podController"] for entry in entries]
        return [(str(owner.get("kind", "")), str(owner.get("uid", ""))) for owner in owners]
    except msgspec.DecodeError, RecursionError, LookupError, TypeError, AttributeError:
        return []


def is_linux(node: Node) -> bool:
    return node.labels.get("kubernetes.io/os", "linux") == "linux"
