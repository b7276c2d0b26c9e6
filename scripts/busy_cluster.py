"""Print a settled three-zone cluster as a kubectl dump: busy_cluster.py NODES [PERCENT_OF_CPU_REQUESTED] [SEED] > FILE.

Its Deployments differ in size and requests. Most have a PodDisruptionBudget, and a spread constraint or pod
anti-affinity. At 80%, there are about 20 pods per node, and the cluster does not survive the loss of a zone.
"""

import json
import math
import random
import sys
from collections.abc import Iterator, Sequence
from typing import Any

Manifest = dict[str, Any]

ZONE, HOSTNAME = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
NODE_MILLI_CPU, NAMESPACES, POOLS = 16_000, 20, 5
MILLI_CPUS = (100, 250, 250, 500, 500, 1000, 2000)
REPLICAS = (2, 3, 3, 6, 6, 12, 30)
RULES = ("spread", "spread", "required", "preferred", "none")
BUDGET_SHARE = 0.7
READY = [{"type": "Ready", "status": "True"}]


def build_cluster(nodes: int, percent: int = 80, seed: int = 1) -> list[Manifest]:
    """Return the objects of a cluster whose pods request `percent` of its CPU."""
    if nodes < 3 or not 0 <= percent <= 99:
        raise ValueError("the cluster needs at least 3 nodes, and a percentage from 0 to 99")
    draw, objects = random.Random(seed), [_build_node(number) for number in range(nodes)]
    free = {node["metadata"]["name"]: NODE_MILLI_CPU for node in objects}
    objects += [_build_object("v1", "Namespace", f"team-{number}") for number in range(NAMESPACES)]
    left, number = nodes * NODE_MILLI_CPU * percent // 100, 0
    while left > 0:
        milli_cpu = draw.choice(MILLI_CPUS)
        roomy = [name for name, amount in free.items() if amount >= milli_cpu]
        hosts = draw.sample(roomy, min(draw.choice(REPLICAS), len(roomy), nodes // 3))
        objects += _build_workload(draw, f"app-{number}", f"team-{number % NAMESPACES}", milli_cpu, hosts)
        for host in hosts:
            free[host] -= milli_cpu
        left, number = left - milli_cpu * len(hosts), number + 1
    return objects


def format_dump(objects: list[Manifest]) -> str:
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})


def _build_object(
    api_version: str,
    kind: str,
    name: str,
    namespace: str = "",
    owner: Manifest | None = None,
    labels: dict[str, str] | None = None,
    **fields: Any,
) -> Manifest:
    metadata: Manifest = {"name": name, "uid": f"{kind}-{name}", "creationTimestamp": "2026-01-01T00:00:00Z"}
    metadata["labels"] = labels or {}
    if namespace:
        metadata["namespace"] = namespace
    if owner:
        reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True}
        metadata["ownerReferences"] = [reference | {key: owner["metadata"][key] for key in ("name", "uid")}]
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def _build_node(number: int) -> Manifest:
    name, size = f"node-{number:05}", {"cpu": str(NODE_MILLI_CPU // 1000), "memory": "64Gi", "pods": "110"}
    labels = {HOSTNAME: name, ZONE: "abc"[number % 3], "pool": f"pool-{number // 3 % POOLS}"}
    status = {"capacity": size, "allocatable": size, "conditions": READY, "nodeInfo": {"kubeletVersion": "v1.34.3"}}
    return _build_object("v1", "Node", name, labels=labels, spec={}, status=status)


def _build_rules(style: str, selector: Manifest) -> Manifest:
    if style == "spread":
        rule = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}
        return {"topologySpreadConstraints": [rule]}
    term = {"topologyKey": HOSTNAME, "labelSelector": selector}
    if style == "required":
        return {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    if style == "preferred":
        weighted = [{"weight": 100, "podAffinityTerm": term}]
        return {"affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": weighted}}}
    return {}


def _build_workload(
    draw: random.Random, app: str, namespace: str, milli_cpu: int, hosts: Sequence[str]
) -> Iterator[Manifest]:
    """Yield a Deployment with its ReplicaSet, perhaps a budget, and a running pod on each host."""
    selector, labels = {"matchLabels": {"app": app}}, {"app": app, "pod-template-hash": "abc"}
    requests = {"cpu": f"{milli_cpu}m", "memory": f"{milli_cpu * draw.choice((1, 2, 3))}Mi"}
    pod: Manifest = {"containers": [{"name": "app", "image": app, "resources": {"requests": requests}}]}
    pod |= _build_rules(draw.choice(RULES), selector)
    size = len(hosts)
    ready = {"replicas": size, "readyReplicas": size, "availableReplicas": size}

    def build_spec(selected: dict[str, str]) -> Manifest:
        template = {"metadata": {"labels": selected}, "spec": pod}
        return {"replicas": size, "selector": {"matchLabels": selected}, "template": template}

    updated = ready | {"updatedReplicas": size}
    deployment = _build_object("apps/v1", "Deployment", app, namespace, spec=build_spec({"app": app}), status=updated)
    replica_set = _build_object(
        "apps/v1", "ReplicaSet", f"{app}-abc", namespace, deployment, labels, spec=build_spec(labels), status=ready
    )
    sizes = {"desired-replicas": size, "max-replicas": math.ceil(1.25 * size)}
    replica_set["metadata"]["annotations"] = {f"deployment.kubernetes.io/{name}": str(sizes[name]) for name in sizes}
    yield from (deployment, replica_set)
    if draw.random() < BUDGET_SHARE:
        spec = {"selector": selector, "maxUnavailable": 1}
        healthy = {"disruptionsAllowed": 1, "currentHealthy": size, "desiredHealthy": size - 1, "expectedPods": size}
        yield _build_object("policy/v1", "PodDisruptionBudget", app, namespace, spec=spec, status=healthy)
    running = {"phase": "Running", "conditions": READY}
    for index, host in enumerate(hosts):
        name, spec = f"{app}-abc-{index}", pod | {"nodeName": host}
        yield _build_object("v1", "Pod", name, namespace, replica_set, labels, spec=spec, status=running)


if __name__ == "__main__":
    sys.stdout.write(format_dump(build_cluster(*map(int, sys.argv[1:]))))
