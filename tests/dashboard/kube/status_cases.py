"""Changes to workloads, after each of which `scripts.record_statuses` has recorded a real control plane's statuses."""

import json
import re
from pathlib import Path
from typing import NamedTuple

RECORDING = Path(__file__).parents[2] / "data" / "statuses.jsonl"
NODES = ("node-0", "node-1")
MISTYPED, UNKNOWN = "typo:missing", "other:missing"  # the stand-in kubelet cannot pull this tag
DEADLINE_SECONDS = 3
_VERSIONS = dict.fromkeys(("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"), "apps/v1")
_VERSIONS |= {"Job": "batch/v1", "PodDisruptionBudget": "policy/v1"}
_LABELS = {"app": "web"}
_RANDOM = "[bcdfghjklmnpqrstvwxz2456789]"


class Case(NamedTuple):
    """`changes` has patches of the spec, by the name of their step. A deadline passes in a step called "expire"."""

    kind: str
    spec: dict
    changes: dict
    budget: dict | None = None
    quota: dict | None = None


def use_image(image, command=None, **pod_spec):
    container = {"name": "main", "image": image} | ({"command": ["sh", "-c", command]} if command else {})
    return {"template": {"metadata": {"labels": _LABELS}, "spec": {"containers": [container], **pod_spec}}}


def run_job(image, command, **spec):
    """The stand-in kubelet acts on the image's tag, and Podium on the command."""
    return use_image(image, command, restartPolicy="Never") | {"completions": 2, "parallelism": 2} | spec


FIRST, SECOND, BROKEN = use_image("app:1"), use_image("app:2"), use_image(MISTYPED)
THREE = FIRST | {"replicas": 3}
UPDATES = {"update": SECOND, "roll back": FIRST}
SCALINGS = {"scale up": {"replicas": 4}, "scale down": {"replicas": 1}, "scale to 0": {"replicas": 0}}
EXPIRY = {"expire": {"progressDeadlineSeconds": DEADLINE_SECONDS}}
REPAIR = {"roll back": FIRST | {"progressDeadlineSeconds": 600}}
FAILS_ON_1 = {"rules": [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [1]}}]}
CASES = {
    "deployment": Case("Deployment", THREE, UPDATES | SCALINGS, {"minAvailable": 2}),
    "paused": Case(
        "Deployment",
        THREE,
        {"pause": {"paused": True}, "update": SECOND, "scale up": {"replicas": 4}, "resume": {"paused": False}},
    ),
    "created-paused": Case("Deployment", THREE | {"paused": True}, {"resume": {"paused": False}}),
    "recreate": Case("Deployment", THREE | {"strategy": {"type": "Recreate"}}, {"update": BROKEN} | EXPIRY | REPAIR),
    "mistyped": Case("Deployment", THREE, {"update": BROKEN} | EXPIRY | REPAIR, {"maxUnavailable": 1}),
    "proportional": Case(
        "Deployment",
        FIRST | {"replicas": 10, "strategy": {"rollingUpdate": {"maxSurge": 3, "maxUnavailable": 2}}},
        {"update": use_image(UNKNOWN), "scale up": {"replicas": 15}, "scale down": {"replicas": 5}} | REPAIR,
    ),
    "unschedulable": Case(
        "Deployment", use_image("app:1", nodeSelector={"disk": "fast"}), EXPIRY | {"pause": {"paused": True}}
    ),
    "no-deadline": Case("Deployment", BROKEN | {"progressDeadlineSeconds": 2**31 - 1}, {}),
    "scaled-over-quota": Case("Deployment", THREE, {"scale up": {"replicas": 5}} | EXPIRY, quota={"pods": "3"}),
    "updated-over-quota": Case("Deployment", THREE, {"update": SECOND} | EXPIRY | REPAIR, quota={"pods": "3"}),
    "replica-set": Case("ReplicaSet", THREE, UPDATES | SCALINGS, {"minAvailable": "50%"}),
    "stateful-set": Case("StatefulSet", THREE, UPDATES | SCALINGS, {"maxUnavailable": 1}),
    "partition": Case("StatefulSet", THREE | {"updateStrategy": {"rollingUpdate": {"partition": 2}}}, UPDATES),
    "on-delete": Case(
        "StatefulSet",
        THREE | {"updateStrategy": {"type": "OnDelete"}},
        {"update": SECOND, "scale to 0": {"replicas": 0}, "scale up": {"replicas": 2}},
    ),
    "mistyped-set": Case("StatefulSet", THREE, {"update": BROKEN, "roll back": FIRST}, {"maxUnavailable": 1}),
    "daemon-set": Case(
        "DaemonSet",
        FIRST,
        UPDATES | {"scale down": use_image("app:1", nodeSelector={"kubernetes.io/hostname": NODES[0]})},
        {"minAvailable": 1},
    ),
    "mistyped-daemon": Case("DaemonSet", FIRST, {"update": BROKEN, "roll back": FIRST}, {"maxUnavailable": 1}),
    "job": Case(
        "Job",
        run_job("app:hang", "sleep infinity", completions=4),
        {"scale up": {"parallelism": 3}, "suspend": {"suspend": True}, "resume": {"suspend": False}},
    ),
    "complete-job": Case("Job", run_job("app:1", "exit 0", suspend=True), {"resume": {"suspend": False}}),
    "indexed-job": Case("Job", run_job("app:1", "exit 0", completionMode="Indexed", backoffLimitPerIndex=1), {}),
    "failed-job": Case("Job", run_job("app:crash", "exit 1", backoffLimit=0), {}),
    "failure-policy": Case("Job", run_job("app:crash", "exit 1", podFailurePolicy=FAILS_ON_1), {}),
    "mistyped-job": Case("Job", run_job(MISTYPED, "exit 0"), {"expire": {"activeDeadlineSeconds": DEADLINE_SECONDS}}),
}


