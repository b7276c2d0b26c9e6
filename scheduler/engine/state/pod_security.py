"""Applies Pod Security admission to a cluster's new pods, allowing for webhooks that fill in security contexts."""

import msgspec

from scheduler.engine.admission.pod_security import Standard, find_violations, format_violations, read_standard
from scheduler.engine.admission.rejections import Rejected, RejectionCode
from scheduler.engine.objects import Pod, Workload
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.versions import parse_version

_OPENSHIFT_UID_RANGE = "openshift.io/sa.scc.uid-range"
_FIXED_TEMPLATES = ("ReplicaSet", "Job")  # other workloads may have changed since they created a pod


def get_standard(state: SimulationState, namespace: str) -> Standard | None:
    """Return the standard that the namespace's labels enforce, or None."""
    found, behavior = state.cluster.get("Namespace", "", namespace), state.settings.behavior
    return (
        read_standard(found.labels, parse_version(behavior.version)[0]) if found and not behavior.is_classic else None
    )


def check_pod_security(state: SimulationState, namespace: str, pod: Manifest | Pod) -> None:
    """Raise Rejected if Pod Security admission would refuse the new pod. A typed pod's probes are not checked."""
    if (standard := get_standard(state, namespace)) is None:
        return
    manifest: Manifest = msgspec.to_builtins(pod) if isinstance(pod, Pod) else pod
    violations = find_violations(manifest, standard)
    if any(violation.is_omission for violation in violations) and _gets_defaults(state, namespace):
        violations = [violation for violation in violations if not violation.is_omission]
    if violations:
        name, detail = manifest["metadata"].get("name", ""), format_violations(standard, violations)
        raise Rejected(f'pods "{name}" is forbidden: {detail}', code=RejectionCode.POD_SECURITY, detail=detail)


def keep_security_defaults(state: SimulationState) -> None:
    """Record the namespaces whose pods get a default security context, before a dry run deletes those pods."""
    if state.defaulting_namespaces is None:
        names = [namespace.name for namespace in state.objects("Namespace")]
        state.defaulting_namespaces = frozenset(name for name in names if _gets_defaults(state, name))


def _gets_defaults(state: SimulationState, namespace: str) -> bool:
    """Return whether admission fills in security contexts here: on OpenShift, or if a pod has what its template
    lacks.
    """
    if namespace in (state.defaulting_namespaces or ()):
        return True
    found, standard = state.cluster.get("Namespace", "", namespace), get_standard(state, namespace)
    if found is None or standard is None:
        return False
    if _OPENSHIFT_UID_RANGE in found.annotations:
        return True

    def has_omission(manifest: Manifest) -> bool:
        return any(violation.is_omission for violation in find_violations(manifest, standard))

    for key, pod in {controller_of(pod): pod for pod in state.list_namespace("Pod", namespace)}.items():
        owner = state.cluster.get(*key) if key and key[0] in _FIXED_TEMPLATES else None
        template = owner.spec.template if isinstance(owner, Workload) else None
        if template and has_omission(template) and not has_omission(msgspec.to_builtins(pod)):
            return True
    return False
