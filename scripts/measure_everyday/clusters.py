"""The clusters of the benchmark. Each has 40 Pending pods of a Deployment that the loop scales."""

import gzip
import json
import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from scripts.busy_cluster import build_cluster
from scripts.measure_loop.clusters import make_cluster, make_deployment, make_object
from scripts.support import ROOT

type _Manifests = list[dict[str, Any]]
_PRODUCTION_DUMP = ROOT / "scheduler/manifests/demo/production-cluster.json.gz"
_SHARED_KINDS = {"CSIDriver", "DaemonSet", "EC2NodeClass", "NodePool", "PriorityClass", "StorageClass"}
_UID = r"[0-9a-f]{4}(?=[0-9a-f]{4}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})"  # its first four digits


def _add_front(objects: _Manifests) -> _Manifests:
    has_shop = any(one["kind"] == "Namespace" and one["metadata"]["name"] == "shop" for one in objects)
    namespace = [] if has_shop else [make_object("v1", "Namespace", "shop")]
    return [*objects, *namespace, *make_deployment("front", "shop", 100, "", [""] * 40)]


def make_busy(nodes: int, seed: int) -> _Manifests:
    return _add_front(build_cluster(nodes, seed=seed))


def _make_incomplete(nodes: int, seed: int) -> _Manifests:
    """Return a busy cluster that lacks what the Deployment controller writes, so that it has work everywhere."""
    objects = build_cluster(nodes, seed=seed)
    for one in objects:
        if one["kind"] == "Deployment":
            del one["status"]["updatedReplicas"]
        elif one["kind"] == "ReplicaSet":
            del one["metadata"]["annotations"]
    return _add_front(objects)


def _multiply_production(copies: int) -> _Manifests:
    """Return the demo `outage` with copies of its nodes and namespaces. Its DaemonSets and NodePools serve them all."""
    objects = json.loads(gzip.decompress(_PRODUCTION_DUMP.read_bytes()))["items"]
    copied = [one for number in range(1, copies) for one in _copy_objects(objects, number)]
    for one in objects:
        if one["kind"] == "DaemonSet":
            one["status"] |= {name: value * copies for name, value in one["status"].items() if "umber" in name}
        elif one["kind"] == "NodePool":
            one["spec"].pop("limits", None)
    return _add_front(objects + copied)


def _copy_objects(objects: _Manifests, number: int) -> Iterator[dict[str, Any]]:
    names = [one["metadata"]["name"] for one in objects if one["kind"] in ("Node", "NodeClaim", "VolumeAttachment")]
    quoted_name = re.compile(f'(?<=")(?=(?:{"|".join(map(re.escape, names))})")')
    for one in objects:
        owner = next(iter(one["metadata"].get("ownerReferences", ())), {})
        is_daemon_part = owner.get("kind") == "DaemonSet"
        if one["kind"] in _SHARED_KINDS or (is_daemon_part and one["kind"] != "Pod"):
            continue
        text = quoted_name.sub(f"c{number}-", re.sub(_UID, f"{number:04x}", json.dumps(one)))
        text = re.sub(r"\b(i|vol)-0", rf"\1-{number:x}", text)
        copy = json.loads(text if is_daemon_part else re.sub(r'("namespace": "[^"]+)', rf"\1-{number}", text))
        if owner.get("kind") in _SHARED_KINDS:
            copy["metadata"]["ownerReferences"] = [owner]
        if is_daemon_part or one["kind"] == "Namespace":
            copy["metadata"]["name"] += f"-{number}"
        yield copy


CLUSTERS: dict[str, Callable[[int], _Manifests]] = {
    "busy-100": partial(make_busy, 100),
    "busy-1000": partial(make_busy, 1000),
    "incomplete-1000": partial(_make_incomplete, 1000),
    "loop-1000": lambda _: list(make_cluster(1000)),
    "production-300": lambda _: _multiply_production(10),
}
"""Each takes a seed, which only the busy ones use."""
