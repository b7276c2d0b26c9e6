"""The specs that kubectl and admission policies see in Podium have the defaults of the real API server."""

import pytest

from scheduler.engine.admission.decoding import UNSURE, decode_object
from scheduler.engine.admission.shaping import shape_manifest
from scheduler.engine.values.defaults import add_default_tolerations

LABELS = {"app": "web"}
POD = {"containers": [{"name": "app", "image": "app:1"}]}
SET = {"selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": POD}}
JOB = {"template": {"spec": POD | {"restartPolicy": "Never"}}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
ROLLING = {"type": "RollingUpdate"}
FAILURE_RULES = {"rules": [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [3]}}]}
NOT_READY = "node.kubernetes.io/not-ready"
CASES = [
    ("apps/v1", "Deployment", SET),
    ("apps/v1", "Deployment", SET | {"replicas": 0, "revisionHistoryLimit": 0, "strategy": {"type": "Recreate"}}),
    ("apps/v1", "Deployment", SET | {"strategy": ROLLING}),
    ("apps/v1", "Deployment", SET | {"replicas": None, "strategy": {"type": "", "rollingUpdate": {"maxSurge": 0}}}),
    ("apps/v1", "ReplicaSet", SET),
    ("apps/v1", "DaemonSet", SET),
    ("apps/v1", "DaemonSet", SET | {"updateStrategy": ROLLING}),
    ("apps/v1", "DaemonSet", SET | {"updateStrategy": {"type": "OnDelete"}}),
    ("apps/v1", "StatefulSet", SET),
    ("apps/v1", "StatefulSet", SET | {"updateStrategy": ROLLING}),
    ("apps/v1", "StatefulSet", SET | {"updateStrategy": ROLLING | {"rollingUpdate": {}}}),
    ("apps/v1", "StatefulSet", SET | {"updateStrategy": {"rollingUpdate": {"partition": 2}}}),
    ("apps/v1", "StatefulSet", SET | {"updateStrategy": {"type": "OnDelete"}}),
    ("apps/v1", "StatefulSet", SET | {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}),
    ("batch/v1", "Job", JOB),
    ("batch/v1", "Job", JOB | {"parallelism": 2, "podFailurePolicy": FAILURE_RULES}),
    ("batch/v1", "Job", JOB | {"completions": 3, "completionMode": "Indexed", "backoffLimitPerIndex": 1}),
    ("batch/v1", "CronJob", {"schedule": "@daily", "jobTemplate": {"spec": JOB}}),
    ("v1", "ReplicationController", SET | {"selector": LABELS}),
    ("v1", "Pod", POD),
    ("v1", "Pod", POD | {"tolerations": [{"operator": "Exists"}]}),
    ("v1", "Pod", POD | {"tolerations": [{"operator": "Exists", "effect": "NoSchedule"}]}),
    ("v1", "Pod", POD | {"tolerations": [{"key": NOT_READY, "value": "other", "effect": ""}]}),
    ("v1", "Service", {"ports": [{"port": 80}]}),
    ("v1", "Service", {"type": "ExternalName", "externalName": "example.com"}),
    ("v1", "PersistentVolumeClaim", CLAIM),
    ("v1", "Namespace", {}),
    ("policy/v1", "PodDisruptionBudget", {"minAvailable": 1}),
    ("autoscaling/v1", "HorizontalPodAutoscaler",
     {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}, "maxReplicas": 2}),
]  # fmt: skip
COMPLETED_LATER = {
    "HorizontalPodAutoscaler": ["targetCPUUtilizationPercentage"],
    "Job": ["selector", "template"],
    "Pod": ["priority", "preemptionPolicy"],
    "Service": ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy"],
}
"""The fields that come from the cluster's state."""


@pytest.fixture(scope="module", params=CASES, ids=lambda case: case[1])
def created(request, shared_plane):
    """A manifest, and the spec that the server makes of it."""
    version, kind, spec = request.param
    manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}
    root = "/api/v1" if version == "v1" else f"/apis/{version}"
    scope = "" if kind == "Namespace" else "namespaces/default/"
    return manifest, shared_plane.request("POST", f"{root}/{scope}{kind.lower()}s?dryRun=All", manifest)["spec"]


def resolve_unsure(decoded, real):
    """Take from the real value whatever the decoded one leaves open."""
    if decoded == UNSURE:
        return real
    if isinstance(decoded, list) and isinstance(real, list):
        return [resolve_unsure(*pair) for pair in zip(decoded, real, strict=True)]
    if not (isinstance(decoded, dict) and isinstance(real, dict)):
        return decoded
    resolved = {name: resolve_unsure(value, real.get(name)) for name, value in decoded.items()}
    known = {name: value for name, value in resolved.items() if value is not None}
    return real | known if UNSURE in decoded else known


def test_kubectl_sees_the_servers_defaults(created):
    manifest, real = created
    shaped = shape_manifest(manifest)["spec"]
    if manifest["kind"] == "Pod":
        add_default_tolerations(shaped)
    later = dict.fromkeys(COMPLETED_LATER.get(manifest["kind"], ()))
    assert shaped | later == real | later


def test_a_policy_sees_the_servers_defaults(created):
    manifest, real = created
    decoded = decode_object(manifest, is_new=True)["spec"]
    if manifest["kind"] == "Pod":  # this server lacks the ServiceAccount admission plugin
        decoded, real = ({"tolerations": spec["tolerations"]} for spec in (decoded, real))
    assert resolve_unsure(decoded, real) == real
