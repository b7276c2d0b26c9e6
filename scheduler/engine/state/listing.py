"""Decides whether a cluster's input lists a kind, so that an object which it lacks does not exist."""

import re

from scheduler.engine.objects import KubernetesObject, get_kind
from scheduler.engine.state.state import SimulationState

NEEDED_KINDS = ("PriorityClass", "RuntimeClass", "ServiceAccount", "PersistentVolumeClaim", "PersistentVolume")
"""What a new pod needs, although a running one outlives it."""
_SERVER_UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_IN_EVERY_LIST = {"Namespace": ("default", "kube-system"), "ServiceAccount": ("default",)}


def is_listed(state: SimulationState, kind: str, namespace: str = "") -> bool:
    """Return whether the input holds every object of the kind, in this namespace if one is given.

    A live read records that. Plain files show it by objects that an API server returned, as opposed to those that
    someone wrote, a release adds or Podium fills in. Files of a single namespace say nothing about the others.
    """
    coverage, described = state.settings.get_coverage(), get_kind(kind)
    if described.resource in coverage.lists:
        return coverage.is_complete(described)
    names, namespaces = _IN_EVERY_LIST.get(kind), set()
    for found in state.objects(kind):
        if (names is None or found.name in names) and is_from_server(found):
            namespaces.add(found.namespace)
            if not namespace or namespace in namespaces or len(namespaces) > 1:
                return True
    is_new = not is_from_server(state.cluster.get("Namespace", "", namespace))
    return bool(namespaces) and is_new and is_listed(state, "Namespace")


def is_missing(state: SimulationState, kind: str, namespace: str, name: str) -> bool:
    """Return whether the object is known not to exist."""
    if state.cluster.get(kind, namespace, name):
        return False
    return (kind, namespace, name) in state.settings.get_coverage().deleted or is_listed(state, kind, namespace)


def is_known(state: SimulationState, kind: str) -> bool:
    """Return whether a kind without objects has none in the cluster: it is listed, or an edit deleted them."""
    return is_listed(state, kind) or any(key[0] == kind for key in state.settings.get_coverage().deleted)


def is_hand_written(state: SimulationState) -> bool:
    """Return whether no real cluster lies behind the input, which could have objects that it lacks."""
    return not state.settings.get_coverage().lists and not is_from_server(next(iter(state.objects("Node")), None))


def is_from_server(found: KubernetesObject | None) -> bool:
    return found is not None and bool(found.metadata.creation_timestamp and _SERVER_UID.fullmatch(found.uid))
