"""The table of the Kubernetes kinds that Podium knows, with functions to identify and decode their manifests."""

from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from functools import lru_cache
from typing import Any, cast

import msgspec

from scheduler.engine.credentials import clean_urls, has_urls
from scheduler.engine.objects.admission_policies import (
    LimitRange,
    MutatingAdmissionPolicy,
    MutatingAdmissionPolicyBinding,
    MutatingWebhookConfiguration,
    ResourceQuota,
    RuntimeClass,
    ServiceAccount,
    ValidatingAdmissionPolicy,
    ValidatingAdmissionPolicyBinding,
    ValidatingWebhookConfiguration,
)
from scheduler.engine.objects.autoscaling import HorizontalPodAutoscaler, PodMetrics
from scheduler.engine.objects.base import KubernetesObject, Manifest, ObjectKey, Opaque
from scheduler.engine.objects.definitions import DEFINITION, drop_schemas
from scheduler.engine.objects.events import Event
from scheduler.engine.objects.inert_kinds import CLUSTER_WIDE, INERT_KINDS
from scheduler.engine.objects.karpenter import POOL_LABEL, InstanceTypeCatalog, NodeClaim, NodeClass, NodePool
from scheduler.engine.objects.nodes import Node
from scheduler.engine.objects.pod_groups import SchedulingPodGroup, SchedulingWorkload
from scheduler.engine.objects.pods import Pod
from scheduler.engine.objects.resource import (
    DeviceClass,
    DeviceTaintRule,
    ResourceClaim,
    ResourceClaimTemplate,
    ResourceSlice,
)
from scheduler.engine.objects.storage import (
    CSIDriver,
    CSINode,
    CSIStorageCapacity,
    PersistentVolume,
    PersistentVolumeClaim,
    StorageClass,
    VolumeAttachment,
)
from scheduler.engine.objects.workloads import (
    AdvancedStatefulSet,
    CloneSet,
    ControllerRevision,
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    Namespace,
    PodDisruptionBudget,
    PriorityClass,
    ReplicaSet,
    ReplicationController,
    Service,
    StatefulSet,
    UnitedDeployment,
)
from scheduler.engine.patterns import compile_lazily

SPEC_DIGESTS_ANNOTATION = "podium.dev/spec-digests"
"""Has keyed digests of the spec that a reduced custom resource had, by which a release is known to change nothing."""
SENSITIVE_SPEC_ANNOTATION = "podium.dev/sensitive-spec"
"""Marks a custom resource of a release whose digests cover a sensitive value."""


