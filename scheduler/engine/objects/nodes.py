"""The typed Node object, with its taints, images and resources."""

from __future__ import annotations

from typing import Any

import msgspec

from scheduler.engine.objects.base import KubernetesObject, ResourceList, Value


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
