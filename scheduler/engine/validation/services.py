"""Reads a Service's type and ports, and says which fields each type has."""

import msgspec

from scheduler.engine.objects.base import Manifest, Value, read_field
from scheduler.engine.objects.nulls import copy_without_nulls

NODE_PORT_TYPES = ("NodePort", "LoadBalancer")
IP_FIELDS = ("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy")
BALANCER_FIELDS = ("allocateLoadBalancerNodePorts", "loadBalancerClass")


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
        return self.type in NODE_PORT_TYPES

    def list_node_ports(self) -> set[int]:
        return {self.health_check_node_port, *(port.node_port for port in self.ports)} - {0}


def read_service(manifest: Manifest) -> ServiceFields:
    return read_field(copy_without_nulls(manifest).get("spec"), ServiceFields, ServiceFields())


def is_external(spec: Manifest) -> bool:
    """Return whether clients outside the cluster can reach a Service."""
    service_type = spec.get("type") or "ClusterIP"
    return service_type in NODE_PORT_TYPES or (service_type == "ClusterIP" and bool(spec.get("externalIPs")))


def needs_health_check(spec: Manifest) -> bool:
    return spec.get("type") == "LoadBalancer" and spec.get("externalTrafficPolicy") == "Local"
