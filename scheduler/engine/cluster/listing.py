"""Tells an object that does not exist from one that a cluster's input omits."""

import re
from collections.abc import Mapping
from typing import NamedTuple

from scheduler.engine.cluster.state import object_key
from scheduler.engine.notices import Coverage
from scheduler.engine.objects import KubernetesObject, get_kind

STORAGE_KINDS = ("PersistentVolumeClaim", "PersistentVolume", "StorageClass")
REFERENCED_KINDS = (*STORAGE_KINDS, "ResourceClaim", "ResourceClaimTemplate", "DeviceClass")
"""The kinds of the objects that a filter looks up by name."""
_SERVER_UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_IN_EVERY_LIST = {"Namespace": ("default", "kube-system"), "ServiceAccount": ("default",)}


class Listing(NamedTuple):
    """The objects of a state or a snapshot, by kind and key, and the record of what was read."""

    objects: Mapping[str, Mapping[str, KubernetesObject]]
    coverage: Coverage

    def is_listed(self, kind: str, namespace: str = "") -> bool:
        """Return whether the input holds every object of the kind, in this namespace if one is given.

        A live read records that. Plain files show it by objects that an API server returned, as opposed to those that
        someone wrote, a release adds or Podium fills in. Files of a single namespace say nothing about the others.
        """
        described = get_kind(kind)
        if described.resource in self.coverage.lists:
            return self.coverage.is_complete(described)
        names, namespaces = _IN_EVERY_LIST.get(kind), set()
        for found in self.objects.get(kind, {}).values():
            if (names is None or found.name in names) and is_from_server(found):
                namespaces.add(found.namespace)
                if not namespace or namespace in namespaces or len(namespaces) > 1:
                    return True
        is_new = not is_from_server(self.objects.get("Namespace", {}).get(namespace))
        return bool(namespaces) and is_new and self.is_listed("Namespace")

    def is_missing(self, kind: str, namespace: str, name: str) -> bool:
        """Return whether the object is known not to exist: by the cluster's report, an edit or a whole list."""
        if object_key(kind, namespace, name) in self.objects.get(kind, {}):
            return False
        key = kind, namespace, name
        return key in self.coverage.not_found or key in self.coverage.deleted or self.is_listed(kind, namespace)

    def is_omitted(self, kind: str, namespace: str, name: str) -> bool:
        """Return whether the input lacks an object that the cluster may have.

        Someone who wrote some objects of a kind by hand is taken to have written them all.
        """
        given = self.objects.get(kind, {})
        if object_key(kind, namespace, name) in given or self.is_missing(kind, namespace, name):
            return False
        return not given or any(map(is_from_server, given.values()))


def is_from_server(found: KubernetesObject | None) -> bool:
    return found is not None and bool(found.metadata.creation_timestamp and _SERVER_UID.fullmatch(found.uid))
