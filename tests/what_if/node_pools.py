"""Karpenter's pools, with their instance types, nodes and pods."""

from scheduler.engine.objects.karpenter import POOL_LABEL, CatalogSpec
from tests.autoscaler_inputs import POOL, TYPE, a_pool
from tests.engine.autoscalers.karpenter.manifests import CAPACITY_TYPE, instance_type
from tests.what_if.manifests import deployment, node, running

TYPES = CatalogSpec((instance_type("m.small", 2, price=0.1), instance_type("m.large", 8, price=0.4)))
WEB = [deployment("web", 2, "1500m")]
PRICES = CatalogSpec((instance_type("m.small", 2, price=0.1), instance_type("m.medium", 4, price=0.15)))


def a_cluster(*pools, labels=None):
    """Three full nodes of the pool `general`, one in each zone."""
    nodes = [node(zone, zone, labels=labels or {POOL_LABEL: "general", TYPE: "m.medium"}) for zone in "abc"]
    return [*pools, *nodes, *running(deployment("old", 3, "3"), *"abc")]


def limited(cpu, **fields):
    return a_pool(spec={"limits": {"cpu": str(cpu)}}, **fields)


def pool(*requirements, replicas=None, **disruption):
    spec = {"disruption": {"consolidateAfter": "5m", **disruption}, "replicas": replicas}
    return a_pool(requirements=requirements, spec=spec)


def machines(*names, kind="m.medium", cpu=4, capacity_type="on-demand"):
    labels = {POOL: "general", TYPE: kind, CAPACITY_TYPE: capacity_type}
    return [node(name, "a", cpu, labels=labels) for name in names]


def web(*nodes, cpu="1", name="web", **spec):
    return running(deployment(name, len(nodes), cpu, **spec), *nodes)
