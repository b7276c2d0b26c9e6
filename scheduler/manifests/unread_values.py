"""Finds the free text in a manifest that Podium does not read, and that redaction therefore replaces."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from fnmatch import translate
from functools import lru_cache
from typing import Any

import msgspec

from scheduler.analysis.gangs import GROUP_NAMES
from scheduler.analysis.generators import OWNER_ANNOTATIONS
from scheduler.engine.autoscalers.cluster_autoscaler.node_groups import OWNER_KIND, OWNER_NAME
from scheduler.engine.autoscalers.cluster_autoscaler.scale_down_rules import SAFE_TO_EVICT, SCALE_DOWN_DISABLED
from scheduler.engine.autoscalers.karpenter.do_not_disrupt import DO_NOT_DISRUPT
from scheduler.engine.framework.node_labels import NODE_SELECTOR_ANNOTATIONS
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.digests import REDACTED_VALUE
from scheduler.engine.objects.field_sets import LAST_APPLIED
from scheduler.engine.objects.hooks import SYNC_ANNOTATIONS
from scheduler.engine.objects.nodes import PREFER_AVOID_PODS
from scheduler.engine.objects.pods import MIRROR
from scheduler.engine.objects.storage import CLASS, IS_DEFAULT
from scheduler.engine.objects.uniteddeployment import PATCH_ANNOTATION
from scheduler.engine.state.unavailable_budgets import (
    NO_PROTECTION,
    PROTECTED_OPERATIONS,
    RELATED_BUDGET,
    TOTAL_REPLICAS,
)
from scheduler.engine.volumes.claims import SELECTED_NODE
from scheduler.engine.volumes.csi import MIGRATED_PLUGINS
from scheduler.engine.workloads.deletion_order import DELETION_COST
from scheduler.engine.workloads.indexes import INDEX_LABEL

READ_ANNOTATIONS = (
    *("podium.dev/*", "helm.sh/*", "meta.helm.sh/*", "deployment.kubernetes.io/*", "pv.kubernetes.io/*"),
    *("container.apparmor.security.beta.kubernetes.io/*", "*seccomp.security.alpha.kubernetes.io/*"),
    *("kubectl.kubernetes.io/restartedAt", "kubernetes.io/limit-ranger", DELETION_COST, MIRROR, PATCH_ANNOTATION),
    *(CLASS, *IS_DEFAULT, SELECTED_NODE, MIGRATED_PLUGINS, PREFER_AVOID_PODS, *NODE_SELECTOR_ANNOTATIONS, *GROUP_NAMES),
    *OWNER_ANNOTATIONS,
    *(DO_NOT_DISRUPT, SAFE_TO_EVICT, f"{SAFE_TO_EVICT}-local-volumes", SCALE_DOWN_DISABLED, OWNER_KIND, OWNER_NAME),
    *(*SYNC_ANNOTATIONS, INDEX_LABEL),
    *(*RELATED_BUDGET, NO_PROTECTION, PROTECTED_OPERATIONS, TOTAL_REPLICAS),
)
"""The annotations whose values Podium reads. Of all others it reads at most the key."""

UNREAD_FIELDS = {
    "httpGet": ("path",),
    "grpc": ("service",),
    "csi": ("volumeAttributes",),
    "flexVolume": ("options",),
    "gitRepo": ("repository",),
    "StorageClass": ("parameters", "mountOptions"),
    "spec": ("mountOptions",),
}
"""By the name of the field, or the kind, that holds them. Each is a text, or a list or map of texts."""
_HARMLESS = ("", "/", REDACTED_VALUE)  # "/" is the default path of a probe

Place = tuple[Any, str | int]


def find_unread_values(manifest: Manifest, keep: Sequence[str] = ()) -> Iterator[Place]:
    """Yield the list or mapping that holds each value, and its key. `keep` has patterns of more annotations to skip."""
    return _find_places(manifest, str(manifest.get("kind")), _compile_patterns(tuple(keep)))


def replace_unread_values(manifest: Manifest, keep: Sequence[str] = ()) -> bool:
    """Replace the values in place, also in a workload's copy of its subset's patch. Return whether there were any."""
    places = list(find_unread_values(manifest, keep))
    for holder, key in places:
        holder[key] = REDACTED_VALUE
    with suppress(KeyError, TypeError, msgspec.DecodeError, RecursionError):
        annotations = manifest["metadata"]["annotations"]
        if replace_unread_values(patch := msgspec.json.decode(annotations[PATCH_ANNOTATION], type=Manifest), keep):
            annotations[PATCH_ANNOTATION] = msgspec.json.encode(patch).decode()
    return bool(places)


@lru_cache(maxsize=8)
def _compile_patterns(keep: tuple[str, ...]) -> re.Pattern[str]:
    return re.compile("|".join(map(translate, (*READ_ANNOTATIONS, LAST_APPLIED, *keep))))


def _find_places(value: Any, name: str, kept: re.Pattern[str]) -> Iterator[Place]:
    if isinstance(value, list):
        for item in value:
            yield from _find_places(item, name, kept)
        return
    unread = UNREAD_FIELDS.get(name, ())
    for key, item in value.items() if isinstance(value, dict) else ():
        if key in unread or (name == "annotations" and not kept.match(str(key))):
            yield from _find_texts(value, key)
        elif isinstance(item, dict | list) and key != "status":
            yield from _find_places(item, key, kept)


def _find_texts(holder: Any, key: str | int) -> Iterator[Place]:
    value = holder[key]
    if isinstance(value, dict | list):
        for inner in list(value) if isinstance(value, dict) else range(len(value)):
            yield from _find_texts(value, inner)
    elif isinstance(value, str) and value not in _HARMLESS and key != "$patch":
        yield holder, key