@dataclass(frozen=True, slots=True)
class Kind:
    """The properties of one Kubernetes kind: its API group, names and typed class, and how Podium handles it.

    `name` is the kind under which objects are stored. It differs from `api_name` only where two groups share a kind.
    """

    name: str
    group: str
    plural: str
    type: type[KubernetesObject] = Opaque
    short: str = ""
    _: KW_ONLY
    api_name: str = ""
    versions: tuple[str, ...] = ("v1",)  # the preferred one first
    old_groups: tuple[str, ...] = ()
    is_namespaced: bool = True
    is_required: bool = False  # nothing can be simulated without its list
    is_optional: bool = False  # a cluster need not serve it
    is_supplementary: bool = False  # roles and dumps often lack it, so it is missed only where it could decide
    pod_annotation: str = ""  # shows that a pod uses a supplementary kind
    node_label: str = ""  # shows that a cluster uses a supplementary kind; without it, the kind is not missed
    is_named_by_pods: bool = False  # a pod that needs a missing object says so itself, so the kind is not missed
    is_for_admission: bool = False  # stored in part, and only a what-if verdict says that the input lacks it
    is_sample: bool = False  # a measurement, which cannot be watched and changes no verdict
    is_stored: bool = True  # false only for the placeholder of an unknown kind
    is_own: bool = False  # Podium defines it, so it is never requested from an API server
    sensitive: tuple[str, ...] = ()  # fields of its spec, besides those of every pod template

    is_workload: bool = False
    is_simulated: bool = False  # it has an entry in the controllers' dispatch table
    scales: bool = False  # through spec.replicas
    owns_pods: bool = False  # directly, not through other workloads
    has_template: bool = False  # spec.template is a pod template, and spec.selector a label selector
    has_revisions: bool = False  # it keeps its templates in ControllerRevisions
    immutable: tuple[str, ...] = ()  # fields of its spec

    @property
    def resource(self) -> str:
        """The name that kubectl and RBAC messages use, such as `deployments.apps`."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.versions[0]}" if self.group else self.versions[0]


def _build_kind(type_: type[KubernetesObject], group: str, plural: str, short: str = "", **options: Any) -> Kind:
    return Kind(type_.__name__, group, plural, type_, short, **options)


def _build_node_class(name: str, group: str, *versions: str, sensitive: tuple[str, ...] = ()) -> Kind:
    options: dict[str, Any] = {"versions": versions, "node_label": f"{group}/{name.lower()}", "sensitive": sensitive}
    return Kind(name, group, f"{name.lower()}es", NodeClass, **_KARPENTER | options)


_STORAGE, _DEVICES, _KRUISE = "storage.k8s.io", "resource.k8s.io", "apps.kruise.io"
_OLD: dict[str, Any] = {"old_groups": ("extensions",)}
_DRA: dict[str, Any] = {"versions": ("v1", "v1beta2", "v1beta1", "v1alpha3"), "is_optional": True}
_ONCE_BETA: dict[str, Any] = {"versions": ("v1", "v1beta1")}  # 1.16 serves only the second
_CRD: dict[str, Any] = {"versions": ("v1beta1", "v1alpha1"), "is_optional": True}
_SIMULATED: dict[str, Any] = {"is_workload": True, "is_simulated": True}
_POD_OWNER: dict[str, Any] = {**_SIMULATED, "owns_pods": True, "has_template": True}
_ADMISSION: dict[str, Any] = {"is_supplementary": True, "is_for_admission": True}
_REGISTERED: dict[str, Any] = {**_ADMISSION, "group": "admissionregistration.k8s.io", "is_namespaced": False}
_MUTATING: dict[str, Any] = {**_REGISTERED, "versions": ("v1", "v1beta1"), "is_optional": True}
_KARPENTER: dict[str, Any] = {
    "versions": ("v1", "v1beta1"),
    "is_namespaced": False,
    "is_optional": True,
    "is_supplementary": True,
    "node_label": POOL_LABEL,
}
_GROUPS: dict[str, Any] = {
    "group": "scheduling.k8s.io",
    "versions": ("v1beta1", "v1alpha3", "v1alpha2", "v1alpha1"),
    "is_optional": True,
    "is_supplementary": True,
    "is_named_by_pods": True,
}
_STATEFUL = ("selector", "serviceName", "podManagementPolicy")

TABLE = (
    _build_kind(Node, "", "nodes", "no", is_namespaced=False, is_required=True),
    _build_kind(Pod, "", "pods", "po", is_required=True),
    _build_kind(Namespace, "", "namespaces", "ns", is_namespaced=False),
    _build_kind(PersistentVolume, "", "persistentvolumes", "pv", is_namespaced=False),
    _build_kind(PersistentVolumeClaim, "", "persistentvolumeclaims", "pvc"),
    _build_kind(Service, "", "services", "svc"),
    _build_kind(ReplicationController, "", "replicationcontrollers", "rc", **_SIMULATED, scales=True, owns_pods=True),
    _build_kind(LimitRange, "", "limitranges", "limits"),
    _build_kind(ResourceQuota, "", "resourcequotas", "quota"),
    _build_kind(Event, "", "events"),
    _build_kind(UnitedDeployment, _KRUISE, "uniteddeployments", "ud", **_CRD, **_SIMULATED, scales=True),
    _build_kind(
        Deployment, "apps", "deployments", "deploy", **_OLD, **_SIMULATED, has_template=True, scales=True,
        immutable=("selector",),
    ),
    _build_kind(ReplicaSet, "apps", "replicasets", "rs", **_OLD, **_POD_OWNER, scales=True, immutable=("selector",)),
    _build_kind(
        StatefulSet, "apps", "statefulsets", "sts", **_OLD, **_POD_OWNER, scales=True, has_revisions=True,
        immutable=(*_STATEFUL, "volumeClaimTemplates"),
    ),
    _build_kind(
        AdvancedStatefulSet, _KRUISE, "statefulsets", "asts", api_name="StatefulSet", **_CRD, **_POD_OWNER,
        scales=True, has_revisions=True, immutable=_STATEFUL,
    ),
    _build_kind(
        CloneSet, _KRUISE, "clonesets", "clone", **_CRD, **_POD_OWNER, scales=True, has_revisions=True,
        immutable=("selector",),
    ),
    _build_kind(
        DaemonSet, "apps", "daemonsets", "ds", **_OLD, **_POD_OWNER, has_revisions=True, immutable=("selector",),
    ),
    _build_kind(
        Job, "batch", "jobs", **_POD_OWNER, immutable=("completions", "selector", "template", "completionMode"),
    ),
    _build_kind(CronJob, "batch", "cronjobs", "cj", **_ONCE_BETA, is_workload=True),
    _build_kind(ControllerRevision, "apps", "controllerrevisions", **_OLD),
    _build_kind(PodDisruptionBudget, "policy", "poddisruptionbudgets", "pdb", **_ONCE_BETA),
    _build_kind(PriorityClass, "scheduling.k8s.io", "priorityclasses", "pc", is_namespaced=False),
    _build_kind(SchedulingPodGroup, plural="podgroups", api_name="PodGroup", **_GROUPS),
    _build_kind(SchedulingWorkload, plural="workloads", api_name="Workload", **_GROUPS),
    _build_kind(RuntimeClass, "node.k8s.io", "runtimeclasses", **_ONCE_BETA, is_namespaced=False),
    _build_kind(StorageClass, _STORAGE, "storageclasses", "sc", is_namespaced=False),
    _build_kind(CSINode, _STORAGE, "csinodes", **_ONCE_BETA, is_namespaced=False),
    _build_kind(CSIDriver, _STORAGE, "csidrivers", **_ONCE_BETA, is_namespaced=False),
    _build_kind(CSIStorageCapacity, _STORAGE, "csistoragecapacities"),
    _build_kind(VolumeAttachment, _STORAGE, "volumeattachments", is_namespaced=False),
    _build_kind(DeviceClass, _DEVICES, "deviceclasses", **_DRA, is_namespaced=False),
    _build_kind(ResourceSlice, _DEVICES, "resourceslices", **_DRA, is_namespaced=False),
    _build_kind(ResourceClaim, _DEVICES, "resourceclaims", **_DRA),
    _build_kind(ResourceClaimTemplate, _DEVICES, "resourceclaimtemplates", **_DRA),
    _build_kind(DeviceTaintRule, _DEVICES, "devicetaintrules", **_DRA, is_namespaced=False),
    Kind(
        "WorkloadSpread", _KRUISE, "workloadspreads", **_CRD, is_supplementary=True,
        pod_annotation="apps.kruise.io/matched-workloadspread",
    ),
    Kind(
        "PodUnavailableBudget", "policy.kruise.io", "podunavailablebudgets", short="pub", **_CRD, is_supplementary=True,
        is_named_by_pods=True,
    ),
    _build_kind(
        HorizontalPodAutoscaler, "autoscaling", "horizontalpodautoscalers", "hpa", versions=("v2",),
        is_supplementary=True,
    ),
    _build_kind(
        PodMetrics, "metrics.k8s.io", "pods", versions=("v1beta1",), is_optional=True, is_supplementary=True,
        is_sample=True,
    ),
    _build_kind(ServiceAccount, "", "serviceaccounts", "sa", **_ADMISSION),
    _build_kind(MutatingWebhookConfiguration, plural="mutatingwebhookconfigurations", **_REGISTERED),
    _build_kind(ValidatingWebhookConfiguration, plural="validatingwebhookconfigurations", **_REGISTERED),
    _build_kind(ValidatingAdmissionPolicy, plural="validatingadmissionpolicies", **_REGISTERED, is_optional=True),
    _build_kind(
        ValidatingAdmissionPolicyBinding, plural="validatingadmissionpolicybindings", **_REGISTERED, is_optional=True,
    ),
    _build_kind(MutatingAdmissionPolicy, plural="mutatingadmissionpolicies", **_MUTATING),
    _build_kind(MutatingAdmissionPolicyBinding, plural="mutatingadmissionpolicybindings", **_MUTATING),
    _build_kind(NodePool, "karpenter.sh", "nodepools", **_KARPENTER),
    _build_kind(NodeClaim, "karpenter.sh", "nodeclaims", **_KARPENTER),
    _build_node_class("EC2NodeClass", "karpenter.k8s.aws", "v1", "v1beta1", sensitive=("userData",)),
    _build_node_class("AKSNodeClass", "karpenter.azure.com", "v1beta1", "v1alpha2"),
    _build_node_class("KWOKNodeClass", "karpenter.kwok.sh", "v1alpha1"),
    _build_node_class("NodeClass", "eks.amazonaws.com", "v1", sensitive=("advancedNetworking",)),  # a proxy's URL
    _build_kind(InstanceTypeCatalog, "podium.dev", "instancetypecatalogs", is_namespaced=False, is_own=True),
)  # fmt: skip
"""All known kinds. This table drives imports, API listing, the mirror, `podium dump`, masking and the workload
lists.
"""

_BY_NAME = {kind.name: kind for kind in TABLE}
_UNKNOWN = Kind("", "", "", is_stored=False)
STORED_KINDS = TABLE
LISTED_KINDS = tuple(kind for kind in STORED_KINDS if not kind.is_own)
"""The stored kinds that Podium requests from an API server."""
KINDS: dict[str, type[KubernetesObject]] = {kind.name: kind.type for kind in TABLE if kind.type is not Opaque}
"""The types of the kinds that the engine reads. Any other kind decodes to `Opaque`."""

CLUSTER_SCOPED = frozenset({*CLUSTER_WIDE, *(kind.name for kind in STORED_KINDS if not kind.is_namespaced)})
GROUPS: dict[str, tuple[str, ...]] = {kind.name: (kind.group, *kind.old_groups) for kind in STORED_KINDS}
"""The API groups of each stored kind: the current one, then those of old Kubernetes versions."""

_RENAMED = {(kind.group, kind.api_name): kind.name for kind in TABLE if kind.api_name}
_KNOWN_GROUPS = frozenset(group for groups in GROUPS.values() for group in groups)
_API_NAMES = frozenset(name for _, name in _RENAMED)
_BUILT_IN = compile_lazily(
    r"(admission|admissionregistration|apidiscovery|apiextensions|apiregistration|audit|auditregistration|authorization|"
    r"certificates|coordination|discovery|events|imagepolicy|kubeadm|meta|networking|node|rbac\.authorization|resource|"
    r"scheduling|settings|storage|storagemigration|(.+\.)?(apiserver|authentication|config|metrics))\.k8s\.io"
)
"""Kubernetes' own groups under k8s.io. Others there, such as autoscaling.k8s.io, come from add-ons."""


