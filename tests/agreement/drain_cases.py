"""Clusters whose node `a` is drained, and the pods that have not left it when nothing changes any more."""

from scheduler.engine.objects import merge_patch
from tests.what_if.manifests import UNREACHABLE, budget, deployment, node, pod, running, workload

OUT_OF_SERVICE = {"key": "node.kubernetes.io/out-of-service", "effect": "NoSchedule"}
SCRATCH = [{"name": "scratch", "emptyDir": {}}]


def build_node(status="Unknown", *taints, **spec):
    key = UNREACHABLE if status == "Unknown" else "node.kubernetes.io/not-ready"
    manifest = node("a", taints=[{"key": key, "effect": "NoSchedule"}, *taints], **spec)
    ready = {"type": "Ready", "status": status, "lastHeartbeatTime": "2026-03-09T09:00:00Z"}
    return merge_patch(manifest, {"status": {"conditions": [ready]}})


def mark_overdue(manifest):
    deletion = {"deletionTimestamp": "2020-03-09T08:00:00Z", "deletionGracePeriodSeconds": 30}
    return merge_patch(manifest, {"metadata": deletion})


DB = running(workload("StatefulSet", "db", 1, "100m"), "a")
STUCK_DB = [DB[0], mark_overdue(DB[1])]
OTHERS = [
    node("b"),
    *running(deployment("web", 1, "100m", volumes=SCRATCH), "a"),
    pod("bare", "a", "100m"),
    pod("instant", "a", "100m", terminationGracePeriodSeconds=0),
]
WAITING = {"db-0", "web-0", "bare"}
CASES = {
    "healthy": ([node("a"), *DB, *OTHERS], set()),
    "cordoned": ([node("a", unschedulable=True), *DB, *OTHERS], set()),
    "budgeted": ([node("a"), *DB, *OTHERS, budget("db", minAvailable=1)], {"db-0"}),
    "lost": ([build_node(), *DB, *OTHERS], WAITING),
    "lost-long-ago": ([build_node(unschedulable=True), *STUCK_DB, *OTHERS], WAITING),
    "lost-and-budgeted": ([build_node(), *DB, *OTHERS, budget("db", minAvailable=1)], WAITING),
    "out-of-service": ([build_node("Unknown", OUT_OF_SERVICE), *DB, *OTHERS], set()),
    "not-ready": ([build_node("False"), *DB, *OTHERS], set()),
    "not-ready-and-stuck": ([build_node("False"), *STUCK_DB, *OTHERS], {"db-0"}),
}
