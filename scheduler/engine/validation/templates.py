"""Types for the parts of a pod spec that scheduling does not read: mounts, port names, variables and probes."""

from typing import Any, Literal

from scheduler.engine.objects.base import Value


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
