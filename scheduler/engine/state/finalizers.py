"""Keeps a deleted object Terminating while it has finalizers. Source: v1.34.1 registry/generic/registry/store.go."""

from typing import Any

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.objects import KubernetesObject, Pod
from scheduler.engine.objects.base import read_field
from scheduler.engine.objects.pods import DELETED_BY, DELETION_CAUSE, PodCondition, build_condition_patch, is_stopping
from scheduler.engine.state.objects import patch
from scheduler.engine.state.state import SimulationState

_OWN_DOMAINS = (".kubernetes.io", ".karpenter.sh", ".apiextensions.k8s.io")
_OWN_PREFIXES = ("external-attacher/",)


def list_finalizers(found: KubernetesObject) -> list[str]:
    return read_field(found.metadata.finalizers, list[str], [])


def list_foreign_finalizers(found: KubernetesObject) -> list[str]:
    """Return the finalizers that no simulated component removes. Those of Kubernetes itself and of Karpenter go."""
    if not found.metadata.finalizers:
        return []
    names = list_finalizers(found)
    qualified = (name for name in names if "/" in name and not name.startswith(_OWN_PREFIXES))
    foreign = [name for name in qualified if not f".{name.partition('/')[0]}".endswith(_OWN_DOMAINS)]
    return foreign + [name for name in names if "/" not in name and "." in name and not name.endswith(_OWN_DOMAINS)]


def is_held(found: KubernetesObject) -> bool:
    """Return whether the simulation has deleted the object, which is still Terminating."""
    return bool(found.metadata.deletion_timestamp) and DELETION_CAUSE in found.annotations


def has_stopped(pod: Pod) -> bool:
    """Return whether a deleted pod has stopped, so that only its finalizers keep it."""
    return is_stopping(pod) and pod.metadata.deletion_grace_period_seconds == 0


def mark_resumed(state: SimulationState, kind: str, found: KubernetesObject) -> None:
    """Let the simulation finish a deletion that a real cluster has begun."""
    if not is_held(found):
        patch(state, kind, found, {"metadata": {"annotations": {DELETION_CAUSE: ""}}})


def mark_held(state: SimulationState, kind: str, found: KubernetesObject, cause: str, by: str) -> None:
    """Make a deleted object Terminating. A pod has stopped by now, and gives up its room."""
    if has_stopped(found) if isinstance(found, Pod) else is_held(found):
        return
    now = to_rfc3339(state.now_us)
    metadata: dict[str, Any] = {"deletionTimestamp": found.metadata.deletion_timestamp or now}
    if not is_held(found):
        metadata["annotations"] = {DELETION_CAUSE: cause, DELETED_BY: by}
    fields: dict[str, Any] = {"metadata": metadata}
    if kind == "Namespace":
        fields["status"] = {"phase": "Terminating"}
    else:
        metadata["deletionGracePeriodSeconds"] = 0
    if isinstance(found, Pod) and found.node_name and not found.is_finished:
        fields |= build_condition_patch(found, PodCondition("Ready", "False", "PodFailed", last_transition_time=now))
        fields["status"]["phase"] = "Failed"
    patch(state, kind, found, fields)