def play_case(name, request, settle):
    """Yield each step's record. `request` takes a method, a path and a body; `settle` the step and a reader."""
    case, identity, hashes = CASES[name], {"metadata": {"name": "web"}}, {}
    selector = {"selector": {"matchLabels": _LABELS}}
    paths = {kind: f"apis/{version}/namespaces/{name}/{kind.lower()}s" for kind, version in _VERSIONS.items()}
    kinds = [case.kind, *["ReplicaSet"] * (case.kind == "Deployment"), *["PodDisruptionBudget"] * bool(case.budget)]

    def read_statuses():
        items = {kind: sorted(request("GET", paths[kind], None)["items"], key=_read_revision) for kind in kinds}
        return {kind: list(map(_read_status, items[kind])) for kind in kinds}

    annotations = {"podium.dev/failing-images": f"{MISTYPED},{UNKNOWN}"}
    request("POST", "api/v1/namespaces", {"metadata": {"name": name, "annotations": annotations}})
    if case.quota:
        request("POST", f"api/v1/namespaces/{name}/resourcequotas", identity | {"spec": {"hard": case.quota}})
    request("POST", paths[case.kind], identity | {"spec": case.spec | ({} if case.kind == "Job" else selector)})
    if case.budget:  # one that cannot count its pods would keep what it happened to see before them
        settle("create", read_statuses)
        request("POST", paths["PodDisruptionBudget"], identity | {"spec": selector | case.budget})
    for step, change in {"create": None, **case.changes}.items():
        if change:
            request("PATCH", f"{paths[case.kind]}/web", {"spec": change})
        settle(step, read_statuses)
        yield {"case": name, "step": step, **_normalize(read_statuses(), hashes)}


def _read_status(manifest):
    """In how many steps a Deployment scales a ReplicaSet depends on whether pods become ready together."""
    metadata, status = manifest["metadata"], manifest["status"]
    is_scaled = _read_revision(manifest) and "ownerReferences" in metadata
    if is_scaled and status.get("observedGeneration") == metadata["generation"]:
        return status | {"observedGeneration": "LATEST"}
    return status


def _read_revision(manifest):
    return int(manifest["metadata"].get("annotations", {}).get("deployment.kubernetes.io/revision", 0))


def _normalize(statuses, hashes):
    """Replace times and pods' names, and number the hashes. The order of a Deployment's conditions is a race."""
    for status in statuses.get("Deployment", ()):
        status.get("conditions", []).sort(key=lambda condition: condition["type"])
    text = re.sub(r"\d{4}-\d\d-\d\dT[\d:]+Z", "TIME", json.dumps(statuses, sort_keys=True))
    text = re.sub(rf"\bweb(-\w+)?-{_RANDOM}{{5}}\b", "POD", text)
    return json.loads(re.sub(r"\bweb-\w+", lambda name: hashes.setdefault(name[0], f"web-{len(hashes) + 1}"), text))
