"""Validates a Service's type and ports. Source: kubernetes v1.34.1 pkg/apis/core/validation."""

from collections.abc import Iterator

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest, Value, read_field
from scheduler.engine.objects.nulls import copy_without_nulls
from scheduler.engine.validation.metadata import validate_labels
from scheduler.engine.validation.rules import check_syntax, forbidden, invalid_value, one_of, required, unique
from scheduler.engine.validation.templates import validate_port
from scheduler.engine.values import syntax


class ServicePort(Value, frozen=True):
    name: str = ""
    port: int = 0
    protocol: str = "TCP"
    target_port: int | str = 0
    node_port: int = 0


class ServiceFields(Value, frozen=True):
    type: str = "ClusterIP"
    cluster_ip: str = msgspec.field(default="", name="clusterIP")
    ports: tuple[ServicePort, ...] = ()
    health_check_node_port: int = 0
    load_balancer_class: str = ""
    load_balancer_source_ranges: tuple[str, ...] = ()
    allocate_load_balancer_node_ports: bool | None = None
    external_traffic_policy: str = ""
    external_ips: tuple[str, ...] = msgspec.field(default=(), name="externalIPs")
    external_name: str = ""
    selector: dict[str, str] = {}

    @property
    def has_node_ports(self) -> bool:
        return self.type in ("NodePort", "LoadBalancer")

    def list_node_ports(self) -> set[int]:
        return {self.health_check_node_port, *(port.node_port for port in self.ports)} - {0}


def read_service(manifest: Manifest) -> ServiceFields:
    return read_field(copy_without_nulls(manifest).get("spec"), ServiceFields, ServiceFields())


def validate_service(spec: ServiceFields) -> Iterator[Invalid]:
    """Yield the errors, with paths below the spec."""
    yield from one_of("type", spec.type, ("ClusterIP", "ExternalName", "LoadBalancer", "NodePort"))
    if not spec.ports and spec.cluster_ip != "None" and spec.type != "ExternalName":
        yield required("ports")
    if spec.cluster_ip == "None" and spec.has_node_ports:
        yield invalid_value("clusterIP", "None", f"may not be set to 'None' for {spec.type} services")
    if spec.type == "ExternalName" and not spec.external_name:
        yield required("externalName")
    if spec.external_traffic_policy and not (spec.has_node_ports or spec.external_ips):
        yield forbidden("externalTrafficPolicy", "may only be set for externally-accessible services")
    for path, is_set in (
        ("loadBalancerClass", spec.load_balancer_class),
        ("loadBalancerSourceRanges", spec.load_balancer_source_ranges),
        ("allocateLoadBalancerNodePorts", spec.allocate_load_balancer_node_ports is not None),
    ):
        if is_set and spec.type != "LoadBalancer":
            yield forbidden(path, "may only be used when `type` is 'LoadBalancer'")
    yield from validate_labels("selector", spec.selector)
    yield from unique("ports", [port.name for port in spec.ports if port.name], ".name")
    yield from unique("ports", [f"{port.port}/{port.protocol or 'TCP'}" for port in spec.ports])
    yield from unique(
        "ports", [f"{port.node_port}/{port.protocol}" for port in spec.ports if port.node_port], ".nodePort"
    )
    for index, port in enumerate(spec.ports):
        if port.name:
            yield from check_syntax(f"ports[{index}].name", port.name, syntax.check_dns_label)
        elif len(spec.ports) > 1:
            yield required(f"ports[{index}].name")
        yield from validate_port(f"ports[{index}].port", port.port)
        yield from validate_port(f"ports[{index}].targetPort", port.target_port) if port.target_port else ()
        yield from one_of(f"ports[{index}].protocol", port.protocol, ("SCTP", "TCP", "UDP"))
        if port.node_port and spec.type in ("", "ClusterIP"):
            yield forbidden(f"ports[{index}].nodePort", "may not be used when `type` is 'ClusterIP'")
