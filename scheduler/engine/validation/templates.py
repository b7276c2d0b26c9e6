"""Validates the parts of a pod spec that scheduling does not read: mounts, port names, variables and probes."""

import re
from collections.abc import Collection, Iterator
from typing import Any, Literal

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Value, read_field
from scheduler.engine.validation.rules import (
    check_syntax,
    duplicate,
    forbidden,
    in_range,
    invalid_value,
    one_of,
    required,
    unique,
)
from scheduler.engine.values import syntax

_PORT_NAME = re.compile(r"(?=.*[a-z])(?=.{1,15}$)[a-z0-9]+(-[a-z0-9]+)*")
_FIELD_PATH = re.compile(
    r"metadata\.(name|namespace|uid|(labels|annotations)\['.+'\])|spec\.(nodeName|host|serviceAccountName)|"
    r"status\.(host|pod)IPs?"
)
_PATH_TYPES = ("BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket")
_SOURCE_NAMES = {"configMap": "name", "secret": "secretName", "persistentVolumeClaim": "claimName", "hostPath": "path"}


class _Mount(Value, frozen=True):
    name: str = ""
    mount_path: str = ""
    sub_path: str = ""
    read_only: bool = False
    mount_propagation: str = ""


class _Port(Value, frozen=True):
    name: str = ""


class _Reference(Value, frozen=True):
    name: str = ""
    key: str = ""
    field_path: str = ""


class _Variable(Value, frozen=True):
    name: str = ""
    value: str = ""
    value_from: dict[str, _Reference] | None = None


class _Endpoint(Value, frozen=True):
    port: int | str = 0
    scheme: str = ""


class Probe(Value, frozen=True):
    exec: Any = None
    http_get: _Endpoint | None = None
    tcp_socket: _Endpoint | None = None
    grpc: _Endpoint | None = None
    initial_delay_seconds: int = 0
    period_seconds: int = 0
    timeout_seconds: int = 0
    failure_threshold: int = 0
    success_threshold: int = 0

    @property
    def endpoint(self) -> _Endpoint | None:
        return self.http_get or self.tcp_socket or self.grpc


class _Profile(Value, frozen=True):
    type: Literal["Localhost", "RuntimeDefault", "Unconfined"]


class _Security(Value, frozen=True):
    privileged: bool = False
    allow_privilege_escalation: bool = True
    run_as_non_root: bool | None = None
    run_as_user: int | None = None
    run_as_group: int | None = None
    fs_group: int | None = None
    seccomp_profile: _Profile | None = None


class TemplateContainer(Value, frozen=True):
    name: str = ""
    image: str = ""
    image_pull_policy: str = ""
    restart_policy: str = ""
    command: tuple[str | None, ...] = ()
    args: tuple[str | None, ...] = ()
    env_from: tuple[dict[str, _Reference | str], ...] = ()
    env: tuple[_Variable, ...] = ()
    ports: tuple[_Port, ...] = ()
    volume_mounts: tuple[_Mount, ...] = ()
    liveness_probe: Probe | None = None
    readiness_probe: Probe | None = None
    startup_probe: Probe | None = None
    lifecycle: dict[str, Any] = {}
    security_context: _Security = _Security()


class TemplateSpec(Value, frozen=True):
    containers: tuple[TemplateContainer, ...] = ()
    init_containers: tuple[TemplateContainer, ...] = ()
    volumes: tuple[dict[str, Any], ...] = ()
    image_pull_secrets: tuple[_Reference, ...] = ()
    service_account_name: str = ""
    hostname: str = ""
    subdomain: str = ""
    restart_policy: str = ""
    dns_policy: str = ""
    dns_config: Any = None
    active_deadline_seconds: int | None = None
    termination_grace_period_seconds: int | None = None
    security_context: _Security = _Security()


def validate_pod_spec(spec: TemplateSpec, claims: Collection[str] = ()) -> Iterator[Invalid]:
    """Yield the errors, with paths below the spec. `claims` names the volumes that a StatefulSet adds."""
    names = [read_field(volume.get("name"), str, "") for volume in spec.volumes]
    yield from unique("volumes", names, ".name")
    for index, volume in enumerate(spec.volumes):
        yield from check_syntax(f"volumes[{index}].name", names[index], syntax.check_dns_label)
        yield from (error.prefix_path(f"volumes[{index}]") for error in _validate_volume(volume))
    for field, containers in (("containers", spec.containers), ("initContainers", spec.init_containers)):
        for index, container in enumerate(containers):
            is_probed = field == "containers" or container.restart_policy == "Always"
            errors = (*_validate_container(container, {*names, *claims}), *_validate_probes(container, is_probed))
            yield from (error.prefix_path(f"{field}[{index}]") for error in errors)
    if spec.service_account_name:
        yield from check_syntax("serviceAccountName", spec.service_account_name, syntax.check_dns_subdomain)
    for field, name in (("hostname", spec.hostname), ("subdomain", spec.subdomain)):
        yield from check_syntax(field, name, syntax.check_dns_label) if name else ()
    yield from one_of("dnsPolicy", spec.dns_policy, ("ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"))
    if spec.dns_policy == "None" and not spec.dns_config:
        yield required("dnsConfig", "must provide `dnsConfig` when `dnsPolicy` is None")


