"""Assembles the demo cluster's objects, in the order in which a real cluster would have received them."""

from collections.abc import Iterator

from scheduler.engine.objects.base import Manifest
from scheduler.manifests.demo.deterministic_random import timestamp
from scheduler.manifests.demo.images import node_images
from scheduler.manifests.demo.lessons import LESSON, lesson_pods
from scheduler.manifests.demo.placement import PodPlacer
from scheduler.manifests.demo.pods import controllers, pod_manifest, pod_names, service
from scheduler.manifests.demo.pools import demo_nodes, node_manifest
from scheduler.manifests.demo.workloads import DAEMONS, NAMESPACES, PRIORITY_CLASSES, WORKLOADS, Workload

SCALED_UP = "A second ago its Deployment was scaled up: an ordinary pod, to watch all scores add up."


def demo_manifests() -> list[Manifest]:
    """Build the demo cluster's manifests: about 60 nodes, 400 scheduled pods and the pending pods.

    Every call returns equal, newly built objects.
    """
    nodes = demo_nodes()
    floor = PodPlacer(nodes)
    running = [pod for work in (*DAEMONS, *WORKLOADS) for pod in build_running_pods(work, floor)]
    images = {room.node.name: node_images(room.node.name, room.node.pool.name, room.images) for room in floor.rooms}
    return [
        *_surroundings(),
        *(node_manifest(node, images[node.name]) for node in nodes),
        *(made for work in (*DAEMONS, *WORKLOADS) for made in controllers(work, work.replicas + work.waiting)),
        *(service(work) for work in WORKLOADS if work.has_service),
        *(build_budget(work) for work in WORKLOADS if work.kind == "StatefulSet"),
        *running,
        *lesson_pods(),
        *(pod for work in WORKLOADS for pod in build_waiting_pods(work)),
    ]


def build_running_pods(work: Workload, floor: PodPlacer) -> Iterator[Manifest]:
    if work.kind == "DaemonSet":
        nodes = floor.place_daemon(work)
        for name, node in zip(pod_names(work, len(nodes)), nodes, strict=True):
            yield pod_manifest(work, name, node)
        return
    for name in pod_names(work, work.replicas):
        yield pod_manifest(work, name, floor.place(work, name))


def build_waiting_pods(work: Workload) -> Iterator[Manifest]:
    for name in pod_names(work, work.replicas + work.waiting)[work.replicas :]:
        pod = pod_manifest(work, name, None, seconds_ago=1)
        pod["metadata"]["annotations"] = {LESSON: SCALED_UP}
        yield pod


def _surroundings() -> Iterator[Manifest]:
    created = timestamp(41 * 86_400)
    yield from map(build_namespace, NAMESPACES)
    for name, value, preemption in PRIORITY_CLASSES:
        yield {
            "apiVersion": "scheduling.k8s.io/v1",
            "kind": "PriorityClass",
            "metadata": {"name": name, "creationTimestamp": created},
            "value": value,
            "preemptionPolicy": preemption,
        }


def build_namespace(name: str) -> Manifest:
    return {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": name, "creationTimestamp": timestamp(41 * 86_400)},
    }


def build_budget(work: Workload, max_unavailable: int = 1) -> Manifest:
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": work.name, "namespace": work.namespace, "creationTimestamp": timestamp(86_400)},
        "spec": {"maxUnavailable": max_unavailable, "selector": {"matchLabels": {"app.kubernetes.io/name": work.name}}},
        "status": {
            "disruptionsAllowed": max_unavailable,
            "expectedPods": work.replicas,
            "currentHealthy": work.replicas,
            "desiredHealthy": work.replicas - max_unavailable,
        },
    }
