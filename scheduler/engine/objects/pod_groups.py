"""Kubernetes' own Workload and PodGroup, and the references that make a pod a member of a group.

Volcano and Kueue have kinds of the same names, so Podium stores these under others. Their fields are unchecked.
Source: api scheduling/v1alpha1 (1.35), v1alpha2 (1.36), v1alpha3 and v1beta1 (1.37).
"""

from typing import Any

from scheduler.engine.objects.base import KubernetesObject, Value, read_field


class GangPolicy(Value, frozen=True):
    min_count: int


class GroupPolicy(Value, frozen=True):
    basic: dict[str, Any] | None = None
    gang: GangPolicy | None = None


class PodGroupSpec(Value, frozen=True):
    scheduling_policy: GroupPolicy = GroupPolicy()
    scheduling_constraints: dict[str, Any] | None = None
    resource_claims: list[Any] | None = None
    parent_composite_pod_group_name: str | None = None
    priority: int | None = None
    priority_class_name: str | None = None
    preemption_policy: str | None = None
    disruption_mode: str | dict[str, Any] | None = None

    @property
    def is_disrupted_together(self) -> bool:
        """Whether preemption takes all of its pods or none. The mode is a name in 1.36, and an object from 1.37."""
        mode = self.disruption_mode
        return mode.get("all") is not None if isinstance(mode, dict) else mode == "PodGroup"


class NamedGroup(Value, frozen=True):
    name: str = ""
    policy: GroupPolicy = GroupPolicy()


class SchedulingWorkloadSpec(Value, frozen=True):
    pod_groups: list[NamedGroup] = []


class SchedulingGroup(Value, frozen=True):
    """A pod's `spec.schedulingGroup`, from 1.36."""

    pod_group_name: str = ""


class WorkloadReference(Value, frozen=True):
    """A pod's `spec.workloadRef`, in 1.35. Each replica key makes a group of its own."""

    name: str = ""
    pod_group: str = ""
    pod_group_replica_key: str = ""


class SchedulingPodGroup(KubernetesObject, frozen=True):
    spec: Any = None

    def read_spec(self) -> PodGroupSpec:
        """Return the typed spec. A malformed one has no policy."""
        return read_field(self.spec, PodGroupSpec, PodGroupSpec())


class SchedulingWorkload(KubernetesObject, frozen=True):
    spec: Any = None

    def read_group(self, name: str) -> PodGroupSpec:
        """Return one of the groups that a Workload of 1.35 defines. An absent one has no policy."""
        groups = read_field(self.spec, SchedulingWorkloadSpec, SchedulingWorkloadSpec()).pod_groups
        return next((PodGroupSpec(group.policy) for group in groups if group.name == name), PodGroupSpec())
