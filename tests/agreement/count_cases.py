"""Generates a running cluster with operators, Jobs, DaemonSets and StatefulSets, and a large change to it."""

import json
import random
from dataclasses import dataclass

from tests.what_if import custom_resources as custom
from tests.what_if import manifests as build

STRIMZI_CORE = "core.strimzi.io/v1"
CHANGES = ("outage", "release", "drain", "delete nodes", "outage, out of service")
_READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
_EVICTED_LATE = build.tolerating(300)


@dataclass
class Case:
    """`question` has the fields of the What-if form. Without one, `deleted_nodes` are deleted."""

    objects: list
    question: dict | None
    deleted_nodes: tuple = ()


def run_pods(manifest, nodes):
    """Return a workload with ready pods on these nodes, and the status that its controller would have written."""
    objects, number = build.running(manifest, *nodes), len(nodes)
    statuses = {
        "Pod": _READY,
        "Job": {"active": number, "ready": number},
        "DaemonSet": dict.fromkeys(("desiredNumberScheduled", "currentNumberScheduled", "numberReady"), number),
    }
    default = dict.fromkeys(("replicas", "readyReplicas", "availableReplicas"), number)
    return [item | {"status": statuses.get(item["kind"], default)} for item in objects]


def run_operated(resource, nodes, labels=None):
    """Return a custom resource with pods that it controls directly."""
    name = resource["metadata"]["name"]
    owner = resource["apiVersion"], resource["kind"], name
    pods = [build.pod(f"{name}-{n}", on, "500m", owner, labels, **_EVICTED_LATE) for n, on in enumerate(nodes, 1)]
    return [
        resource | {"metadata": resource["metadata"] | {"uid": "owner"}},
        *(pod | {"status": _READY} for pod in pods),
    ]


def build_database(instances, name="pg"):
    return custom.resource(custom.CNPG, "Cluster", name, instances=instances, resources=custom.requests("500m"))


def run_database(nodes, name="pg"):
    return run_operated(
        build_database(len(nodes), name), nodes, {"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"}
    )


def run_pod_set(nodes):
    listed = [{"metadata": {"name": f"kafka-{number}"}} for number in range(len(nodes))]
    return run_operated(custom.resource(STRIMZI_CORE, "StrimziPodSet", "kafka", pods=listed), nodes)


def run_monitor(kind, nodes):
    resource = custom.resource(custom.MONITORING, kind, "main", replicas=len(nodes))
    stateful_set = build.workload("StatefulSet", f"{kind.lower()}-main", len(nodes), "200m", **_EVICTED_LATE)
    return [resource, *run_pods(custom.owned(stateful_set, resource), nodes)]


def generate_case(seed):
    draw = random.Random(seed)
    nodes = build.zoned_nodes(draw.choice((1, 2)), cpu=draw.choice((8, 9, 12)))
    names = [node["metadata"]["name"] for node in nodes]

    def place():
        return sorted(draw.sample(names, draw.randint(1, 3)))

    def run(kind, name, cpu="500m", fields=None, **spec):
        hosts = place()
        if kind == "Job":
            manifest = build.workload(kind, name, None, cpu, {"parallelism": len(hosts), **fields}, **spec)
        else:
            manifest = build.workload(kind, name, len(hosts), cpu, fields, **spec)
        return run_pods(manifest, hosts)

    everywhere = {"tolerations": [{"operator": "Exists"}]}
    groups = [
        run("Deployment", "web", "1", **_EVICTED_LATE),
        run("Deployment", "apart", **build.apart("apart"), **_EVICTED_LATE),
        run("Deployment", "clingy", **build.tolerating()),
        run("StatefulSet", "cache", **_EVICTED_LATE),
        run("Job", "export", fields={"backoffLimit": draw.choice((0, 6))}, **_EVICTED_LATE),
        run("Job", "careful", fields={"podReplacementPolicy": "Failed"}, **_EVICTED_LATE),
        [build.workload("Job", "later", None, fields={"suspend": True})],
        run_database(place()),
        run_pod_set(place()),
        run_monitor("Prometheus", place()) + run_monitor("Alertmanager", place()),
        run_operated(custom.resource(custom.OTHER, "Widget", "widget"), place()),
    ]
    objects = [item for group in groups if draw.random() < 0.8 for item in group]
    objects += run_pods(build.workload("DaemonSet", "agent", cpu="100m", **everywhere), names)
    objects += run_pods(build.workload("DaemonSet", "logs", cpu="100m", **build.tolerating()), names)
    change, zone = CHANGES[seed % len(CHANGES)], draw.choice("abc")
    selector = f"{build.ZONE}={zone}"
    match change:
        case "delete nodes":
            return Case(nodes + objects, None, tuple(name for name in names if name.startswith(zone)))
        case "drain":
            question = {"kind": "drain", "selector": selector, "force": "on"}
        case "release":
            release = [
                build_database(draw.randint(1, 6)),
                build.deployment("web", draw.randint(1, 30), "1", **_EVICTED_LATE),
                build.workload("StatefulSet", "cache", draw.randint(1, 5), "500m", image="app:2", **_EVICTED_LATE),
            ]
            question = {"kind": "apply", "manifest": json.dumps({"apiVersion": "v1", "kind": "List", "items": release})}
        case _:
            question = {"kind": "outage", "selector": selector} | ({"out_of_service": "on"} if "," in change else {})
    return Case(nodes + objects, question)
