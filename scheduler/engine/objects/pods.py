"""The typed Pod object and its parts, with helpers that classify pods."""

from typing import Any

import msgspec

from scheduler.engine.objects.base import KubernetesObject, ResourceList, Value, get_controller
from scheduler.engine.objects.selectors import Affinity, TopologySpreadConstraint

_FINISHED = ("Succeeded", "Failed")
DEADLINE_EXCEEDED = "DeadlineExceeded"
RESIZE_PENDING = "PodResizePending"
MIRROR = "kubernetes.io/config.mirror"  # the annotation of a static pod
JOB_NAME_LABELS = ("batch.kubernetes.io/job-name", "job-name")
JOB_UID_LABELS = ("batch.kubernetes.io/controller-uid", "controller-uid")
DELETION_CAUSE, DELETED_BY = "podium.dev/deletion-cause", "podium.dev/deleted-by"
"""The annotations of a pod that the simulation has made Terminating: the `cause` and `by` of its `ObjectDeleted`."""
LEFT_TO_CONTROLLER = "podium.dev/left-to-controller"
"""Marks a pod that gets no copy when it is evicted, even while controllers are off."""
STAND_IN_LABEL = "podium.dev/stand-in"
"""Marks a workload, and its pods, that stands in for what an operator would create."""
COPIED = "podium.dev/copied"
"""Marks a pod that Podium has created again, in place of a controller that it does not know."""


class Toleration(Value, frozen=True):
    key: str | None = None
    operator: str | None = None
    value: str | None = None
    effect: str | None = None
    toleration_seconds: int | None = None


class ContainerPort(Value, frozen=True):
    container_port: int = 0
    host_port: int | None = None
    host_ip: str | None = msgspec.field(default=None, name="hostIP")
    protocol: str | None = None


class ResourceRequirements(Value, frozen=True):
    requests: ResourceList | None = None
    limits: ResourceList | None = None


class Container(Value, frozen=True):
    name: str = ""
    image: str | None = None
    resources: ResourceRequirements | None = None
    ports: list[ContainerPort] | None = None
    restart_policy: str | None = None
    restart_policy_rules: Any = None
    security_context: Any = None


class PodSchedulingGate(Value, frozen=True):
    name: str = ""


class PersistentVolumeClaimVolumeSource(Value, frozen=True):
    claim_name: str = ""
    read_only: bool | None = None


class Volume(Value, frozen=True):
    """A pod's volume. Only the PersistentVolumeClaim source is typed; the others remain plain mappings."""

    name: str = ""
    persistent_volume_claim: PersistentVolumeClaimVolumeSource | None = None
    ephemeral: dict[str, Any] | None = None
    csi: dict[str, Any] | None = None
    gce_persistent_disk: dict[str, Any] | None = None
    aws_elastic_block_store: dict[str, Any] | None = None
    azure_disk: dict[str, Any] | None = None
    azure_file: dict[str, Any] | None = None
    cinder: dict[str, Any] | None = None
    iscsi: dict[str, Any] | None = None
    rbd: dict[str, Any] | None = None
    portworx_volume: dict[str, Any] | None = None
    vsphere_volume: dict[str, Any] | None = None
    empty_dir: Any = None
    image: Any = None
    host_path: Any = None
    nfs: Any = None
    cephfs: Any = None
    fc: Any = None
    flex_volume: Any = None


class PodResourceClaim(Value, frozen=True):
    name: str = ""
    resource_claim_name: str | None = None
    resource_claim_template_name: str | None = None


class PodSpec(Value, frozen=True):
    containers: list[Container] | None = None
    init_containers: list[Container] | None = None
    node_name: str | None = None
    scheduler_name: str | None = None
    node_selector: dict[str, str] | None = None
    affinity: Affinity | None = None
    tolerations: list[Toleration] | None = None
    topology_spread_constraints: list[TopologySpreadConstraint] | None = None
    priority: int | None = None
    priority_class_name: str | None = None
    preemption_policy: str | None = None
    scheduling_gates: list[PodSchedulingGate] | None = None
    overhead: ResourceList | None = None
    resources: ResourceRequirements | None = None
    volumes: list[Volume] | None = None
    host_network: bool | None = None
    restart_policy: str | None = None
    resource_claims: list[PodResourceClaim] | None = None
    active_deadline_seconds: Any = None
    host_users: Any = None
    host_pid: Any = msgspec.field(default=None, name="hostPID")
    host_ipc: Any = msgspec.field(default=None, name="hostIPC")
    security_context: Any = None
    os: Any = None
    scheduling_group: Any = None
    workload_ref: Any = None
    termination_grace_period_seconds: Any = None
    service_account_name: Any = None


class PodCondition(Value, frozen=True):
    type: str = ""
    status: str = ""
    reason: str | None = None
    message: str | None = None
    last_transition_time: str | None = None


class ContainerExit(Value, frozen=True):
    exit_code: Any = None
    reason: Any = None
    finished_at: Any = None
    message: Any = None
    signal: Any = None
    started_at: Any = None


class ContainerState(Value, frozen=True):
    waiting: Any = None
    terminated: ContainerExit | list[Any] | str | int | float | bool | None = None


