"""The rules of a container: its variables, mounts, probes, hooks and security context."""

import re
from collections.abc import Iterator
from functools import partial

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.config_data import check_config_key
from scheduler.engine.validation.rules import (
    check_syntax,
    forbidden,
    invalid_value,
    required,
)
from scheduler.engine.validation.structs.fields import (
    PORTS,
    USER_IDS,
    Complaints,
    Rules,
    check_name_prefix,
    check_no_backsteps,
    check_not_negative,
    check_port,
    check_positive,
    check_relative_path,
    forbid_fields,
    require_distinct,
    require_one,
)
from scheduler.engine.values.quantity import parse
from scheduler.engine.values.syntax import (
    check_dns_subdomain,
    check_qualified_name,
)

_VARIABLE_FIELDS = (
    "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName", "spec.host", "spec.serviceAccountName",
    "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs",
)  # fmt: skip
_SUBSCRIPT = re.compile(r"metadata\.(labels|annotations)\['(.*)'\]")
_RESOURCE = re.compile(r"(limits|requests)\.(cpu|memory|ephemeral-storage|hugepages-.*)")
_CPU_DIVISORS = ("1m", "1")
_BYTE_DIVISORS = ("1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei")
_HANDLERS = ("exec", "httpGet", "tcpSocket", "grpc", "sleep")


def validate_field_path(holder: Manifest, supported: tuple[str, ...]) -> Iterator[Invalid]:
    """Yield the errors of a `fieldRef`, which may also name any one label or annotation."""
    path = holder.get("fieldRef", {}).get("fieldPath", "")
    if subscript := _SUBSCRIPT.fullmatch(path):
        key = subscript[2].lower() if subscript[1] == "annotations" else subscript[2]
        yield from check_syntax("fieldRef", key, check_qualified_name)
    elif path and path not in supported:
        yield invalid_value("fieldRef.fieldPath", path, "field label not supported")


def _validate_container(container: Manifest) -> Iterator[Invalid]:
    yield from require_distinct(container, "ports", "name")
    yield from require_distinct(container, "resizePolicy", "resourceName")
    for name in ("livenessProbe", "startupProbe"):
        if (threshold := container.get(name, {}).get("successThreshold", 1)) != 1:
            yield invalid_value(f"{name}.successThreshold", threshold, "must be 1")
    if "terminationGracePeriodSeconds" in container.get("readinessProbe", ()):
        yield forbidden("readinessProbe.terminationGracePeriodSeconds", "must not be set for readinessProbes")


def _validate_mounts(container: Manifest) -> Iterator[Invalid]:
    yield from require_distinct(container, "volumeMounts", "mountPath")
    yield from require_distinct(container, "volumeDevices", "name")
    yield from require_distinct(container, "volumeDevices", "devicePath")
    devices = container.get("volumeDevices", ())
    device_names, device_paths = ({device.get(key, "") for device in devices} for key in ("name", "devicePath"))
    is_privileged = container.get("securityContext", {}).get("privileged")
    for index, mount in enumerate(container.get("volumeMounts", ())):
        if mount.get("mountPropagation") == "Bidirectional" and not is_privileged:
            yield forbidden(f"volumeMounts[{index}].mountPropagation", "Bidirectional needs a privileged container")
        if mount.get("name") in device_names or mount.get("mountPath") in device_paths:
            yield forbidden(f"volumeMounts[{index}]", "its volume or its path is also in volumeDevices")


def _validate_mount(mount: Manifest) -> Iterator[Invalid]:
    if "subPath" in mount:
        yield from forbid_fields(mount, ["subPathExpr"], "may not be set together with subPath")
    is_isolated = "readOnly" in mount and mount.get("mountPropagation", "None") == "None"
    if mount.get("recursiveReadOnly", "Disabled") != "Disabled" and not is_isolated:
        yield forbidden("recursiveReadOnly", "needs readOnly, and no mountPropagation")


def _check_variable_name(name: str) -> Complaints:
    is_valid = name.isascii() and name.isprintable() and "=" not in name
    return [] if is_valid else ["must consist of printable ASCII characters other than '='"]


def _validate_variable(variable: Manifest) -> Iterator[Invalid]:
    if "valueFrom" in variable and (len(variable["valueFrom"]) != 1 or "value" in variable):
        yield forbidden("valueFrom", "must have exactly one source, and `value` must be empty")


def _validate_variable_sources(sources: Manifest) -> Iterator[Invalid]:
    return require_one(sources.keys() & {"configMapRef", "secretRef"}, "source")


def _validate_resource_reference(reference: Manifest) -> Iterator[Invalid]:
    resource, divisor = reference.get("resource", ""), reference.get("divisor", 0)
    if not _RESOURCE.fullmatch(resource):
        yield invalid_value("resource", resource, "must name a request or a limit, such as limits.cpu")
    divisors = _CPU_DIVISORS if resource.endswith(".cpu") else _BYTE_DIVISORS
    if parse(divisor) and parse(divisor) not in map(parse, divisors):
        yield invalid_value("divisor", divisor, f"must be one of {', '.join(divisors)}")


def _validate_handler(holder: Manifest) -> Iterator[Invalid]:
    return require_one(holder.keys() & _HANDLERS, "handler type")


def _check_header_name(name: str) -> Complaints:
    return [] if re.fullmatch(r"[-A-Za-z0-9]+", name) else ["must consist of letters, digits and '-'"]


