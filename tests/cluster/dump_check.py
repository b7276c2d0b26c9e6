"""Dumps a real control plane during a rollout, a drain or a node's loss, and records how its workloads end."""

import random
import subprocess
import time
from contextlib import suppress
from datetime import datetime

from tests.cluster.what_if_check import GRACE_SECONDS, LivelyPlane
from tests.what_if import manifests as build

CHANGES = ("rollout", "drain", "loss", "blocked rollout")
START_SECONDS, TOLERATION_SECONDS = 2, 12
KINDS = "no,po,ns,quota,events,deploy,rs,sts,ds,controllerrevisions,pdb,pc,sa"
_APPS = "/apis/apps/v1/namespaces/default"


def _has_passed(moment, seconds=0):
    return datetime.fromisoformat(moment).timestamp() + seconds <= time.time()


class SlowPlane(LivelyPlane):
    """Its kubelets take `START_SECONDS` to start a pod, and the whole grace period to stop one."""

    def sync_pod(self, pod, path, now):
        metadata, status = pod["metadata"], pod["status"]
        if deadline := metadata.get("deletionTimestamp"):
            if _has_passed(deadline):
                super().sync_pod(pod, path, now)
        elif "startTime" not in status:
            self._report(pod, path, now, {"waiting": {"reason": "ContainerCreating"}})
        elif status["phase"] == "Pending" and _has_passed(status["startTime"], START_SECONDS):
            self._report(pod, path, now, {"running": {"startedAt": now}})

    def _report(self, pod, path, now, state):
        is_ready = "running" in state
        ready = {"status": str(is_ready), "reason": None if is_ready else "ContainersNotReady"}
        status = {
            "phase": "Running" if is_ready else "Pending",
            "startTime": pod["status"].get("startTime", now),
            "conditions": [{"type": name, "lastTransitionTime": now, **ready} for name in ("ContainersReady", "Ready")],
            "containerStatuses": [{"name": "app", "image": "app", "ready": is_ready, "state": state}],
        }
        self.request("PATCH", f"{path}/status", {"status": status})


def generate_workloads(draw):
    """How they end depends on no tie: there is room for all, apart from the pods that avoid each other."""

    def build_workload(kind, name, fields, **spec):
        spec |= build.tolerating(TOLERATION_SECONDS) | {"terminationGracePeriodSeconds": draw.choice((2, 4))}
        replicas = None if kind == "DaemonSet" else 3 if name == "apart" else draw.randint(2, 4)
        return build.workload(kind, name, replicas, "100m", fields | {"minReadySeconds": draw.choice((0, 2))}, **spec)

    strategy = draw.choice((build.rolling(1, 0), build.rolling(0, 1), {"strategy": {"type": "Recreate"}}))
    return [
        build_workload("Deployment", "web", strategy),
        build_workload("Deployment", "apart", build.rolling(0, 1), **build.apart("apart")),
        build_workload("StatefulSet", "db", {"podManagementPolicy": draw.choice(("OrderedReady", "Parallel"))}),
        build_workload("DaemonSet", "agent", {}),
    ]


def read_replicas(plane):
    """Return each workload's ready and updated replicas by its status."""
    counts = {}
    for kind in ("Deployment", "StatefulSet", "DaemonSet"):
        names = (
            ("numberReady", "updatedNumberScheduled") if kind == "DaemonSet" else ("readyReplicas", "updatedReplicas")
        )
        for item in plane.list(f"{_APPS}/{kind.lower()}s"):
            counts[item["metadata"]["name"]] = [item["status"].get(name, 0) for name in names]
    return counts


def record_dump(plane, seed):
    """Return the seed's change, the dump, the node that is labelled afterwards or "", and the final replicas."""
    draw, change = random.Random(seed), CHANGES[seed % len(CHANGES)]
    plane.apply(*build.zoned_nodes(), *generate_workloads(draw), build.budget("web", maxUnavailable=1))
    plane.settle(6)
    node, delay = f"{draw.choice('abc')}1", draw.uniform(0, 10)
    if change == "drain":  # no dump shows a client, so kubectl is stopped first
        command = [plane.binaries / "kubectl", "drain", "--ignore-daemonsets", node]
        with subprocess.Popen(command, env=plane.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as kubectl:
            with suppress(subprocess.TimeoutExpired):
                kubectl.wait(delay / 2 + 1)
            kubectl.kill()
    elif change == "loss":
        plane.lost = frozenset({node})
        plane.wait_until(lambda: plane.request("GET", f"/api/v1/nodes/{node}")["spec"].get("taints"))
        time.sleep(delay / 10 * (TOLERATION_SECONDS + 4))
    else:
        spec = {"nodeSelector": {"disk": "ssd"}} if change == "blocked rollout" else build.pod_spec("100m", "app:2")
        for name in (
            "deployments/web",
            "statefulsets/db",
            *(("deployments/apart", "daemonsets/agent") * (change == "rollout")),
        ):
            plane.request("PATCH", f"{_APPS}/{name}", {"spec": {"template": {"spec": spec}}})
        time.sleep(delay)
    dump = plane.kubectl("get", KINDS, "-A", "-o", "json")
    plane.settle(TOLERATION_SECONDS + GRACE_SECONDS if change == "loss" else 8)
    if labelled := node if change == "blocked rollout" else "":
        plane.kubectl("label", "node", node, "disk=ssd")
        plane.settle(12)
    plane.kubectl("annotate", "daemonset/agent", "sync=now")  # it recounts a tainted node only at its next sync
    plane.settle(1)
    replicas = read_replicas(plane)
    plane.clear()
    return {"change": change, "dump": dump, "labelled": labelled, "replicas": replicas}
