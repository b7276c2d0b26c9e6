"""Sends random pods to a real kube-scheduler, one at a time, and compares each first attempt with Podium's."""

import random
import re
import time
from contextlib import contextmanager, suppress

import msgspec

from scheduler.conformance.compare import first_difference
from scheduler.conformance.versions import replay_attempt, report_attempt
from scheduler.engine.objects import CLUSTER_SCOPED, copy_without_nulls, get_kind
from scheduler.engine.plugins.dynamic_resources.plan import get_plan
from scheduler.engine.values import quantity
from scheduler.engine.versions import get_behavior, normalize_version
from tests.cluster import gated_objects
from tests.cluster.control_plane import ApiError
from tests.cluster.random_objects import add_resource_claims, generate_cluster, generate_devices, generate_pod
from tests.engine.device_builders import a_device_class, a_request, a_resource_claim
from tests.engine.device_selectors import SELECTOR_SLICE

PROBES_PER_CLUSTER = 25
GATES = (
    "--feature-gates=DRADeviceTaints=true,DRAPartitionableDevices=true,DRAConsumableCapacity=true,"
    "DRADeviceBindingConditions=true,StorageCapacityScoring=true"
)
GATED_API_FLAGS = (GATES, "--runtime-config=resource.k8s.io/v1alpha3=true")
PODS = "/api/v1/namespaces/default/pods"


def compare_probes(plane, count, seed):
    """Yield (vector, difference) for each probe; the difference is "" if there is none."""
    version = prepare(plane)
    has_devices = get_behavior(version).dynamic_resources
    for first in range(0, count, PROBES_PER_CLUSTER):
        rng = random.Random(f"{seed}-{first}")
        manifests, nodes = generate_cluster(rng)
        manifests += generate_devices(rng, nodes) if has_devices else []
        with start_cluster(plane, manifests) as (stored, log):
            for number in range(first, min(first + PROBES_PER_CLUSTER, count)):
                pod = generate_pod(rng, f"probe-{seed}-{number}", nodes)
                claims = add_resource_claims(rng, pod, nodes) if has_devices else []
                vector = {"version": version, **send_probe(plane, log, stored, claims, pod)}
                for one in (pod, *claims):
                    delete(plane, one)
                yield vector, find_difference(vector)
                for index, one in enumerate(manifests):
                    if one["kind"] == "Pod" and one["metadata"]["name"] in vector.get("victims", ()):
                        delete(plane, one)
                        stored[index] = create(plane, one)


def compare_gated_probes(plane, count, seed):
    """Like `compare_probes`, for the features in `GATES`. The API server needs `GATED_API_FLAGS`.

    Some allocations stay, so that later probes meet the counters and capacity that the real scheduler has used up.
    """
    version = prepare(plane)
    for first in range(0, count, PROBES_PER_CLUSTER):
        rng = random.Random(f"gated-{seed}-{first}")
        manifests, nodes = gated_objects.generate_cluster(rng)
        with start_cluster(plane, manifests, GATES) as (stored, log):
            for number in range(first, min(first + PROBES_PER_CLUSTER, count)):
                # A pod with unbound volumes stays in the scheduler's cache, where it would change later scores.
                has_volumes = number - first >= PROBES_PER_CLUSTER * 0.8
                generate = gated_objects.generate_volumes if has_volumes else gated_objects.generate_claims_and_rules
                extras = generate(rng, name := f"probe-{seed}-{number}", nodes)
                pod = gated_objects.make_pod(name, extras)
                vector = {"version": version, **send_probe(plane, log, stored, extras, pod)}
                is_kept = "node" in vector and rng.random() < 0.4
                delete(plane, pod)
                for one in extras:
                    if is_kept and one["kind"] == "ResourceClaim":
                        stored.append(copy_without_nulls(plane.request("GET", get_path(one))))
                    else:
                        delete(plane, one)
                if has_volumes:
                    yield vector, find_storage_difference(vector)
                else:
                    vector["expected"]["weighted"].pop("VolumeBinding", None)  # zeros, which the gate adds
                    yield vector, find_difference(vector)


def compare_selectors(plane, expressions):
    """Like `compare_gated_probes`, with a probe for each CEL expression. The API server may refuse it."""
    version = prepare(plane)
    manifests = [gated_objects.make_node("n1"), a_device_class(), SELECTOR_SLICE]
    with start_cluster(plane, manifests, GATES) as (stored, log):
        for number, expression in enumerate(expressions):
            claim = a_resource_claim(a_request(cel=expression)) | {"metadata": {"name": f"selector-{number}"}}
            pod = gated_objects.make_pod(f"selector-{number}", [claim])
            vector = {"version": version, **send_probe(plane, log, stored, [claim], pod)}
            for one in (pod, claim):
                delete(plane, one)
            yield vector, (difference := find_difference(vector)) and f"{expression}: {difference}"


def prepare(plane):
    """Allow admin access to devices, and return the server's version."""
    labels = {"resource.kubernetes.io/admin-access": "true"}
    plane.request("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": labels}})
    return normalize_version(plane.request("GET", "/version")["gitVersion"])


@contextmanager
def start_cluster(plane, manifests, *flags):
    """Create the objects and start a scheduler. Yield the stored objects, which are deleted afterwards, and its log."""
    stored = [create(plane, one) for one in manifests]
    # A long backoff keeps a second attempt from overwriting the result of the first.
    plane.start_scheduler({"podInitialBackoffSeconds": 60, "podMaxBackoffSeconds": 60}, verbosity=10, flags=flags)
    with (plane.directory / "kube-scheduler.log").open(errors="replace") as log:
        yield stored, log
    plane.stop("kube-scheduler")
    for one in reversed(stored):
        delete(plane, one)


