"""Two workloads that keep each other off the only node of their pool. `search` runs there, and `graph` is Pending."""

from scheduler.engine.objects import merge_patch
from tests.what_if.manifests import apart, node, running, workload

DATA = {"nodeSelector": {"pool": "data"}}
NODES = [node("data-1", labels={"pool": "data"}), node("app-1")]


def start(manifest, on):
    """Return a workload with one pod, and a status that lacks the number of updated pods."""
    name = manifest["metadata"]["name"]
    owner, *between, pod = running(manifest, on)
    status = {"replicas": 1}
    if manifest["kind"] == "StatefulSet":
        status |= {"currentRevision": f"{name}-7c9d", "updateRevision": f"{name}-7c9d"}
        pod = merge_patch(pod, {"metadata": {"labels": {"controller-revision-hash": f"{name}-7c9d"}}})
    return [owner | {"status": status}, *between, merge_patch(pod, {"spec": {"nodeName": on or None}})]


def build_rivals(kind="StatefulSet", fields=None):
    graph = workload(kind, "graph", 1, fields=fields, **DATA, **apart("search"))
    return [*NODES, *start(workload("StatefulSet", "search", 1, **DATA, **apart("graph")), "data-1"), *start(graph, "")]
