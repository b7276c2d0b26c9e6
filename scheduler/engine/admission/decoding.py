"""Rebuilds an object as the API server has decoded it by the time that a validating policy sees it.

Go drops an empty value unless its field is a pointer, spells quantities one way, and fills in defaults.
`scripts/compare_policies.py` checks the result against a real server.
"""

from contextlib import suppress
from fractions import Fraction
from math import ceil
from typing import Any

from scheduler.engine.errors import Invalid
from scheduler.engine.objects import copy_without_nulls
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.equivalence import FREE_MAPS, QUANTITY_MAPS, list_defaults
from scheduler.engine.values.defaults import add_default_tolerations, fill_absent_fields, fill_spec_defaults
from scheduler.engine.values.quantity import canonical_form, parse, read

UNSURE = "\0unsure"
"""As a value: the field may be absent, or have any value. As a key: the map may have other keys."""
_DROPPED_ZEROS = frozenset(
    """
    hostNetwork hostPID hostIPC stdin stdinOnce tty readOnly paused publishNotReadyAddresses hostPort minReadySeconds
    initialDelaySeconds timeoutSeconds periodSeconds successThreshold failureThreshold targetPort nodePort
    """.split()  # noqa: SIM905
)
"""Most other booleans and numbers are pointers."""
_KEPT_EMPTY = ("storageClassName", "volumeAttributesClassName", "apiGroup", "service", "serviceName")
_KEEPS_EMPTY = ("httpHeaders", "sysctls", "options", "hostPath", "csi", "azureDisk")  # some of their fields do
_STRUCTS: dict[str, Manifest] = {
    **{name: {"resources": {}} for name in ("containers", "initContainers")},
    **{name: {"metadata": {}} for name in ("template", "jobTemplate")},
    "volumeClaimTemplate": {"metadata": {}, "spec": {"volumeMode": "Filesystem"}},
    "volumeClaimTemplates": {
        "status": UNSURE,
        "apiVersion": UNSURE,
        "kind": UNSURE,
        "spec": {"volumeMode": "Filesystem"},
    },
    "resourceFieldRef": {"divisor": "0"},
    "hostPath": {"type": ""},
    "grpc": {"service": ""},
}


def _mark_unsure(names: str) -> Manifest:
    return dict.fromkeys(names.split(), UNSURE)


_SPECS: dict[str, Manifest] = {
    **{kind: {} for kind in ("CronJob", "DaemonSet", "Deployment", "PodDisruptionBudget", "ReplicaSet")},
    "Pod": {"serviceAccountName": "default", **_mark_unsure("priority preemptionPolicy imagePullSecrets")},
    "StatefulSet": {"serviceName": ""},
    "Job": {
        "template": {"metadata": {"labels": {UNSURE: UNSURE}}},
        **_mark_unsure("selector manualSelector podReplacementPolicy"),
    },
    "Service": {
        **_mark_unsure("clusterIP clusterIPs ipFamilies ipFamilyPolicy sessionAffinityConfig healthCheckNodePort"),
        **_mark_unsure("internalTrafficPolicy externalTrafficPolicy allocateLoadBalancerNodePorts"),
    },
    "PersistentVolumeClaim": _mark_unsure("storageClassName dataSource dataSourceRef"),
}
"""What each kind's spec gets before its defaults, because that depends on the server or is no default.

Of any other kind, what is absent or empty outside the metadata is unsure.
"""
_TOKEN_PREFIX = "kube-api-access-"
_TOKEN_MOUNT = {"name": UNSURE, "readOnly": True, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}


