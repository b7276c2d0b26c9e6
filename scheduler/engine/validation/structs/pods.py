"""The rules of a pod or a pod template, and those that relate its containers to the rest of its spec."""

import re
from collections.abc import Iterator
from functools import partial

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.validation.rules import (
    MAX_INT32,
    check_syntax,
    duplicate,
    forbidden,
    invalid_value,
    not_found,
    required,
)
from scheduler.engine.validation.structs.containers import check_trimmed
from scheduler.engine.validation.structs.fields import (
    USER_IDS,
    Complaints,
    Rules,
    check_ip,
    forbid_fields,
    limit_items,
    nest_errors,
    require_distinct,
    require_one,
)
from scheduler.engine.values.quantity import parse
from scheduler.engine.values.syntax import (
    check_dns_label,
    check_dns_subdomain,
    check_label_value,
    check_qualified_name,
)

_HOOKS_AND_PROBES = ("lifecycle", "livenessProbe", "readinessProbe", "startupProbe")
_HOST_NAMESPACES = ("hostNetwork", "hostPID", "hostIPC")
_SYSCTL = re.compile(r"([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?")
_SYSCTL_PREFIXES = {"hostNetwork": ("net.",), "hostIPC": ("kernel.shm", "kernel.msg", "kernel.sem", "fs.mqueue.")}
_FOREIGN_SECURITY = {
    "linux": ("windowsOptions",),
    "windows": (
        "allowPrivilegeEscalation", "appArmorProfile", "capabilities", "fsGroup", "fsGroupChangePolicy", "privileged",
        "procMount", "readOnlyRootFilesystem", "runAsGroup", "runAsUser", "seLinuxChangePolicy", "seLinuxOptions",
        "seccompProfile", "supplementalGroups", "supplementalGroupsPolicy", "sysctls",
    ),
}  # fmt: skip
"""The fields of security contexts that a pod for each operating system may not have."""
_APP_ARMOR = "container.apparmor.security.beta.kubernetes.io/"
_DELETION_COST = "controller.kubernetes.io/pod-deletion-cost"
_MAX_NAMESERVERS, _MAX_SEARCHES, _MAX_SYSCTL_LENGTH = 3, 32, 253
_DEFAULT_GRACE_SECONDS = 30


def _list_containers(spec: Manifest) -> Iterator[tuple[str, Manifest]]:
    for name in ("containers", "initContainers"):
        yield from ((f"{name}[{index}]", container) for index, container in enumerate(spec.get(name, ())))


def _validate_pod(pod: Manifest) -> Iterator[Invalid]:
    """A template may break these rules, although its pods may not."""
    for path, container in _list_containers(pod["spec"]):
        if "image" in container:
            yield from check_syntax(f"spec.{path}.image", container["image"], check_trimmed)


def _validate_annotations(pod: Manifest) -> Iterator[Invalid]:
    names = {container.get("name") for _, container in _list_containers(pod["spec"])}
    for key, text in pod["metadata"].get("annotations", {}).items():
        path = f"metadata.annotations[{key}]"
        if key == _DELETION_COST and not _is_int32(text):
            yield forbidden(path, "must be a 32-bit integer")
        elif key.startswith(_APP_ARMOR) and key.removeprefix(_APP_ARMOR) not in names:
            yield not_found(path, key.removeprefix(_APP_ARMOR))
        elif key.startswith(_APP_ARMOR) and not re.fullmatch(r"|runtime/default|unconfined|localhost/.*", text):
            yield forbidden(path, "must be runtime/default, unconfined or localhost/PROFILE")


def _is_int32(text: str) -> bool:
    return bool(re.fullmatch(r"0|(-[0-9]|[1-9])[0-9]{0,9}", text)) and -MAX_INT32 - 1 <= int(text) <= MAX_INT32


def _validate_template(template: Manifest) -> Iterator[Invalid]:
    if "ephemeralContainers" in template["spec"]:
        yield forbidden("spec.ephemeralContainers", "a pod template may not have any")


def _validate_spec(spec: Manifest) -> Iterator[Invalid]:
    yield from require_distinct(spec, "volumes", "name")
    yield from require_distinct(spec, "resourceClaims", "name")
    if account := spec.get("serviceAccountName") or spec.get("serviceAccount"):
        yield from check_syntax("serviceAccountName", account, check_dns_subdomain)
    if spec.get("dnsPolicy") == "None" and "nameservers" not in spec.get("dnsConfig", ()):
        yield required("dnsConfig", "must provide `dnsConfig` with a nameserver when `dnsPolicy` is None")
    if "claims" in spec.get("resources", ()):
        yield forbidden("resources.claims", "only a container may have claims")


