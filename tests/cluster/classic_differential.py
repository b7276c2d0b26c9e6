"""Compares Podium with a real kube-scheduler 1.16 or 1.17 on random pods, including fields that it lacks."""

import json
import random
import re
import time

from scheduler.conformance.compare import first_difference
from scheduler.conformance.versions import replay_attempt
from scheduler.engine.objects.nodes import PREFER_AVOID_PODS
from scheduler.engine.plugins.classic import PRIORITY_NAMES
from scheduler.engine.volumes.zones import OLD_REGION, OLD_ZONE
from tests.cluster.differential import PROBES_PER_CLUSTER, create, delete, find_victim_difference, observe_preemption
from tests.cluster.random_objects import APPS, ZONE, generate_cluster, generate_pod, make

# ImageLocalityPriority depends on the order in which the scheduler sees the nodes, and the watch cache shuffles them.
API_FLAGS = ("--insecure-port=0", "--watch-cache=false")


def compare_classic_probes(plane, version, count, seed):
    """Yield (vector, difference) for each probe; the difference is "" if there is none."""
    for first in range(0, count, PROBES_PER_CLUSTER):
        rng = random.Random(f"classic-{seed}-{first}")
        manifests, nodes = generate_cluster(rng)
        manifests = [make_controller(app) for app in APPS[1:]] + [adapt(rng, manifest) for manifest in manifests]
        manifests = [manifest for manifest in manifests if manifest["kind"] != "PersistentVolume" or rng.random() < 0.9]
        stored = [create_as_written(plane, manifest) for manifest in manifests]
        names = [name for name in PRIORITY_NAMES if name != "EqualPriority" and rng.random() < 0.8]
        policy = {"kind": "Policy", "apiVersion": "v1"}
        policy |= (
            {"priorities": [{"name": name, "weight": rng.randint(1, 9)} for name in names]}
            if rng.random() < 0.5
            else {}
        )
        plane.start_classic_scheduler(policy)
        with (plane.directory / "kube-scheduler.log").open(errors="replace") as log:
            for number in range(first, min(first + PROBES_PER_CLUSTER, count)):
                pod = adapt(rng, generate_pod(rng, name := f"probe-{seed}-{number}", nodes))
                log.read()
                objects = [*stored, create_as_written(plane, pod)]
                vector = {"version": version, "objects": objects, "pod": f"default/{name}", "policy": policy}
                vector |= observe(plane, log, name)
                delete(plane, pod)
                yield vector, find_difference(vector)
                for index, manifest in enumerate(manifests):
                    if manifest["kind"] == "Pod" and manifest["metadata"]["name"] in vector.get("victims", ()):
                        delete(plane, manifest)
                        stored[index] = create_as_written(plane, manifest)
        plane.stop("kube-scheduler")
        for manifest in reversed(stored):
            delete(plane, manifest)


def make_controller(app):
    template = {"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "main", "image": "app:1"}]}}
    return make("ReplicaSet", app, "apps/v1", spec={"selector": {"matchLabels": {"app": app}}, "template": template})


def refer_to(app):
    return {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": app, "uid": app, "controller": True}


def adapt(rng, manifest):
    """Make a random object acceptable to the older API server, and add what only these versions read."""
    kind, metadata, spec = manifest["kind"], manifest["metadata"], manifest.get("spec", {})
    labels = metadata["labels"] or {}
    if ZONE in labels and rng.random() < 0.7:
        labels |= {OLD_ZONE: labels[ZONE]} | ({OLD_REGION: "r"} if rng.random() < 0.5 else {})
    if kind == "PodDisruptionBudget":
        manifest["apiVersion"] = "policy/v1beta1"
        manifest["status"]["disruptionsAllowed"] = rng.randint(0, 1)
    elif kind == "Node":
        manifest["status"]["allocatable"] = manifest["status"]["allocatable"] | {"attachable-volumes-gce-pd": "2"}
        if rng.random() < 0.2:
            avoided = [{"podSignature": {"podController": refer_to(rng.choice(APPS))}}]
            metadata["annotations"] = {PREFER_AVOID_PODS: json.dumps({"preferAvoidPods": avoided})}
    elif kind == "Pod":
        metadata["ownerReferences"] = [refer_to(labels["app"])] if rng.random() < 0.5 else None
        for number in rng.sample(range(6), rng.choice((0, 0, 0, 1, 2))):
            disk = {"pdName": f"pd{number}", "readOnly": rng.random() < 0.7}
            spec.setdefault("volumes", []).append({"name": f"pd{number}", "gcePersistentDisk": disk})
    elif "accessModes" in spec:
        spec["accessModes"] = ["ReadWriteOnce"]
    return manifest


def create_as_written(plane, manifest):
    """Create an object, and return it with the fields that the API server dropped, which Podium must ignore too."""
    stored = create(plane, manifest)
    if manifest["kind"] == "Pod":
        written = manifest["spec"]
        stored["spec"] |= {field: written[field] for field in ["topologySpreadConstraints"] if field in written}
        for container, given in zip(
            stored["spec"].get("initContainers", ()), written.get("initContainers", ()), strict=True
        ):
            container |= {"restartPolicy": "Always"} if given["restartPolicy"] else {}
    return stored


def observe(plane, log, name):
    """Read the first attempt from the scheduler's log, and its victims from the API."""
    text, key = "", f"default/{name}"
    ending = re.compile(
        rf"Attempting to bind {name} to (\w+)\n|Unable to schedule {key}: [a-z ]+: (.*); waiting\n"
        rf"|Error scheduling {key}: (.*); retrying\n"
    )

    def read_ending():
        nonlocal text
        time.sleep(0.02)
        text += log.read()
        return ending.search(text)

    node, *messages = plane.wait_until(read_ending).groups()
    if node is None:
        time.sleep(0.3)  # the nomination follows the condition
        return {"expected": {"message": "".join(filter(None, messages))}, **observe_preemption(plane, name)}
    attempt = text.rpartition(f"Attempting to schedule pod: {key}\n")[2]
    totals = {host: int(total) for host, total in re.findall(r"Host (\w+) => Score (\d+)", attempt)}
    best = sorted(host for host in totals if totals[host] == max(totals.values())) or [node]
    return {"expected": {"message": None, "best": best}, "totals": totals}


def find_difference(vector):
    cycle = replay_attempt(vector)
    if difference := first_difference(vector["expected"]["message"], cycle.decision.message or None, "message"):
        return difference
    if "totals" not in vector:
        return find_victim_difference(vector, cycle)
    totals = dict(zip(cycle.trace.feasible, cycle.trace.scores.totals.tolist(), strict=True))
    return first_difference(
        vector["totals"] or vector["expected"]["best"], totals if vector["totals"] else list(totals)
    )