def decode_object(manifest: Manifest, *, is_new: bool) -> Manifest:
    """Return the decoded copy of a valid manifest, with `UNSURE` for what only the server knows."""
    given: Manifest = copy_without_nulls(manifest)
    kind = given["kind"]
    annotations = given["metadata"].get("annotations", {})
    given["metadata"]["annotations"] = {
        key: text for key, text in annotations.items() if not key.startswith("podium.dev/")
    }
    metadata = _decode(given["metadata"], "metadata", "") | _mark_unsure(
        "uid creationTimestamp generation managedFields resourceVersion"
    )
    if kind not in _SPECS or "." in given["apiVersion"]:
        return {**_open_maps(given), "metadata": metadata, "status": UNSURE}
    stated = _decode(given.get("spec", {}), "spec", kind)
    spec = fill_spec_defaults(kind, fill_absent_fields(stated, _SPECS[kind]))
    if kind == "StatefulSet" and "rollingUpdate" in spec["updateStrategy"]:
        spec["updateStrategy"]["rollingUpdate"].setdefault("maxUnavailable", UNSURE)  # it has a feature gate
    elif kind == "Service":
        for port in spec.get("ports", ()):
            port.setdefault("nodePort", UNSURE)
    elif kind == "Pod":
        _admit_pod(spec)
    if is_new and given["apiVersion"] != "v1":
        metadata["generation"] = 1
    generated = {"Job": "labels", "DaemonSet": "annotations", "PersistentVolumeClaim": "finalizers"}.get(kind, "")
    return given | {"metadata": _mark_unsure(generated) | metadata, "spec": spec, "status": {UNSURE: UNSURE}}


def _decode(value: Any, field: str, parent: str) -> Any:
    """Decode the value of a `field`, or each item of its list. `parent` is the field above."""
    if isinstance(value, list):
        return [_decode(item, field, parent) for item in value]
    if not isinstance(value, dict):
        return _spell_quantity(value) if field in ("sizeLimit", "divisor") else value
    if field in QUANTITY_MAPS:
        return {name: _spell_quantity(amount) for name, amount in value.items()}
    if _is_map(field, parent):
        return value
    struct = {}
    for key, item in value.items():
        is_empty = item == [] or (item == {} and _is_map(key, parent if parent == "Service" else field))
        is_zero = (item == "" and key not in _KEPT_EMPTY) or (item == 0 and key in _DROPPED_ZEROS)
        if not is_empty and (not is_zero or field in _KEEPS_EMPTY):
            struct[key] = UNSURE if is_zero else _decode(item, key, parent if parent == "Service" else field)
    if "containers" in struct and (account := struct.get("serviceAccountName") or struct.get("serviceAccount")):
        struct |= {"serviceAccountName": account, "serviceAccount": account}
    has_none = parent == "sources" and field != "serviceAccountToken"
    has_none |= (field == "volumes" and len(struct) > 1) or (field == "spec" and "containers" not in struct)
    defaults = {} if has_none else {key: item for key, item in list_defaults(struct, field).items() if item != 0}
    return fill_absent_fields(struct, defaults | _STRUCTS.get(field, {}))


def _is_map(field: str, parent: str) -> bool:
    return (field in FREE_MAPS and parent != "dnsConfig") or (field, parent) == ("selector", "Service")


def _spell_quantity(amount: Any) -> str:
    """Go keeps some spellings that are not canonical, such as `1e3`, so only those of plain numbers are known."""
    with suppress(Invalid, TypeError):
        exact, spelt = parse(amount), read(amount)
        if exact == Fraction(ceil(exact * 1000), 1000) and "e" not in str(amount).lower():
            return canonical_form(exact, spelt.format)
    return UNSURE


def _open_maps(value: Any, field: str = "") -> Any:
    if isinstance(value, list):
        return [_open_maps(item) if item else item for item in value] or UNSURE
    if not isinstance(value, dict) or not value:
        return value or UNSURE
    if field in ("hard", "max", "min", "default", "defaultRequest", "capacity", "podFixed"):
        value = {name: amount if _spell_quantity(amount) == amount else UNSURE for name, amount in value.items()}
    return (
        value if field in FREE_MAPS else {key: _open_maps(item, key) for key, item in value.items()} | {UNSURE: UNSURE}
    )


def _admit_pod(spec: Manifest) -> None:
    """Add what only a pod gets: its token, default tolerations, and host ports on the host's network."""
    spec["serviceAccount"], has_token = spec["serviceAccountName"], spec.get("automountServiceAccountToken", True)
    if any(volume.get("name", "").startswith(_TOKEN_PREFIX) for volume in spec.get("volumes", ())):
        has_token = False  # a real API server has added it already
    add_default_tolerations(spec)
    if has_token:
        spec.setdefault("volumes", []).append({"name": UNSURE, "projected": {UNSURE: UNSURE}})
    for container in (*spec.get("containers", ()), *spec.get("initContainers", ())):
        if has_token:
            container.setdefault("volumeMounts", []).append(_TOKEN_MOUNT)
        for port in container.get("ports", ()) if spec.get("hostNetwork") else ():
            port.setdefault("hostPort", port.get("containerPort"))
