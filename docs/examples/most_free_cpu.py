"""A scheduler that binds each pod to the node with the most free CPU: `python most_free_cpu.py KUBECONFIG`."""

import json
import sys
from decimal import Decimal

from kubernetes import client, config, utils, watch

SCORES = "kube-scheduler-simulator.sigs.k8s.io/finalscore-result"

config.load_kube_config(sys.argv[1])
api = client.CoreV1Api()


def sum_cpu(pod: client.V1Pod) -> Decimal:
    requests = (container.resources.requests or {} for container in pod.spec.containers)
    return sum((utils.parse_quantity(request.get("cpu", 0)) for request in requests), Decimal())


def schedule_pod(pod: client.V1Pod) -> None:
    name, namespace = pod.metadata.name, pod.metadata.namespace
    nodes = (node for node in api.list_node().items if not node.spec.unschedulable)
    free = {node.metadata.name: utils.parse_quantity(node.status.allocatable["cpu"]) for node in nodes}
    for other in api.list_pod_for_all_namespaces().items:
        if other.spec.node_name in free and other.status.phase not in ("Succeeded", "Failed"):
            free[other.spec.node_name] -= sum_cpu(other)
    if fitting := [node for node in free if free[node] >= sum_cpu(pod)]:
        target = {"kind": "Node", "name": max(fitting, key=lambda node: free[node])}
        scores = {node: {"FreeMilliCPU": str(int(free[node] * 1000))} for node in fitting}
        metadata = {"name": name, "annotations": {SCORES: json.dumps(scores)}}
        api.create_namespaced_binding(namespace, {"metadata": metadata, "target": target}, _preload_content=False)
    else:
        failure = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "too little CPU"}
        api.patch_namespaced_pod_status(name, namespace, {"status": {"conditions": [failure]}})


while True:  # each new watch brings the waiting pods again
    waiting = "spec.schedulerName=mine,spec.nodeName="
    for event in watch.Watch().stream(api.list_pod_for_all_namespaces, field_selector=waiting, timeout_seconds=30):
        if event["type"] == "ADDED":
            try:
                schedule_pod(event["object"])
            except client.ApiException as error:  # such as for a pod that is gone
                print(error.reason, file=sys.stderr)
