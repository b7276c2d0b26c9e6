"""The defaults that the API server fills in at the top of a spec, and the tolerations that admission gives a pod.

Those inside a pod's template are in `validation.equivalence`.
Source: v1.34.1 pkg/apis/{apps,autoscaling,batch,core}/v1/defaults.go and plugin/pkg/admission/defaulttolerationseconds.
"""

from copy import deepcopy

from scheduler.engine.objects.base import Manifest
from scheduler.engine.values.taints import NO_EXECUTE

DEFAULT_DEADLINE_SECONDS = 600
DEFAULT_HISTORY_LIMIT = 10
DEFAULT_TOLERATION_SECONDS = 300
DEFAULT_TOLERATED_KEYS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
DEFAULT_ROLLING_UPDATES: dict[str, Manifest] = {
    "DaemonSet": {"maxSurge": 0, "maxUnavailable": 1},
    "Deployment": {"maxSurge": "25%", "maxUnavailable": "25%"},
    "StatefulSet": {"partition": 0},
}
_SPECS: dict[str, Manifest] = {
    "CronJob": {
        "concurrencyPolicy": "Allow",
        "suspend": False,
        "successfulJobsHistoryLimit": 3,
        "failedJobsHistoryLimit": 1,
    },
    "DaemonSet": {"revisionHistoryLimit": DEFAULT_HISTORY_LIMIT},
    "Deployment": {
        "replicas": 1,
        "revisionHistoryLimit": DEFAULT_HISTORY_LIMIT,
        "progressDeadlineSeconds": DEFAULT_DEADLINE_SECONDS,
    },
    "HorizontalPodAutoscaler": {"minReplicas": 1},
    "Job": {"parallelism": 1, "suspend": False, "completionMode": "NonIndexed", "manualSelector": False},
    "Namespace": {"finalizers": ["kubernetes"]},
    "PersistentVolumeClaim": {"volumeMode": "Filesystem"},
    "Pod": {"enableServiceLinks": True},
    "ReplicaSet": {"replicas": 1},
    "ReplicationController": {"replicas": 1},
    "Service": {"type": "ClusterIP", "sessionAffinity": "None"},
    "StatefulSet": {
        "replicas": 1,
        "revisionHistoryLimit": DEFAULT_HISTORY_LIMIT,
        "podManagementPolicy": "OrderedReady",
        "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Retain", "whenScaled": "Retain"},
    },
}


def fill_spec_defaults(kind: str, spec: Manifest) -> Manifest:
    """Return the spec of a built-in kind with its defaults. It must have no nulls, and no empty strings for them."""
    filled = fill_absent_fields(spec, deepcopy(_SPECS.get(kind, {})))
    if kind in DEFAULT_ROLLING_UPDATES:
        name = "strategy" if kind == "Deployment" else "updateStrategy"
        filled[name] = _fill_strategy(kind, spec.get(name, {}))
    elif kind == "Job":
        filled = _list_job_defaults(spec) | filled
    elif kind == "Service" and "ports" in spec:
        filled["ports"] = [{"targetPort": port.get("port")} | port for port in spec["ports"]]
    return filled


def fill_absent_fields(struct: Manifest, defaults: Manifest) -> Manifest:
    """Return a copy of `struct` with the `defaults` that it lacks, at any depth."""
    filled = dict(struct)
    for name, default in defaults.items():
        value = filled.setdefault(name, default)
        if isinstance(value, dict) and isinstance(default, dict):
            filled[name] = fill_absent_fields(value, default)
    return filled


def get_default_backoff_limit(*, is_per_index: bool) -> int:
    """Return the `backoffLimit` of a Job that states none. It has no effect beside `backoffLimitPerIndex`."""
    return 2**31 - 1 if is_per_index else 6


def add_default_tolerations(spec: Manifest) -> None:
    """Let a pod stay on an unready node for five minutes, unless one of its tolerations is about that taint."""
    tolerations = spec.setdefault("tolerations", [])
    stated = {item.get("key", "") for item in tolerations if item.get("effect", NO_EXECUTE) == NO_EXECUTE}
    tolerations += [
        {"key": key, "operator": "Exists", "effect": NO_EXECUTE, "tolerationSeconds": DEFAULT_TOLERATION_SECONDS}
        for key in DEFAULT_TOLERATED_KEYS
        if stated.isdisjoint((key, ""))
    ]


def _fill_strategy(kind: str, strategy: Manifest) -> Manifest:
    if strategy.get("type", "RollingUpdate") != "RollingUpdate":
        return strategy
    if kind == "StatefulSet" and strategy.keys() == {"type"}:  # its `rollingUpdate` is only added with the type
        return strategy
    return fill_absent_fields(strategy, {"type": "RollingUpdate", "rollingUpdate": DEFAULT_ROLLING_UPDATES[kind]})


def _list_job_defaults(spec: Manifest) -> Manifest:
    defaults: Manifest = {
        "backoffLimit": get_default_backoff_limit(is_per_index="backoffLimitPerIndex" in spec),
        "podReplacementPolicy": "Failed" if "podFailurePolicy" in spec else "TerminatingOrFailed",
    }
    if "parallelism" not in spec:
        defaults["completions"] = 1
    return defaults