def get_kind(name: str) -> Kind:
    """Return the `Kind` with this name, or a blank placeholder if it is unknown."""
    return _BY_NAME.get(name, _UNKNOWN)


def is_custom_kind(name: str) -> bool:
    """Return whether a stored kind is neither in the table nor one of the built-in kinds that do nothing."""
    return name not in _BY_NAME and name not in INERT_KINDS


def is_custom_resource(api_version: str) -> bool:
    """Return whether the API group is one that a CustomResourceDefinition, rather than Kubernetes, provides."""
    group = api_version.rpartition("/")[0]
    return "." in group and not _BUILT_IN.fullmatch(group)


def is_unknown_resource(manifest: Manifest) -> bool:
    """Return whether an object is a custom resource that is not in the table. A patch may lack its `apiVersion`."""
    version, kind = str(manifest.get("apiVersion") or ""), str(manifest["kind"])
    if kind.endswith("List") and "items" in manifest:
        return False
    if not version:
        return is_custom_kind(kind) and kind not in _API_NAMES and kind != "Scenario"  # which is Podium's own
    group = version.rpartition("/")[0]
    return is_unknown_group(group) or (
        is_custom_resource(version) and group != "podium.dev" and kind_of(version, kind) not in _BY_NAME
    )


def is_unknown_group(group: str) -> bool:
    """Return whether an API group is neither Kubernetes' own nor that of a kind in the table."""
    return group not in _KNOWN_GROUPS and not _BUILT_IN.fullmatch(group)