def _validate_containers(spec: Manifest) -> Iterator[Invalid]:
    volumes = {volume.get("name"): volume for volume in spec.get("volumes", ())}
    for path, container in _list_containers(spec):
        errors = [*_validate_volume_uses(container, volumes), *_validate_resources(container, spec)]
        errors += _validate_sleeps(container, spec)
        if path.startswith("containers"):
            errors += _validate_pod_limits(container, spec)
        elif container.get("restartPolicy") != "Always":
            detail = "may not be set for init containers without restartPolicy=Always"
            errors += forbid_fields(container, _HOOKS_AND_PROBES, detail)
        yield from nest_errors(path, errors)


def _validate_volume_uses(container: Manifest, volumes: dict[str, Manifest]) -> Iterator[Invalid]:
    for index, mount in enumerate(container.get("volumeMounts", ())):
        if (name := mount.get("name", "")) not in volumes:
            yield not_found(f"volumeMounts[{index}].name", name)
    for index, device in enumerate(container.get("volumeDevices", ())):
        name = device.get("name", "")
        if volumes.get(name, {}).keys().isdisjoint(("persistentVolumeClaim", "ephemeral")):
            yield invalid_value(f"volumeDevices[{index}].name", name, "must name a volume that has a claim")


def _validate_resources(container: Manifest, spec: Manifest) -> Iterator[Invalid]:
    declared, used = {claim.get("name") for claim in spec.get("resourceClaims", ())}, dict[str, set[str]]()
    for index, claim in enumerate(container["resources"].get("claims", ())):
        path, name, request = f"resources.claims[{index}]", claim.get("name", ""), claim.get("request", "")
        earlier = used.setdefault(name, set())
        if name not in declared:
            yield not_found(path, name)
        elif earlier and (not request or earlier & {"", request}):  # no request stands for all
            yield duplicate(path, name)
        earlier.add(request)
    restarts = any(policy.get("restartPolicy") == "RestartContainer" for policy in container.get("resizePolicy", ()))
    if restarts and spec.get("restartPolicy") == "Never":
        yield forbidden("resizePolicy", "must be 'NotRequired' when `restartPolicy` is 'Never'")


def _validate_pod_limits(container: Manifest, spec: Manifest) -> Iterator[Invalid]:
    pod_limits = spec.get("resources", {}).get("limits", {})
    for name, limit in container["resources"].get("limits", {}).items():
        if name in pod_limits and parse(limit) > parse(pod_limits[name]):
            yield invalid_value(f"resources.limits[{name}]", limit, f"exceeds the pod's limit of {pod_limits[name]}")


def _validate_sleeps(container: Manifest, spec: Manifest) -> Iterator[Invalid]:
    grace_seconds = spec.get("terminationGracePeriodSeconds", _DEFAULT_GRACE_SECONDS)
    for hook in ("postStart", "preStop"):
        seconds = container.get("lifecycle", {}).get(hook, {}).get("sleep", {}).get("seconds")
        if seconds and not 0 < seconds <= grace_seconds:
            yield invalid_value(f"lifecycle.{hook}.sleep", seconds, "must lie within terminationGracePeriodSeconds")


def _validate_namespaces(spec: Manifest) -> Iterator[Invalid]:
    has_host_users = spec.get("hostUsers", True)
    if spec.get("shareProcessNamespace"):
        yield from forbid_fields(spec, ["hostPID"], "may not be set together with shareProcessNamespace")
    if not has_host_users:
        yield from forbid_fields(spec, _HOST_NAMESPACES, "may not be set when `hostUsers` is false")
    for path, container in _list_containers(spec):
        if has_host_users and container.get("securityContext", {}).get("procMount") == "Unmasked":
            yield forbidden(f"{path}.securityContext.procMount", "Unmasked needs `hostUsers` to be false")
        if not has_host_users and "volumeDevices" in container:
            yield forbidden(f"{path}.volumeDevices", "may not be set when `hostUsers` is false")
    for index, sysctl in enumerate(spec.get("securityContext", {}).get("sysctls", ())):
        for field, prefixes in _SYSCTL_PREFIXES.items():
            if field in spec and sysctl.get("name", "").replace("/", ".").startswith(prefixes):
                yield forbidden(f"securityContext.sysctls[{index}].name", f"may not be set when `{field}` is true")


def _validate_operating_system(spec: Manifest) -> Iterator[Invalid]:
    system = spec.get("os", {}).get("name")
    if system not in _FOREIGN_SECURITY:
        return
    detail = f"cannot be set for a {system} pod"
    holders = {"securityContext": spec} | {f"{path}.securityContext": item for path, item in _list_containers(spec)}
    for path, holder in holders.items():
        yield from nest_errors(
            path, forbid_fields(holder.get("securityContext", {}), _FOREIGN_SECURITY[system], detail)
        )
    if system == "windows":
        yield from forbid_fields(
            spec, ("hostUsers", "hostPID", "hostIPC", "shareProcessNamespace", "resources"), detail
        )