def validate_port(path: str, port: int | str) -> Iterator[Invalid]:
    """Yield the error of a port's number or name."""
    if isinstance(port, int):
        yield from in_range(path, port, 1, 65535)
    elif not _PORT_NAME.fullmatch(port):
        yield invalid_value(path, port, "must be at most 15 of a-z, 0-9 and inner hyphens, with at least one letter")


def _validate_volume(volume: dict[str, Any]) -> Iterator[Invalid]:
    sources = {name: read_field(source, dict, {}) for name, source in volume.items() if name != "name"}
    if len(sources) > 1:
        yield forbidden(max(sources), "may not specify more than 1 volume type")
    for name, source in sources.items():
        if name in _SOURCE_NAMES and not source.get(_SOURCE_NAMES[name]):
            yield required(f"{name}.{_SOURCE_NAMES[name]}")
        if read_field(mode := source.get("defaultMode", 0), int, -1) not in range(0o1000):
            yield invalid_value(f"{name}.defaultMode", mode, "must be a number between 0 and 0777 (octal)")
        if name == "hostPath":
            yield from one_of("hostPath.type", str(source.get("type", "")), _PATH_TYPES)


def _validate_container(container: TemplateContainer, volumes: Collection[str]) -> Iterator[Invalid]:
    if not container.image:
        yield required("image")
    yield from one_of("imagePullPolicy", container.image_pull_policy, ("Always", "IfNotPresent", "Never"))
    ports = [port.name for port in container.ports]
    for index, name in enumerate(ports):
        yield from validate_port(f"ports[{index}].name", name) if name else ()
        if name and name in ports[:index]:
            yield duplicate(f"ports[{index}].name", name)
    yield from unique("volumeMounts", [mount.mount_path for mount in container.volume_mounts], ".mountPath")
    for index, mount in enumerate(container.volume_mounts):
        if mount.name not in volumes:
            yield Invalid(f"Not found: {syntax.quote_value(mount.name)}", f"volumeMounts[{index}].name")
        if not mount.mount_path:
            yield required(f"volumeMounts[{index}].mountPath")
        if mount.mount_propagation == "Bidirectional" and not container.security_context.privileged:
            yield forbidden(f"volumeMounts[{index}].mountPropagation", "Bidirectional needs a privileged container")
        if mount.sub_path.startswith("/") or ".." in mount.sub_path.split("/"):
            yield invalid_value(
                f"volumeMounts[{index}].subPath", mount.sub_path, "must be a relative path without '..'"
            )
    for index, variable in enumerate(container.env):
        yield from (error.prefix_path(f"env[{index}]") for error in _validate_variable(variable))
    for index, sources in enumerate(container.env_from):
        unnamed = (field for field, source in sources.items() if isinstance(source, _Reference) and not source.name)
        yield from (required(f"envFrom[{index}].{field}.name") for field in unnamed)
    for event in ("postStart", "preStop"):
        if container.lifecycle.get(event) == {}:
            yield required(f"lifecycle.{event}", "must specify a handler type")
    if container.security_context.privileged and not container.security_context.allow_privilege_escalation:
        yield forbidden("securityContext", "cannot set `allowPrivilegeEscalation` to false and `privileged` to true")


def _validate_variable(variable: _Variable) -> Iterator[Invalid]:
    if not variable.name:
        yield required("name")
    if variable.value_from is not None and len(variable.value_from) + bool(variable.value) != 1:
        yield forbidden("valueFrom", "must have exactly one source, and `value` must be empty")
    for source, reference in (variable.value_from or {}).items():
        if source in ("secretKeyRef", "configMapKeyRef") and not (reference.name and reference.key):
            yield required(f"valueFrom.{source}.{'key' if reference.name else 'name'}")
        elif source == "fieldRef" and not _FIELD_PATH.fullmatch(reference.field_path):
            yield invalid_value("valueFrom.fieldRef.fieldPath", reference.field_path, "field label not supported")


def _validate_probes(container: TemplateContainer, is_probed: bool) -> Iterator[Invalid]:
    probes = container.liveness_probe, container.readiness_probe, container.startup_probe
    for path, probe in zip(("livenessProbe", "readinessProbe", "startupProbe"), probes, strict=True):
        if probe is None:
            continue
        if not is_probed:
            yield forbidden(path, "may not be set for init containers without restartPolicy=Always")
        if sum(handler is not None for handler in (probe.exec, probe.http_get, probe.tcp_socket, probe.grpc)) != 1:
            yield forbidden(path, "must specify exactly 1 handler type")
        elif probe.endpoint is not None:
            yield from validate_port(f"{path}.port", probe.endpoint.port)
            yield from one_of(f"{path}.scheme", probe.endpoint.scheme, ("HTTP", "HTTPS"))
        elif not read_field(probe.exec, dict, {}).get("command"):
            yield required(f"{path}.exec.command")
        if path != "readinessProbe" and probe.success_threshold > 1:
            yield invalid_value(f"{path}.successThreshold", probe.success_threshold, "must be 1")
