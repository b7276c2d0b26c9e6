"""Gives a manifest the form in which an API server returns it: with defaults, zero values and canonical quantities."""

from contextlib import suppress
from copy import deepcopy
from functools import cache
from typing import Any

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.schema import ZEROS, Field, Struct, find_struct, has_type
from scheduler.engine.validation.equivalence import list_defaults
from scheduler.engine.validation.services import is_external
from scheduler.engine.values.defaults import fill_spec_defaults
from scheduler.engine.values.quantity import string_form

_DEFAULTS: dict[str, Manifest] = {
    "FlowSchemaSpec": {"matchingPrecedence": 1000},
    "HostPathVolumeSource": {"type": ""},
    "IngressClassParametersReference": {"scope": "Cluster"},
    "LimitedPriorityLevelConfiguration": {"nominalConcurrencyShares": 30, "lendablePercent": 0},
    "NamespaceStatus": {"phase": "Active"},
    "PodSpec": {"securityContext": {}},
    "PriorityClass": {"preemptionPolicy": "PreemptLowerPriority"},
    "RoleRef": {"apiGroup": "rbac.authorization.k8s.io"},
    "Secret": {"type": "Opaque"},
}
"""Those that `fill_spec_defaults` and `list_defaults` lack, by struct."""


def shape_manifest(manifest: Manifest) -> Manifest:
    """Return a copy. It lacks the values of a wrong type, which a lenient import may have stored."""
    struct = find_struct(manifest["apiVersion"], manifest["kind"])
    if struct is None:
        return deepcopy(manifest)
    shaped = _shape_struct(manifest, struct, "")
    if "spec" in struct.by_name:
        shaped["spec"] = fill_spec_defaults(manifest["kind"], shaped["spec"])
        _add_traffic_defaults(manifest["kind"], shaped["spec"])
    return shaped


def _add_traffic_defaults(kind: str, spec: Manifest) -> None:
    if kind == "NetworkPolicy":
        spec.setdefault("policyTypes", ["Ingress", "Egress"] if spec.get("egress") else ["Ingress"])
    elif kind == "Service":
        if spec["type"] != "ExternalName":
            spec.setdefault("internalTrafficPolicy", "Cluster")
        if is_external(spec):
            spec.setdefault("externalTrafficPolicy", "Cluster")
        if spec["type"] == "LoadBalancer":
            spec.setdefault("allocateLoadBalancerNodePorts", True)


def keep_defaults(stored: Any, served: Any, wanted: Any) -> Any:
    """Return `stored` with the values of `wanted` that it lacks, unless a read derives them as they are in `served`.

    An API server stores a default, so it stays when the field that it came from changes.
    """
    sides = stored, served, wanted
    if served == wanted:
        return stored
    if all(isinstance(side, list) for side in sides) and len(stored) == len(served) == len(wanted):
        return list(map(keep_defaults, *sides, strict=True))
    if not all(isinstance(side, dict) for side in sides):
        return wanted if stored is None else stored
    differing = (name for name, value in wanted.items() if served.get(name) != value)
    return stored | {name: keep_defaults(stored.get(name), served.get(name), wanted[name]) for name in differing}


def _shape_struct(value: Manifest, struct: Struct, field_name: str) -> Manifest:
    implied = {name: default for name, default in list_defaults(value, field_name).items() if default}
    given = {name: default for name, default in implied.items() if name in struct.by_name}
    given.pop("completionMode", None)  # a CronJob's template does not get it, and a Job gets it with its other defaults
    given |= _DEFAULTS.get(struct.name, {})
    given |= {name: content for name, content in value.items() if content is not None}
    if struct.name == "PodSpec" and (account := given.get("serviceAccountName") or given.get("serviceAccount")):
        given |= {"serviceAccountName": account, "serviceAccount": account}
    shaped = {}
    for name, content in given.items():
        member = struct.by_name.get(name)
        content = deepcopy(content) if member is None else _shape_field(content, member)
        if content or (content is not None and (member is None or _keeps_zero(member))):
            shaped[name] = content
    for member in _list_constant_fields(struct):
        if member.name not in shaped:
            shaped[member.name] = _build_zero(member)
    return shaped


def _shape_field(content: Any, member: Field) -> Any:
    if member.container == "[]":
        items = content if isinstance(content, list) else ()
        return [_shape_value(item, member) for item in items if has_type(item, member)]
    if member.container == "%":
        entries = content.items() if isinstance(content, dict) else ()
        return {key: _shape_value(item, member) for key, item in entries if has_type(item, member)}
    return _shape_value(content, member) if has_type(content, member) else None


def _shape_value(value: Any, member: Field) -> Any:
    if member.struct:
        return _shape_struct(value, member.struct, member.name)
    if member.scalar == "quantity":
        with suppress(Invalid):
            return string_form(value)
    if member.scalar == "time" and value.endswith("Z") and "." in value:
        return f"{value.partition('.')[0]}Z"
    return deepcopy(value) if member.scalar == "raw" else value


def _keeps_zero(member: Field) -> bool:
    return member.is_pointer or member.is_always_written or (member.struct is not None and not member.container)


@cache
def _list_constant_fields(struct: Struct) -> list[Field]:
    """Return the fields that Go's JSON always has, except those that it writes as null."""
    return [
        member
        for member in struct.by_name.values()
        if not member.is_pointer and _keeps_zero(member) and _build_zero(member) is not None
    ]


def _build_zero(member: Field) -> Any:
    if member.container:
        return [] if member.container == "[]" else {}
    return _shape_struct({}, member.struct, member.name) if member.struct else ZEROS.get(member.scalar)
