"""A small demo cluster for Kubernetes 1.16. Every priority tells its nodes apart, and three tie for the first pod."""

import json
from typing import NamedTuple

from scheduler.engine.objects.base import Manifest
from scheduler.manifests.demo.deterministic_random import timestamp

CLASSIC_NAME, CLASSIC_VERSION = "classic", "1.16"
_HOSTNAME, _ZONE = "kubernetes.io/hostname", "failure-domain.beta.kubernetes.io/zone"
_IMAGE, _IMAGE_BYTES = "shop/web:2.4", 900 * 2**20
_OWNER = {
    "apiVersion": "apps/v1",
    "kind": "ReplicaSet",
    "name": "web",
    "uid": "6f1c1a16-0000-4000-8000-000000000116",
    "controller": True,
}
_PENDING = 3


class _Node(NamedTuple):
    """A node with `web` replicas, and one other pod of the application `app` that requests `cpu` and `gib`."""

    name: str
    web: int
    app: str
    cpu: float
    gib: int
    labels: tuple[str, ...] = ()
    taints: tuple[str, ...] = ()
    is_avoided: bool = False


_NODES = (
    _Node("a1", 1, "cache", 1.5, 6, ("ssd", "fast-network")),
    _Node("a2", 2, "batch", 1, 6, ("fast-network",)),
    _Node("a3", 0, "search", 0.5, 2, ("ssd",), ("spot",)),
    _Node("b1", 0, "cache", 1.5, 4, ("fast-network",)),
    _Node("b2", 1, "cache", 2, 2, ("ssd", "fast-network"), ("spot", "old-kernel")),
    _Node("b3", 0, "cache", 0.5, 4, ("ssd", "fast-network"), is_avoided=True),
    _Node("c1", 0, "cache", 2, 4, ("ssd",)),
    _Node("c2", 1, "batch", 1.5, 8),
)


def build_classic_manifests() -> list[Manifest]:
    """Return eight nodes in three zones, and the ReplicaSet `shop/web` with three pending pods."""
    hosts = [f"node-{node.name}" for node in _NODES for _ in range(node.web)] + [""] * _PENDING
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "creationTimestamp": timestamp(86_400)}},
        *map(_build_node, _NODES),
        _build_replica_set(len(hosts)),
        *map(_build_neighbour, _NODES),
        *(_build_replica(number, host, len(hosts) - number) for number, host in enumerate(hosts, 1)),
    ]


def _build_node(node: _Node) -> Manifest:
    name, amounts = f"node-{node.name}", {"cpu": "4", "memory": "16Gi", "pods": "110"}
    labels = {_HOSTNAME: name, _ZONE: f"zone-{node.name[0]}", **dict.fromkeys(node.labels, "true")}
    metadata: Manifest = {"name": name, "creationTimestamp": timestamp(86_400), "labels": labels}
    if node.is_avoided:
        avoided = json.dumps({"preferAvoidPods": [{"podSignature": {"podController": _OWNER}}]})
        metadata["annotations"] = {"scheduler.alpha.kubernetes.io/preferAvoidPods": avoided}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": metadata,
        "spec": {"taints": [{"key": key, "effect": "PreferNoSchedule"} for key in node.taints]},
        "status": {
            "capacity": amounts,
            "allocatable": dict(amounts),
            "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady"}],
            "images": [{"names": [_IMAGE], "sizeBytes": _IMAGE_BYTES}] if node.web else [],
        },
    }


def _build_container(image: str, cpu: float, gib: int) -> Manifest:
    requests = {"cpu": f"{round(cpu * 1000)}m", "memory": f"{gib}Gi"}
    return {"name": "main", "image": image, "resources": {"requests": requests}}


def _build_web_spec() -> Manifest:
    preferred = "preferredDuringSchedulingIgnoredDuringExecution"
    nodes = [
        {"weight": weight, "preference": {"matchExpressions": [{"key": label, "operator": "Exists"}]}}
        for label, weight in (("ssd", 50), ("fast-network", 30))
    ]
    pods = [
        {
            "weight": weight,
            "podAffinityTerm": {"topologyKey": _HOSTNAME, "labelSelector": {"matchLabels": {"app": app}}},
        }
        for app, weight in (("cache", 40), ("search", 20))
    ]
    affinity = {"nodeAffinity": {preferred: nodes}, "podAffinity": {preferred: pods}}
    return {"containers": [_build_container(_IMAGE, 0.5, 1)], "affinity": affinity}


def _build_replica_set(replicas: int) -> Manifest:
    template = {"metadata": {"labels": {"app": "web"}}, "spec": _build_web_spec()}
    return {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {"name": "web", "namespace": "shop", "uid": _OWNER["uid"], "creationTimestamp": timestamp(7_200)},
        "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template},
    }


def _build_pod(name: str, app: str, spec: Manifest, host: str, age_seconds: int) -> Manifest:
    metadata = {"name": name, "namespace": "shop", "labels": {"app": app}, "creationTimestamp": timestamp(age_seconds)}
    running = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": spec | ({"nodeName": host} if host else {}),
        "status": running if host else {"phase": "Pending"},
    }


def _build_neighbour(node: _Node) -> Manifest:
    spec = {"containers": [_build_container(f"shop/{node.app}:1.0", node.cpu, node.gib)]}
    return _build_pod(f"{node.app}-{node.name}", node.app, spec, f"node-{node.name}", 7_200)


def _build_replica(number: int, host: str, age_seconds: int) -> Manifest:
    pod = _build_pod(f"web-{number}", "web", _build_web_spec(), host, 3_600 if host else age_seconds)
    pod["metadata"]["ownerReferences"] = [dict(_OWNER)]
    return pod
