"""Sends random pods to a real kube-scheduler, one at a time, and compares each first attempt with Podium's."""

import random
import re
import time

from scheduler.conformance.compare import first_difference
from scheduler.conformance.versions import replay_attempt, report_attempt
from scheduler.engine.objects import CLUSTER_SCOPED, null_free
from scheduler.engine.versions import normalize_version
from tests.cluster.random_objects import generate_cluster, generate_pod

PROBES_PER_CLUSTER = 25
PODS = "/api/v1/namespaces/default/pods"


def compare_probes(plane, count, seed):
    """Yield (vector, difference) for each probe; the difference is "" if there is none."""
    version = normalize_version(plane.request("GET", "/version")["gitVersion"])
    for first in range(0, count, PROBES_PER_CLUSTER):
        rng = random.Random(f"{seed}-{first}")
        manifests, nodes = generate_cluster(rng)
        stored = [create(plane, one) for one in manifests]
        # A long backoff keeps a second attempt from overwriting the result of the first.
        plane.start_scheduler({"podInitialBackoffSeconds": 60, "podMaxBackoffSeconds": 60}, verbosity=10)
        with (plane.directory / "kube-scheduler.log").open(errors="replace") as log:
            for number in range(first, min(first + PROBES_PER_CLUSTER, count)):
                log.read()
                probe = create(plane, generate_pod(rng, f"probe-{seed}-{number}", nodes))
                name = probe["metadata"]["name"]
                vector = {
                    "version": version,
                    "objects": [*stored, probe],
                    "pod": f"default/{name}",
                    **observe(plane, log, name),
                }
                delete(plane, probe)
                yield vector, find_difference(vector)
                for index, one in enumerate(manifests):
                    if one["kind"] == "Pod" and one["metadata"]["name"] in vector.get("victims", ()):
                        delete(plane, one)
                        stored[index] = create(plane, one)
        plane.stop("kube-scheduler")
        for one in reversed(manifests):
            delete(plane, one)


def find_difference(vector):
    cycle = replay_attempt(vector)
    if (difference := first_difference(vector["expected"], report_attempt(cycle))) or "victims" not in vector:
        return difference
    record, node = cycle.post_filter_result.details, vector["nominated"]
    if node not in record.tied:
        return f"nominated {node}, not one of {record.tied}"
    return first_difference(vector["victims"], sorted(one.pod.name for one in record.candidates[node].pods), "victims")


def observe(plane, log, name):
    """Read the first attempt from the scheduler's log, and its victims from the API."""
    text, key = "", f'pod="default/{name}"'
    ending = re.compile(rf'"(?:Successfully bound|Unable to schedule|Error scheduling) pod.*{key}.*\n')

    def read_ending():
        nonlocal text
        time.sleep(0.02)
        text += log.read()
        return ending.search(text)

    line = plane.wait_until(read_ending)[0]
    if error := re.search(r'err="(.*?)(?<!\\)"', line):
        message = error[1].replace('\\"', '"')
        return {"expected": {"message": message, "best": [], "weighted": {}}, **observe_preemption(plane, name)}
    weighted = {}
    for plugin, node, score in re.findall(
        rf'scored node for pod".* {key} plugin="(\w+)" node="(\w+)" score=(\d+)', text
    ):
        weighted.setdefault(plugin, {})[node] = int(score)
    totals = {
        node: int(total) for node, total in re.findall(rf'final score for pod".* {key} node="(\w+)" score=(\d+)', text)
    }
    best = sorted(node for node in totals if totals[node] == max(totals.values())) or re.findall(r'node="(\w+)"', line)
    return {"expected": {"message": None, "best": best, "weighted": weighted}}


def observe_preemption(plane, name):
    def get_status():
        return plane.request("GET", f"{PODS}/{name}")["status"]

    def list_victims():
        pods = plane.request("GET", PODS)["items"]
        return sorted(one["metadata"]["name"] for one in pods if "deletionTimestamp" in one["metadata"])

    plane.wait_until(lambda: "conditions" in get_status())
    if not (node := get_status().get("nominatedNodeName")):
        return {}
    seen = None
    while seen != (victims := plane.wait_until(list_victims)):  # they may be deleted asynchronously
        seen = victims
        time.sleep(0.5)
    return {"nominated": node, "victims": victims}


def get_collection(manifest):
    version, kind = manifest["apiVersion"], manifest["kind"]
    scope = "" if kind in CLUSTER_SCOPED else "/namespaces/default"
    return (
        f"/{'apis' if '/' in version else 'api'}/{version}{scope}/{kind.lower()}{'es' if kind.endswith('s') else 's'}"
    )


def create(plane, manifest):
    stored = plane.request("POST", get_collection(manifest), manifest)
    path = f"{get_collection(manifest)}/{manifest['metadata']['name']}"
    if stored["metadata"].get("finalizers"):
        stored = plane.request("PATCH", path, {"metadata": {"finalizers": None}})
    if "status" in manifest:
        stored = plane.request("PATCH", f"{path}/status", {"status": manifest["status"]})
    stored["metadata"].pop("managedFields", None)
    return null_free(stored)


def delete(plane, manifest):
    plane.request("DELETE", f"{get_collection(manifest)}/{manifest['metadata']['name']}", {"gracePeriodSeconds": 0})