def _validate_privileges(context: Manifest) -> Iterator[Invalid]:
    if context.get("allowPrivilegeEscalation", True):
        return
    if context.get("privileged"):
        yield forbidden("", "cannot set `allowPrivilegeEscalation` to false and `privileged` to true")
    if "CAP_SYS_ADMIN" in context.get("capabilities", {}).get("add", ()):
        yield forbidden("", "cannot set `allowPrivilegeEscalation` to false and add CAP_SYS_ADMIN")


def _validate_profile(profile: Manifest) -> Iterator[Invalid]:
    if profile.get("type") != "Localhost":
        yield from forbid_fields(profile, ["localhostProfile"], "may only be set when `type` is 'Localhost'")
    elif "localhostProfile" not in profile:
        yield required("localhostProfile")


def check_trimmed(text: str) -> Complaints:
    return [] if text and text == text.strip() else ["must not be empty, or begin or end with whitespace"]


def _check_windows_user(name: str) -> Complaints:
    is_valid = re.fullmatch(r'([^\\/:*?"<>|]{0,255}\\)?(?![. ]+$)[^\\"/:;|=,+*?<>@\[\]]{1,104}', name)
    return [] if is_valid else ["must be a Windows user name, which may follow a domain and a backslash"]


def _validate_huge_pages(resources: Manifest) -> Iterator[Invalid]:
    amounts = resources.get("requests", {}) | resources.get("limits", {})
    for name in (name for name in amounts if name.startswith("hugepages-")):
        if amounts.keys().isdisjoint(("cpu", "memory")):
            yield forbidden("", "HugePages require cpu or memory")
        size = name.removeprefix("hugepages-")
        if not re.fullmatch(r"[1-9][0-9]{0,17}([kMGT]|[KMGT]i)?", size) or parse(amounts[name]) % parse(size):
            yield invalid_value(f"limits[{name}]", amounts[name], "must be a multiple of the page size")


_PROFILE_TYPES = ("Localhost", "RuntimeDefault", "Unconfined")
_KEY_SELECTOR = Rules(needs="name key", name=check_dns_subdomain, key=check_config_key)
_VARIABLE_SOURCE = Rules(needs="name", name=check_name_prefix)
RULES = {
    "AppArmorProfile": Rules(_validate_profile, needs="type", type=_PROFILE_TYPES, localhostProfile=check_trimmed),
    "ConfigMapEnvSource": _VARIABLE_SOURCE,
    "ConfigMapKeySelector": _KEY_SELECTOR,
    "Container": Rules(
        _validate_container,
        _validate_mounts,
        needs="image",
        imagePullPolicy=("Always", "IfNotPresent", "Never"),
        terminationMessagePolicy=("FallbackToLogsOnError", "File"),
    ),
    "ContainerPort": Rules(name=check_port),
    "ContainerResizePolicy": Rules(
        needs="resourceName restartPolicy",
        resourceName=("cpu", "memory"),
        restartPolicy=("NotRequired", "RestartContainer"),
    ),
    "EnvFromSource": Rules(_validate_variable_sources, prefix=_check_variable_name),
    "EnvVar": Rules(_validate_variable, needs="name", name=_check_variable_name),
    "EnvVarSource": Rules(partial(validate_field_path, supported=_VARIABLE_FIELDS)),
    "ExecAction": Rules(needs="command"),
    "GRPCAction": Rules(needs="port", port=PORTS),
    "HTTPGetAction": Rules(needs="port", port=check_port, scheme=("HTTP", "HTTPS")),
    "HTTPHeader": Rules(needs="name", name=_check_header_name),
    "LifecycleHandler": Rules(_validate_handler),
    "ObjectFieldSelector": Rules(needs="fieldPath", apiVersion=("v1",)),
    "Probe": Rules(
        _validate_handler,
        initialDelaySeconds=check_not_negative,
        timeoutSeconds=check_not_negative,
        periodSeconds=check_not_negative,
        successThreshold=check_not_negative,
        failureThreshold=check_not_negative,
        terminationGracePeriodSeconds=check_positive,
    ),
    "ResourceFieldSelector": Rules(_validate_resource_reference),
    "ResourceRequirements": Rules(_validate_huge_pages),
    "SeccompProfile": Rules(_validate_profile, needs="type", type=_PROFILE_TYPES, localhostProfile=check_relative_path),
    "SecretEnvSource": _VARIABLE_SOURCE,
    "SecretKeySelector": _KEY_SELECTOR,
    "SecurityContext": Rules(
        _validate_privileges, runAsUser=USER_IDS, runAsGroup=USER_IDS, procMount=("Default", "Unmasked")
    ),
    "TCPSocketAction": Rules(needs="port", port=check_port),
    "VolumeDevice": Rules(needs="name devicePath", devicePath=check_no_backsteps),
    "VolumeMount": Rules(
        _validate_mount,
        needs="mountPath",
        subPath=check_relative_path,
        subPathExpr=check_relative_path,
        mountPropagation=("Bidirectional", "HostToContainer", "None"),
        recursiveReadOnly=("Disabled", "Enabled", "IfPossible"),
    ),
    "WindowsSecurityContextOptions": Rules(
        gmsaCredentialSpecName=check_dns_subdomain, runAsUserName=_check_windows_user
    ),
}