def send_probe(plane, log, stored, extras, pod):
    """Create the pod after the objects that it needs, and return a vector of its first attempt, without a version."""
    log.read()
    extras = [create(plane, one) for one in extras]
    time.sleep(0.2 if extras else 0)  # the scheduler watches each kind separately
    probe = create(plane, pod)
    name, claims = probe["metadata"]["name"], [one for one in extras if one["kind"] == "ResourceClaim"]
    vector = {"objects": [*stored, *extras, probe], "pod": f"default/{name}", **observe(plane, log, name, extras)}
    if claims and vector["expected"]["best"]:
        vector |= observe_allocations(plane, probe, claims)
    return vector


def find_storage_difference(vector):
    """Compare the feasible nodes and VolumeBinding's scores with those of the first version that has this score."""
    expected, found = vector["expected"], report_attempt(replay_attempt(vector | {"version": "1.37"}))
    if not expected["weighted"]:
        return first_difference(expected["best"], found["best"], "best")
    return first_difference(expected["weighted"]["VolumeBinding"], found["weighted"].get("VolumeBinding"), "scores")


def find_difference(vector):
    cycle = replay_attempt(vector)
    plan, message = get_plan(cycle), vector["expected"]["message"] or ""
    if plan and cycle.error and any(message.endswith(f"filter plugin: {one.message}") for one in plan.statuses):
        return ""  # nodes are filtered in parallel, so any node's error can be the first
    if difference := first_difference(vector["expected"], report_attempt(cycle)):
        return difference
    if "allocations" in vector:
        reserved = plan.list_reservations(cycle.snapshot.row_of[vector["node"]])
        found = msgspec.to_builtins([one.allocation for one in reserved if one.allocation])
        return first_difference(*map(normalize_allocations, (vector["allocations"], found)), "allocations")
    return find_victim_difference(vector, cycle)


def find_victim_difference(vector, cycle):
    if "victims" not in vector:
        return f"the real scheduler did not preempt {cycle.decision.victims}" if cycle.decision.victims else ""
    record, node = cycle.post_filter_result.details, vector["nominated"]
    if node not in record.tied:
        return f"nominated {node}, not one of {record.tied}"
    return first_difference(vector["victims"], sorted(one.pod.name for one in record.candidates[node].pods), "victims")


def normalize_allocations(allocations):
    """Drop what differs from run to run, and parse quantities."""
    allocations = copy_without_nulls(allocations)
    for allocation in allocations:
        allocation.pop("allocationTimestamp", None)
        for result in allocation["devices"]["results"]:
            result["shareID"] = "shareID" in result
            amounts = result.get("consumedCapacity", {})
            result["consumedCapacity"] = {name: str(quantity.parse(amount)) for name, amount in amounts.items()}
    return allocations


def observe(plane, log, name, extras):
    """Read the first attempt from the scheduler's log, and its victims from the API."""
    text, key = "", f'pod="default/{name}"'
    ending = re.compile(rf'"(?:Successfully bound|Unable to schedule|Error scheduling) pod.*{key}.*\n')
    # No controller binds a claim, so a pod with an unbound one gets no further than PreBind.
    waiting = re.compile(rf'"BindPodVolumes".* {key}.*\n')
    has_volumes = any(one["kind"] == "PersistentVolumeClaim" for one in extras)

    def read_ending():
        nonlocal text
        time.sleep(0.02)
        text += log.read()
        for claim in extras:
            if claim["kind"] == "ResourceClaim" and gated_objects.FPGAS in str(claim) and not claim["status"]:
                meet_binding_conditions(plane, claim)
        return ending.search(text) or (has_volumes and waiting.search(text))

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


def meet_binding_conditions(plane, claim):
    """Act as the driver, and report the conditions that the claim's devices wait for."""
    status = plane.request("GET", get_path(claim))["status"]
    results = (
        [one for one in status["allocation"]["devices"]["results"] if "bindingConditions" in one] if status else []
    )
    if results and "devices" not in status:
        devices = [gated_objects.report_condition(one, one["bindingConditions"][0]) for one in results]
        plane.request("PATCH", f"{get_path(claim)}/status", {"status": {"devices": devices}})


def observe_allocations(plane, probe, claims):
    allocated = [plane.request("GET", get_path(one)) for one in claims if "allocation" not in one["status"]]
    node = plane.request("GET", get_path(probe))["spec"]["nodeName"]
    return {"node": node, "allocations": [one["status"]["allocation"] for one in allocated]}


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
    return f"/{'apis' if '/' in version else 'api'}/{version}{scope}/{get_kind(kind).plural}"


def get_path(manifest):
    return f"{get_collection(manifest)}/{manifest['metadata']['name']}"


def create(plane, manifest):
    stored = plane.request("POST", get_collection(manifest), manifest)
    path = get_path(manifest)
    if stored["metadata"].get("finalizers"):
        stored = plane.request("PATCH", path, {"metadata": {"finalizers": None}})
    if "status" in manifest:
        stored = plane.request("PATCH", f"{path}/status", {"status": manifest["status"]})
    stored["metadata"].pop("managedFields", None)
    return copy_without_nulls(stored)


def delete(plane, manifest):
    plane.request("DELETE", get_path(manifest), {"gracePeriodSeconds": 0})
    if manifest["kind"] == "ResourceClaim":
        with suppress(ApiError):  # it is gone unless the scheduler added its finalizer
            plane.request("PATCH", get_path(manifest), {"metadata": {"finalizers": None}})
