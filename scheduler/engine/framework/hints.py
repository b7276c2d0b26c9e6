"""Queueing hints: how a plugin says which cluster events may make a pod that it rejected schedulable."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, TypeAlias

import msgspec

from scheduler.engine.cluster.snapshot import Snapshot
from scheduler.engine.framework.cluster_event import RESOURCES, ClusterEvent, event_of
from scheduler.engine.objects import KubernetesObject, Node, Pod
from scheduler.engine.objects.pods import uid_of
from scheduler.engine.versions import DEFAULT_BEHAVIOR, Behavior


class HintContext(msgspec.Struct, frozen=True):
    """What a hint may look up: the profile's plugin arguments by plugin name, and the cluster's current objects."""

    arguments: Mapping[str, Mapping[str, Any]] = {}
    snapshot: Snapshot | None = None
    behavior: Behavior = DEFAULT_BEHAVIOR

    def counts_as_assigned(self, pod: Pod) -> bool:
        """Whether the hints of affinity and spread treat the pod as being on a node."""
        return is_placed(pod) if self.behavior.extended_affinity_hints else bool(pod.node_name)


EventObject: TypeAlias = KubernetesObject | None
Hint: TypeAlias = Callable[[Pod, KubernetesObject | None, KubernetesObject | None, HintContext], bool]
"""(waiting pod, old object, new object, context) → whether the pod may fit now.

A deletion has no new object, an addition no old one. Raises Invalid where it cannot tell, which counts as yes.
"""


def as_node(value: KubernetesObject | None) -> Node | None:
    return value if isinstance(value, Node) else None


def as_pod(value: KubernetesObject | None) -> Pod | None:
    return value if isinstance(value, Pod) else None


def is_same_pod(waiting: Pod, other: KubernetesObject | None) -> bool:
    return isinstance(other, Pod) and uid_of(other) == uid_of(waiting)


def is_placed(one: Pod) -> bool:
    """On a node, or at least nominated to one."""
    return bool(one.node_name or one.nominated_node_name)


class Registration(msgspec.Struct, frozen=True):
    """`hint` None: every such event is worth another attempt."""

    event: ClusterEvent
    hint: Hint | None = None


def on_event(resource: str, action: int, hint: Hint | None = None) -> Registration:
    """Register for the actions on a kind. Without a hint, every such event retries the pod."""
    return Registration(event_of(RESOURCES.get(resource, resource), action), hint)


class HintResult(NamedTuple):
    """The question: would `waiting` fit now that `old` has become `new`? `helps` is the hint's answer to it."""

    waiting: Pod
    old: KubernetesObject | None
    new: KubernetesObject | None
    about: HintContext
    helps: bool

    @property
    def name(self) -> str:
        """Of the object that changed: `node n1`, `pod default/web`."""
        one = self.new if self.new is not None else self.old
        return f"pod {one.key}" if isinstance(one, Pod) else f"{_kind(one)} {one.name if one is not None else ''}"


def _kind(one: KubernetesObject | None) -> str:
    return "node" if isinstance(one, Node) else type(one).__name__


def is_own_update(waiting: Pod, old: EventObject, new: EventObject, about: HintContext) -> bool:
    return is_same_pod(waiting, new)
