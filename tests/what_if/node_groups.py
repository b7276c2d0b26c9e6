"""The nodes of a node group, and a running cluster-autoscaler."""

from tests.engine.autoscalers.node_group_world import EKS, IMAGE
from tests.what_if.manifests import deployment, node, running


def group(name, zones="a", cpu=4, label=EKS, labels=None, **spec):
    """A full node in each of the zones, named `NAME-0` and so on."""
    own = {label: name, **(labels or {})}
    nodes = [node(f"{name}-{number}", zone, cpu, labels=own) for number, zone in enumerate(zones)]
    return [
        *nodes,
        *running(deployment(name, len(nodes), cpu, **spec), *(found["metadata"]["name"] for found in nodes)),
    ]


def autoscaler(*args, image=IMAGE):
    manifest = deployment("scaler", 1, "0", image=image)
    manifest["spec"]["template"]["spec"]["containers"][0]["args"] = list(args)
    return [node("system", "s", "10m"), *running(manifest, "system")]
