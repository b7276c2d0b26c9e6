"""What the API server keeps, drops and refuses when a Service is updated.

Source: kubernetes v1.34.1 pkg/registry/core/service.
"""

from collections.abc import Iterator

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.validation.services import (
    BALANCER_FIELDS,
    IP_FIELDS,
    NODE_PORT_TYPES,
    is_external,
    needs_health_check,
)


def complete_service_update(old: Manifest, new: Manifest) -> Manifest:
    """Return the new spec with the addresses that it omits, and without unchanged fields that its new type lacks."""
    before, after = _list_typed_fields(old), _list_typed_fields(new)
    spec = {name: value for name, value in new.items() if name not in before - after or value != old.get(name)}
    for name in before & after & {"clusterIP", "healthCheckNodePort"}:
        if old.get(name) and not spec.get(name):
            spec[name] = old[name]
    if spec.get("clusterIP") != old.get("clusterIP") and spec.get("clusterIPs") == old.get("clusterIPs"):
        spec.pop("clusterIPs", None)
    if spec.get("ipFamilyPolicy") == "SingleStack":
        lists = {name: read_field(old.get(name), list[str], []) for name in ("clusterIPs", "ipFamilies")}
        spec |= {name: items[:1] for name, items in lists.items() if spec.get(name) == items}
    if old.get("type") in NODE_PORT_TYPES and _list_ports(new):
        spec["ports"] = _complete_ports(old, new)
    return spec


def _list_typed_fields(spec: Manifest) -> set[str]:
    """Return the fields that this Service may have, of those that depend on the type."""
    allowed = {
        **dict.fromkeys(IP_FIELDS, spec.get("type") != "ExternalName"),
        **dict.fromkeys(BALANCER_FIELDS, spec.get("type") == "LoadBalancer"),
        "externalTrafficPolicy": is_external(spec),
        "healthCheckNodePort": needs_health_check(spec),
    }
    return {name for name, is_allowed in allowed.items() if is_allowed}


def _list_ports(spec: Manifest) -> list[Manifest]:
    return read_field(spec.get("ports"), list[Manifest], [])


def _complete_ports(old: Manifest, new: Manifest) -> list[Manifest]:
    allocated = {str(port.get("name", "")): port["nodePort"] for port in _list_ports(old) if port.get("nodePort")}
    ports = [dict(port) for port in _list_ports(new)]
    stated = [port["nodePort"] for port in ports if port.get("nodePort")]
    if new.get("type") in NODE_PORT_TYPES:
        for port in ports:
            number = allocated.get(str(port.get("name", "")))
            if number and number not in stated and not port.get("nodePort"):
                port["nodePort"] = number
    elif all(number in allocated.values() for number in stated):
        for port in ports:
            port.pop("nodePort", None)
    return ports


def validate_service_update(old: Manifest, new: Manifest) -> Iterator[Invalid]:
    """Compare two specs, the new one as `complete_service_update` returns it."""
    shared = _list_typed_fields(old) & _list_typed_fields(new)
    fixed = [name for name in ("clusterIP", "healthCheckNodePort") if old.get(name)]
    for name in (*fixed, "loadBalancerClass"):
        if name in shared and old.get(name) != new.get(name):
            yield Invalid("may not change once set", f"spec.{name}")
