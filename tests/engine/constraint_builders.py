"""Nodes and pod constraints that keep a pod from being scheduled."""

from tests.engine.builders import a_node
from tests.engine.storage_builders import a_class

GPU = "example.com/gpu"
TAINT = [{"key": "dedicated", "value": "ml", "effect": "NoSchedule"}]
CORDON = [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}]
PORT = [{"containerPort": 443, "hostPort": 443, "protocol": "TCP"}]
STATIC = a_class(provisioner="kubernetes.io/no-provisioner")
HOSTNAME = "kubernetes.io/hostname"


def gpus(name, number, **more):
    return a_node(name, allocatable={GPU: str(number)}, **more)


def spread(key):
    rule = {"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "DoNotSchedule"}
    return {"topologySpreadConstraints": [{**rule, "labelSelector": {"matchLabels": {"app": "web"}}}]}


def affinity(kind, **labels):
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": labels}}
    return {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}


def named(node):
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    return {"affinity": {"nodeAffinity": required}}


def zone(name, value, **more):
    return a_node(name, labels={"zone": value, HOSTNAME: name}, **more)
