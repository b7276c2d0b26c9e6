"""Compare rolling updates with the real StatefulSet controller: python -m scripts.compare_stateful_sets BIN_DIR.

The gate MaxUnavailableStatefulSet is switched on. Each seeded case changes the template of a set with unready pods,
and compares the pods that are deleted first. Finalizers keep them terminating, so the controller goes no further.
"""

import argparse
import random
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path
from typing import Any

from scheduler.engine.versions import get_behavior
from scheduler.engine.workloads.owned import OwnedPod
from scheduler.engine.workloads.stateful_set import DesiredStatefulSet, plan_stateful_set
from scripts.support.processes import stop_on_sigterm
from tests.cluster.control_plane import ControlPlane

GATE = "--feature-gates=MaxUnavailableStatefulSet=true"
SETS, PODS = "/apis/apps/v1/namespaces/default/statefulsets", "/api/v1/namespaces/default/pods"
SETTLE_SECONDS = 10


def build_case(seed: int) -> tuple[dict[str, Any], set[str]]:
    """Return a StatefulSet and the names of its pods that are not ready."""
    rng, name = random.Random(seed), f"set{seed}"
    replicas, start = rng.randint(1, 7), rng.choice([0, 0, 3])
    rolling = {"partition": rng.choice([0, 0, 1, 3]), "maxUnavailable": rng.choice([1, 2, 3, 9, "10%", "50%", "100%"])}
    metadata = {"labels": {"app": name}, "finalizers": ["example.com/hold"]}
    spec = {
        "replicas": replicas,
        "ordinals": {"start": start},
        "podManagementPolicy": rng.choice(["OrderedReady", "Parallel"]),
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": rolling},
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": metadata, "spec": {"containers": [{"name": "main", "image": "app:1"}]}},
    }
    unready = {f"{name}-{start + at}" for at in range(replicas) if seed % 2 and rng.random() < 0.3}
    return {"metadata": {"name": name}, "spec": spec}, unready


def set_ready(plane: ControlPlane, name: str, is_ready: bool) -> None:
    condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": "2020-01-01T00:00:00Z"}
    plane.request("PATCH", f"{PODS}/{name}/status", {"status": {"phase": "Running", "conditions": [condition]}})


def start_pods(plane: ControlPlane, wanted: int) -> bool:
    """Make the new pods ready, and return whether all exist."""
    pods = plane.request("GET", PODS)["items"]
    for pod in pods:
        if pod["status"]["phase"] == "Pending":
            set_ready(plane, pod["metadata"]["name"], True)
    return len(pods) == wanted


def predict_deletions(manifest: dict[str, Any], unready: set[str], version: str) -> set[str]:
    unready_first = get_behavior(version).replaces_unready_stateful_pods
    desired = DesiredStatefulSet.of(
        manifest["metadata"]["name"], manifest["spec"], has_budget=True, unready_first=unready_first
    )
    names = map(desired.pod, desired.ordinals())
    pods = [OwnedPod(name, "Running", ready=name not in unready, revision="old") for name in names]
    return {deletion.name for deletion in plan_stateful_set(desired, pods, "old", "new", 0).deletes}


@stop_on_sigterm()
def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=Path, help="directory with etcd and the server binaries")
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("--port", type=int, default=0, help="the first of three ports (default: free ones)")
    arguments = parser.parse_args()
    cases = [build_case(seed) for seed in range(arguments.count)]
    binaries = arguments.binaries.absolute()
    with tempfile.TemporaryDirectory() as folder, ControlPlane(binaries, Path(folder), arguments.port) as plane:
        plane.start_api_server(GATE)
        plane.start_controllers(GATE)
        version = plane.request("GET", "/version")["gitVersion"]
        for manifest, _ in cases:
            plane.request("POST", SETS, manifest)
        plane.wait_until(lambda: start_pods(plane, sum(manifest["spec"]["replicas"] for manifest, _ in cases)))
        for name in (name for _, unready in cases for name in unready):
            set_ready(plane, name, False)
        time.sleep(SETTLE_SECONDS)
        change = {"spec": {"template": {"spec": {"containers": [{"name": "main", "image": "app:2"}]}}}}
        for manifest, _ in cases:
            plane.request("PATCH", f"{SETS}/{manifest['metadata']['name']}", change)
        time.sleep(SETTLE_SECONDS)
        pods = [pod["metadata"] for pod in plane.request("GET", PODS)["items"]]
    outcomes = Counter[str]()
    for manifest, unready in cases:
        name = manifest["metadata"]["name"]
        real = {pod["name"] for pod in pods if pod["labels"]["app"] == name and "deletionTimestamp" in pod}
        predicted = predict_deletions(manifest, unready, version)
        outcome = "equal" if real == predicted else "different"
        outcomes[outcome] += 1
        if outcome == "different":
            print(f"{name}: real {sorted(real)}, predicted {sorted(predicted)}")
    print(dict(outcomes))
    return bool(outcomes["different"])


if __name__ == "__main__":
    sys.exit(main())