class ContainerStatus(Value, frozen=True):
    name: str = ""
    resources: ResourceRequirements | None = None
    allocated_resources: ResourceList | None = None
    # Accepts any JSON, as `Any` would, without keeping two dicts for every running container.
    state: ContainerState | list[Any] | str | int | float | bool | None = None
    last_state: ContainerState | list[Any] | str | int | float | bool | None = None
    restart_count: Any = None
    ready: Any = None
    started: Any = None


class PodStatus(Value, frozen=True):
    phase: str | None = None
    start_time: str | None = None
    nominated_node_name: str | None = None
    conditions: list[PodCondition] | None = None
    container_statuses: list[ContainerStatus] | None = None
    init_container_statuses: list[ContainerStatus] | None = None
    resource_claim_statuses: list[dict[str, Any]] | None = None
    extended_resource_claim_status: dict[str, Any] | None = None
    resources: Any = None
    allocated_resources: Any = None
    reason: Any = None
    message: Any = None
    qos_class: Any = None


class Pod(KubernetesObject, frozen=True):
    spec: PodSpec = PodSpec()
    status: PodStatus | None = None

    @property
    def key(self) -> str:
        """The pod's `namespace/name`, by which the scheduler identifies it."""
        return f"{self.metadata.namespace or 'default'}/{self.metadata.name}"

    @property
    def priority(self) -> int:
        return self.spec.priority or 0

    @property
    def node_name(self) -> str:
        return self.spec.node_name or ""

    @property
    def nominated_node_name(self) -> str:
        return (self.status.nominated_node_name if self.status else None) or ""

    @property
    def is_terminating(self) -> bool:
        return self.metadata.deletion_timestamp is not None

    @property
    def is_finished(self) -> bool:
        """Whether the phase is Succeeded or Failed. kube-scheduler's informer filters out such pods."""
        return self.status is not None and self.status.phase in _FINISHED


def uid_of(pod: Pod) -> str:
    """Return a pod's uid, or its `namespace/name` if it has none."""
    return pod.metadata.uid or pod.key


def is_active(pod: Pod) -> bool:
    return pod.metadata.deletion_timestamp is None and not pod.is_finished


def is_unassigned(pod: Pod) -> bool:
    return not pod.spec.node_name


def holds_spare_room(pod: Pod) -> bool:
    """Return whether the pod is a placeholder: it runs only the pause image, below priority 0, to be preempted."""
    if pod.priority >= 0 or not pod.spec.containers:
        return False
    images = (str(container.image).partition("@")[0].rpartition("/")[2] for container in pod.spec.containers)
    return all(image.partition(":")[0] in ("pause", "pause-amd64", "pause-arm64") for image in images)


def is_stopping(pod: Pod) -> bool:
    """Return whether the simulation has made the pod Terminating, or has resumed a real cluster's deletion."""
    return pod.metadata.deletion_timestamp is not None and DELETION_CAUSE in pod.annotations


def build_condition_patch(pod: Pod, condition: PodCondition) -> dict[str, Any]:
    """Return the merge patch that sets one of the pod's conditions, and keeps the others."""
    others = [old for old in (pod.status and pod.status.conditions) or () if old.type != condition.type]
    return {"status": {"conditions": msgspec.to_builtins([*others, condition])}}


def get_readiness(pod: Pod) -> bool | None:
    """Return whether the pod is active on a node and ready, or None if it runs there without a Ready condition."""
    phase = pod.status and pod.status.phase
    if not pod.spec.node_name or pod.metadata.deletion_timestamp is not None or phase in _FINISHED:
        return False
    if (condition := get_ready_condition(pod)) is not None:
        return condition.status == "True"
    return False if phase == "Pending" else None


def get_ready_condition(pod: Pod) -> PodCondition | None:
    for condition in (pod.status and pod.status.conditions) or ():
        if condition.type == "Ready":
            return condition
    return None


def get_pending_resize(pod: Pod) -> PodCondition | None:
    """Return the condition with which the kubelet has deferred a resize or found it infeasible, if it has."""
    for condition in (pod.status and pod.status.conditions) or ():
        if condition.type == RESIZE_PENDING and condition.status == "True":
            return condition
    return None


def count_restarts(pod: Pod) -> int:
    """Return how often the pod's containers have restarted, with its init containers."""
    status = pod.status or PodStatus()
    containers = (*(status.container_statuses or ()), *(status.init_container_statuses or ()))
    return sum(container.restart_count for container in containers if isinstance(container.restart_count, int))


def has_failed(pod: Pod) -> bool:
    return pod.status is not None and pod.status.phase == "Failed"


def is_static(pod: Pod) -> bool:
    """Return whether this is a static pod, which a kubelet runs from a file and the API server only mirrors."""
    return MIRROR in (pod.metadata.annotations or ()) or ((owner := get_controller(pod)) is not None and owner.is_node)


def is_daemon(pod: Pod) -> bool:
    """Return whether a DaemonSet of any API group controls the pod."""
    return (owner := get_controller(pod)) is not None and owner.kind == "DaemonSet"


def is_node_bound(pod: Pod) -> bool:
    """Return whether this is a static or DaemonSet pod, which belongs to its node and is never rescheduled
    elsewhere.
    """
    owner = get_controller(pod)
    return MIRROR in (pod.metadata.annotations or ()) or (
        owner is not None and (owner.is_node or owner.kind == "DaemonSet")
    )