def _validate_host_processes(spec: Manifest) -> Iterator[Invalid]:
    def read_flag(holder: Manifest, default: bool | None) -> object:
        return holder.get("securityContext", {}).get("windowsOptions", {}).get("hostProcess", default)

    shared = read_flag(spec, None)
    flags = {shared, *(read_flag(container, bool(shared)) for _, container in _list_containers(spec))}
    if True in flags and (False in flags or "hostNetwork" not in spec):
        yield forbidden("", "hostProcess needs hostNetwork, and must hold for all containers")


def _validate_dns(config: Manifest) -> Iterator[Invalid]:
    yield from limit_items(config, "nameservers", _MAX_NAMESERVERS)
    yield from limit_items(config, "searches", _MAX_SEARCHES)


def _check_search_domain(domain: str) -> Complaints:
    without_underscores = re.sub(r"(^|\.)_", r"\1", domain).replace("_", "-")
    return [] if domain == "." else check_dns_subdomain(without_underscores.removesuffix("."))


def _check_sysctl(name: str) -> Complaints:
    is_valid = len(name) <= _MAX_SYSCTL_LENGTH and _SYSCTL.fullmatch(name)
    return [] if is_valid else ["must be lower-case words between dots or slashes, such as net.core.somaxconn"]


def _validate_claim_source(claim: Manifest) -> Iterator[Invalid]:
    return require_one(claim.keys() - {"name"}, "claim or template")


def _validate_label_keys(term: Manifest) -> Iterator[Invalid]:
    """Admission adds an expression for each key, so only a key that the selector has twice was there before."""
    selector = term.get("labelSelector", {})
    keys = [*selector.get("matchLabels", ()), *(item.get("key") for item in selector.get("matchExpressions", ()))]
    for index, key in enumerate(term.get("matchLabelKeys", ())):
        if keys.count(key) > 1:
            yield invalid_value(f"matchLabelKeys[{index}]", key, "exists in both matchLabelKeys and labelSelector")


def _validate_required_values(selector: Manifest) -> Iterator[Invalid]:
    for number, term in enumerate(selector.get("nodeSelectorTerms", ())):
        for index, expression in enumerate(term.get("matchExpressions", ())):
            errors = Rules(values=check_label_value).validate(expression)
            yield from nest_errors(f"nodeSelectorTerms[{number}].matchExpressions[{index}]", errors)


_INCLUSION_POLICIES = ("Honor", "Ignore")
RULES = {
    "HostAlias": Rules(needs="ip", ip=check_ip, hostnames=check_dns_subdomain),
    "NodeSelector": Rules(_validate_required_values, needs="nodeSelectorTerms"),
    "Pod": Rules(_validate_pod, _validate_annotations),
    "PodAffinityTerm": Rules(_validate_label_keys),
    "PodDNSConfig": Rules(_validate_dns, nameservers=check_ip, searches=_check_search_domain),
    "PodDNSConfigOption": Rules(needs="name"),
    "PodOS": Rules(needs="name", name=tuple(_FOREIGN_SECURITY)),
    "PodReadinessGate": Rules(needs="conditionType", conditionType=check_qualified_name),
    "PodResourceClaim": Rules(
        _validate_claim_source,
        needs="name",
        name=check_dns_label,
        resourceClaimName=check_dns_subdomain,
        resourceClaimTemplateName=check_dns_subdomain,
    ),
    "PodSecurityContext": Rules(
        partial(require_distinct, name="sysctls", key="name"),
        runAsUser=USER_IDS,
        runAsGroup=USER_IDS,
        fsGroup=USER_IDS,
        supplementalGroups=USER_IDS,
        fsGroupChangePolicy=("Always", "OnRootMismatch"),
        supplementalGroupsPolicy=("Merge", "Strict"),
        seLinuxChangePolicy=("MountOption", "Recursive"),
    ),
    "PodSpec": Rules(
        _validate_spec,
        _validate_containers,
        _validate_namespaces,
        _validate_operating_system,
        _validate_host_processes,
        activeDeadlineSeconds=range(1, MAX_INT32 + 1),
        dnsPolicy=("ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"),
        hostname=check_dns_label,
        preemptionPolicy=("Never", "PreemptLowerPriority"),
        runtimeClassName=check_dns_subdomain,
        subdomain=check_dns_label,
    ),
    "PodTemplateSpec": Rules(_validate_template, _validate_annotations),
    "ResourceClaim": Rules(request=check_dns_label),
    "Sysctl": Rules(needs="name", name=_check_sysctl),
    "TopologySpreadConstraint": Rules(
        _validate_label_keys, nodeAffinityPolicy=_INCLUSION_POLICIES, nodeTaintsPolicy=_INCLUSION_POLICIES
    ),
}