def select_kinds(condition: Callable[[Kind], object]) -> tuple[str, ...]:
    """Return the names of the stored kinds that meet a condition, in the order of `TABLE`."""
    return tuple(kind.name for kind in STORED_KINDS if condition(kind))


@lru_cache(maxsize=1024)  # called for every owner reference of every pod
def kind_of(api_version: str, kind: str) -> str:
    """Return the kind name under which Podium stores objects of this apiVersion and kind.

    A known kind from a foreign API group gets the group as a suffix, as in `Job.batch.volcano.sh`.
    """
    group = api_version.rpartition("/")[0]
    if (name := _RENAMED.get((group, kind))) is not None:
        return name
    return f"{kind}.{group}" if group and group not in GROUPS.get(kind, (group,)) else kind


def api_kind(kind: str) -> str:
    """Convert Podium's name for a kind to the manifest's `kind` field, such as AdvancedStatefulSet to StatefulSet."""
    return get_kind(kind).api_name or kind.partition(".")[0]


class _Named(msgspec.Struct):
    name: str = ""
    namespace: str | None = None


class _Identified(msgspec.Struct):
    metadata: _Named


_identified = msgspec.json.Decoder(_Identified)


def decode(kind: str, manifest: dict[str, Any]) -> KubernetesObject:
    """Decode a manifest into its typed object. Raise `msgspec.ValidationError`, whose message has the path (`$.spec…`).

    The manifest may also be JSON in a `msgspec.Raw`, which spares large imports from building dicts.
    What the cluster reports, in a status or an Event, loses the credentials in its URLs, because answers quote it.
    """
    schema, field = KINDS.get(kind, Opaque), "message" if kind == "Event" else "status"
    is_raw = isinstance(manifest, msgspec.Raw)
    value: KubernetesObject = (
        msgspec.json.decode(cast(bytes, manifest), type=schema) if is_raw else msgspec.convert(manifest, schema)
    )
    if kind == DEFINITION:
        value = drop_schemas(cast(Opaque, value))
    if (reported := getattr(value, field, None)) is None or not has_urls(reported):
        return value
    cleaned = msgspec.convert({field: clean_urls(msgspec.to_builtins(reported))}, schema)
    return msgspec.structs.replace(value, **{field: getattr(cleaned, field)})


