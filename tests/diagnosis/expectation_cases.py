"""Clusters in which the failed filter, or a report taken alone, is not what the user needs to know."""

from tests.autoscaler_inputs import a_pool
from tests.diagnosis.objects import ago, assigned, build, condition, event, exited, merge, node, unschedulable

OVERTAKEN = [node(), *(assigned(name, cpu="1500m", age=300) for name in "ab"), unschedulable(cpu="3")]
REBOOTED = [node(), *(assigned(name, container=exited(255, "Unknown", restarts=9)) for name in "abc")]
_TYPE = {"karpenter.sh/nodepool": "general", "node.kubernetes.io/instance-type": "large"}


def _build_claim(name, age, cpu, **status):
    status = {"providerID": name, "allocatable": {"cpu": cpu, "memory": "16Gi", "pods": "110"}} | status
    return build("karpenter.sh/v1", "NodeClaim", name, age, namespace="", metadata={"labels": _TYPE}, status=status)


def build_scale_up(real="3900m", expected="4", taints=()):
    """Return a pod of 3950m, two nodes that were expected to have 4 cpu, and a third that is starting."""
    stages = [condition(stage, "True") for stage in ("Launched", "Registered", "Initialized")]
    labels = _TYPE | {"karpenter.sh/registered": "true", "karpenter.sh/initialized": "true"}
    nodes = [node(name, cpu=real, taints=taints, providerID=name) for name in ("c1", "c2")]
    nodes = [merge(one, metadata={"labels": one["metadata"]["labels"] | labels}) for one in nodes]
    claims = [_build_claim(name, 900, "4", conditions=stages, nodeName=name) for name in ("c1", "c2")]
    starting = _build_claim("c3", 20, expected, conditions=[stages[0], condition("Registered", "Unknown", age=20)])
    pod = merge(unschedulable(cpu="3950m"), metadata={"creationTimestamp": ago(1200)})
    pod["status"]["conditions"][0]["lastTransitionTime"] = ago(1200)
    nominated = event(pod, "Nominated", "Pod should schedule on: nodeclaim/c3", severity="Normal")
    return [a_pool(), *nodes, *claims, starting, pod, nominated]
