"""The rules of Services and Ingresses."""

from collections.abc import Iterator
from ipaddress import ip_address

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.metadata import validate_labels
from scheduler.engine.validation.rules import (
    check_syntax,
    duplicate,
    forbidden,
    in_range,
    invalid_value,
    required,
    unique,
)
from scheduler.engine.validation.services import (
    BALANCER_FIELDS,
    IP_FIELDS,
    NODE_PORT_TYPES,
    is_external,
    needs_health_check,
)
from scheduler.engine.validation.structs.fields import (
    PORTS,
    PROTOCOLS,
    Complaints,
    Rules,
    check_cidr,
    check_ip,
    check_port,
    drop_leading_zeros,
    find_ip_family,
    forbid_fields,
    require_distinct,
)
from scheduler.engine.values.syntax import (
    check_dns_label,
    check_dns_subdomain,
    check_qualified_name,
)

_MAX_AFFINITY_SECONDS = 86_400


def _validate_type(spec: Manifest) -> Iterator[Invalid]:
    service_type = spec.get("type")
    if spec.get("clusterIP") == "None" and service_type in NODE_PORT_TYPES:
        yield invalid_value("clusterIP", "None", f"may not be set to 'None' for {service_type} services")
    if service_type == "ExternalName":
        yield from forbid_fields(spec, IP_FIELDS, "may not be set for ExternalName services")
        name = spec.get("externalName", "").removesuffix(".")
        yield from check_syntax("externalName", name, check_dns_subdomain) if name else [required("externalName")]
    if service_type != "LoadBalancer":
        fields = (*BALANCER_FIELDS, "loadBalancerSourceRanges")
        yield from forbid_fields(spec, fields, "may only be used when `type` is 'LoadBalancer'")


def _validate_traffic(spec: Manifest) -> Iterator[Invalid]:
    yield from validate_labels("selector", spec.get("selector"))
    if not is_external(spec):
        yield from forbid_fields(spec, ["externalTrafficPolicy"], "may only be set for externally-accessible services")
    if not needs_health_check(spec):
        yield from forbid_fields(spec, ["healthCheckNodePort"], "needs a LoadBalancer with externalTrafficPolicy Local")
    if spec.get("sessionAffinity") == "ClientIP":  # otherwise the configuration is dropped
        seconds = spec.get("sessionAffinityConfig", {}).get("clientIP", {}).get("timeoutSeconds")
        yield from in_range("sessionAffinityConfig.clientIP.timeoutSeconds", seconds, 1, _MAX_AFFINITY_SECONDS)


def _validate_ports(spec: Manifest) -> Iterator[Invalid]:
    ports, seen = spec.get("ports", ()), set()
    if not ports and spec.get("clusterIP") != "None" and spec.get("type") != "ExternalName":
        yield required("ports")
    yield from require_distinct(spec, "ports", "name")
    for index, port in enumerate(ports):
        if "name" not in port and len(ports) > 1:
            yield required(f"ports[{index}].name")
        if "nodePort" in port and spec.get("type", "ClusterIP") == "ClusterIP":
            yield forbidden(f"ports[{index}].nodePort", "may not be used when `type` is 'ClusterIP'")
        if "nodePort" in port and port["nodePort"] == spec.get("healthCheckNodePort"):
            yield duplicate("healthCheckNodePort", port["nodePort"])
        for name in sorted(port.keys() & {"port", "nodePort"}):
            number = f"{port[name]}/{port.get('protocol', 'TCP')}"
            if (name, number) in seen:
                yield duplicate(f"ports[{index}].{name}", number)
            seen.add((name, number))


def _validate_addresses(spec: Manifest) -> Iterator[Invalid]:
    primary, families = spec.get("clusterIP", ""), spec.get("ipFamilies", [])
    addresses = spec.get("clusterIPs", [primary])
    if addresses[0] != primary:
        yield invalid_value("clusterIPs", addresses, "the first must equal `clusterIP`")
    actual = list(map(find_ip_family, addresses))
    if len(actual) > 1 and sorted(actual) != ["IPv4", "IPv6"]:
        yield invalid_value("clusterIPs", addresses, "may have one address of each IP family")
    if any(family not in ("", stated) for family, stated in zip(actual, families, strict=False)):
        yield invalid_value("ipFamilies", families, "must be those of the cluster IPs")
    yield from unique("ipFamilies", families)
    is_manual = primary == "None" and "selector" not in spec
    policy = spec.get("ipFamilyPolicy", "RequireDualStack" if is_manual else "SingleStack")
    if policy == "SingleStack" and max(len(addresses), len(families)) > 1:
        yield invalid_value("ipFamilyPolicy", policy, "two IP families need RequireDualStack or PreferDualStack")


def _check_cluster_ip(text: str) -> Complaints:
    return [] if text == "None" else check_ip(text)


def _check_external_ip(text: str) -> Complaints:
    if complaints := check_ip(text):
        return complaints
    address = ip_address(drop_leading_zeros(text))
    is_special = address.is_unspecified or address.is_loopback or address.is_link_local
    return ["may not be an unspecified, loopback or link-local address"] if is_special else []


def _check_host(host: str) -> Complaints:
    return check_dns_subdomain(host.removeprefix("*."))


def _validate_backend(backend: Manifest) -> Iterator[Invalid]:
    if backend.keys().isdisjoint(("service", "resource")):
        yield required("service")


_TRAFFIC_POLICIES = ("Cluster", "Local")
RULES = {
    "HTTPIngressPath": Rules(needs="pathType", pathType=("Exact", "ImplementationSpecific", "Prefix")),
    "IngressBackend": Rules(_validate_backend),
    "IngressRule": Rules(host=_check_host),
    "ServicePort": Rules(
        needs="port",
        name=check_dns_label,
        port=PORTS,
        nodePort=PORTS,
        targetPort=check_port,
        protocol=PROTOCOLS,
        appProtocol=check_qualified_name,
    ),
    "ServiceSpec": Rules(
        _validate_type,
        _validate_traffic,
        _validate_ports,
        _validate_addresses,
        type=("ClusterIP", "ExternalName", "LoadBalancer", "NodePort"),
        clusterIP=_check_cluster_ip,
        externalIPs=_check_external_ip,
        externalTrafficPolicy=_TRAFFIC_POLICIES,
        healthCheckNodePort=PORTS,
        internalTrafficPolicy=_TRAFFIC_POLICIES,
        ipFamilies=("IPv4", "IPv6"),
        ipFamilyPolicy=("PreferDualStack", "RequireDualStack", "SingleStack"),
        loadBalancerClass=check_qualified_name,
        loadBalancerSourceRanges=check_cidr,
        sessionAffinity=("ClientIP", "None"),
        trafficDistribution=("PreferClose", "PreferSameNode", "PreferSameZone"),
    ),
}