def key_of(kind: str, manifest: dict[str, Any]) -> ObjectKey:
    """Return a manifest's (kind, namespace, name). A namespaced object without a namespace is in "default"."""
    if isinstance(manifest, msgspec.Raw):
        named = _identified.decode(manifest).metadata
        return kind, "" if kind in CLUSTER_SCOPED else named.namespace or "default", named.name
    metadata = manifest.get("metadata") or {}
    namespace = "" if kind in CLUSTER_SCOPED else (metadata.get("namespace") or "default")
    return kind, namespace, metadata.get("name") or ""


def build_key(kind: str, namespace: str, name: str) -> ObjectKey:
    """Return an object's key. A log may name a namespace for a kind that its release took for a namespaced one."""
    return kind, "" if kind in CLUSTER_SCOPED else namespace, name


def identify_kind(manifest: dict[str, Any]) -> str:
    """Return the kind under which a manifest is stored. Its `kind` alone may also be that of a custom resource."""
    return kind_of(str(manifest.get("apiVersion") or ""), str(manifest.get("kind") or ""))


def identify_manifest(manifest: dict[str, Any]) -> ObjectKey:
    """Return the key under which a manifest with an `apiVersion` and a `kind` is stored."""
    return key_of(kind_of(manifest["apiVersion"], manifest["kind"]), manifest)


def identify(kind: str, one: KubernetesObject) -> ObjectKey:
    """Return a typed object's (kind, namespace, name). The namespace is "" for cluster-scoped kinds."""
    return kind, "" if kind in CLUSTER_SCOPED else one.metadata.namespace or "default", one.metadata.name


def owner_reference(kind: str, owner: KubernetesObject) -> Manifest:
    """Build the owner reference that marks `owner` as an object's controller."""
    return {
        "apiVersion": get_kind(kind).api_version,
        "kind": api_kind(kind),
        "name": owner.name,
        "uid": owner.uid or f"uid-{owner.namespace or 'default'}-{owner.name}",
        "controller": True,
        "blockOwnerDeletion": True,
    }
