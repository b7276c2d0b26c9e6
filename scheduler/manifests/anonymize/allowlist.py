"""The fields and well-known values that an anonymised object keeps. Fields that are not listed are dropped."""

import re

from scheduler.engine.admission.admission import DEFAULT_SCHEDULER_NAME, NAMESPACE_NAME_LABEL, SYSTEM_PRIORITIES
from scheduler.engine.admission.pod_security import DEFAULT_CAPABILITIES, ENFORCE, ENFORCE_VERSION
from scheduler.engine.autoscalers.cluster_autoscaler.node_groups import OWNER_KIND, OWNER_NAME
from scheduler.engine.autoscalers.cluster_autoscaler.scale_down_rules import SAFE_TO_EVICT, SCALE_DOWN_DISABLED
from scheduler.engine.autoscalers.karpenter.labels import OTHER_PROVIDERS, RESTRICTED_DOMAINS
from scheduler.engine.controllers.deployments import DESIRED_REPLICAS_ANNOTATION, MAX_REPLICAS_ANNOTATION, REVISION
from scheduler.engine.objects.karpenter import (
    CAPACITY_TYPE_LABEL,
    CAPACITY_TYPES,
    POOL_LABEL,
    SUPPLIED_TYPES,
    NodeClass,
)
from scheduler.engine.objects.karpenter_labels import AWS_DOMAIN, AWS_LABELS, ZONE_ID_LABEL
from scheduler.engine.objects.kinds import TABLE
from scheduler.engine.objects.pods import JOB_NAME_LABELS, JOB_UID_LABELS, MIRROR
from scheduler.engine.objects.pool_labels import POOL_LABELS
from scheduler.engine.objects.providers import COMPUTE_TYPE, PROVIDERS, ZONE_LABELS
from scheduler.engine.objects.storage import CLASS, IS_DEFAULT
from scheduler.engine.objects.uniteddeployment import RESERVED_LABEL, REVISION_LABEL, SUBSET_LABEL
from scheduler.engine.state.admin_access import ADMIN_ACCESS_LABEL
from scheduler.engine.state.do_not_disrupt import DO_NOT_DISRUPT
from scheduler.engine.state.unavailable_budgets import RELATED_BUDGET, TOTAL_REPLICAS, UNAVAILABLE_PREFIX
from scheduler.engine.values.endings import EXIT_CODE_ANNOTATION
from scheduler.engine.volumes import claims, zones
from scheduler.engine.volumes.csi import IN_TREE
from scheduler.engine.volumes.provisioner import PROVISIONED_BY
from scheduler.engine.volumes.provisioning import NO_PROVISIONER
from scheduler.engine.workloads.clone_set import INSTANCE_ID
from scheduler.engine.workloads.deletion_order import DELETION_COST
from scheduler.engine.workloads.indexes import INDEX_LABEL
from scheduler.engine.workloads.owned import SPECIFIED_DELETE
from scheduler.engine.workloads.pod_identity import HASH, POD_INDEX, POD_NAME, REVISION_HASH, TEMPLATE_GENERATION
from scheduler.manifests.importing.warnings import CREATED_BY_ITSELF, HOSTNAME


def _words(text: str, prefix: str = "") -> frozenset[str]:
    return frozenset(prefix + word for word in text.split())


# --- fields -----------------------------------------------------------------------------------------------------------

DISKS = _words(
    "csi gcePersistentDisk awsElasticBlockStore azureDisk azureFile cinder iscsi rbd portworxVolume vsphereVolume"
)
PARTS = DISKS | _words("""
    metadata spec status ownerReferences conditions taints images containers initContainers resources ports limits
    containerStatuses initContainerStatuses tolerations schedulingGates resourceClaims resourceClaimStatuses claims
    extendedResourceClaimStatus affinity nodeAffinity podAffinity podAntiAffinity required preference podAffinityTerm
    requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution nodeSelectorTerms
    matchExpressions matchFields selector labelSelector namespaceSelector topologySpreadConstraints overhead scheduling
    volumes emptyDir persistentVolumeClaim ephemeral volumeClaimTemplate volumeClaimTemplates claimRef source drivers
    allocatable allowedTopologies matchLabelExpressions nodeTopology template strategy updateStrategy rollingUpdate
    ordinals scaleStrategy statefulSetTemplate advancedStatefulSetTemplate cloneSetTemplate deploymentTemplate topology
    subsets subsetStatuses nodeSelectorTerm patch scheduleStrategy adaptive manualUpdate updateStatus
    jobTemplate scopeSelector image restartPolicyRules exitCodes state waiting hostPath local podFailurePolicy rules
    onPodConditions onExitCodes lastState terminated metrics resource target securityContext capabilities seccompProfile
    appArmorProfile windowsOptions os nfs cephfs fc flexVolume
    schedulingGroup workloadRef schedulingPolicy podGroups policy basic gang schedulingConstraints inPlaceUpdateStrategy
    persistentVolumeClaimRetentionPolicy ignoredPodSelector
""")
"""Fields that hold nested objects, or lists of them, which are anonymised recursively."""

PLAIN = _words("""
    generation observedGeneration creationTimestamp deletionTimestamp startTime lastTransitionTime controller phase type
    status unschedulable effect operator sizeBytes tolerationSeconds containerPort hostPort port protocol hostNetwork
    restartPolicy priority preemptionPolicy globalDefault weight maxSkew minDomains whenUnsatisfiable nodeAffinityPolicy
    nodeTaintsPolicy readOnly accessModes volumeMode volumeBindingMode count storageCapacity capacity maximumVolumeSize
    preventPodSchedulingIfMissing minCount
    replicas minReplicas maxReplicas readyReplicas availableReplicas updatedReplicas updatedReadyReplicas reservedPods
    progressDeadlineSeconds
    minReadySeconds revisionHistoryLimit podManagementPolicy podUpdatePolicy paused start reserveOrdinals partition
    maxSurge maxUnavailable minAvailable disruptionsAllowed parallelism completions suspend active succeeded failed
    terminationGracePeriodSeconds rescheduleCriticalSeconds unschedulableDuration reserveUnschedulablePods $patch
    unhealthyPodEvictionPolicy currentHealthy desiredHealthy expectedPods desiredNumberScheduled currentNumberScheduled
    updatedNumberScheduled numberReady numberAvailable currentReplicas activeDeadlineSeconds hostUsers schedule
    scopes scopeName action declaredFeatures backoffLimit backoffLimitPerIndex podReplacementPolicy attachRequired
    completionMode deletionGracePeriodSeconds timeAdded restartCount exitCode startedAt finishedAt qosClass
    attached
    averageUtilization desiredReplicas lastPodEventTime unschedulableLastSeconds gracePeriodSeconds
    privileged allowPrivilegeEscalation runAsNonRoot runAsUser procMount hostProcess hostPID hostIPC
    whenDeleted whenScaled persistentVolumeReclaimPolicy ready started signal
    disablePVCReuse enablePVCReuse updatedAvailableReplicas
    ttlSecondsAfterFinished maxFailedIndexes completedIndexes failedIndexes
    protectTotalReplicas unavailableAllowed currentAvailable desiredAvailable totalReplicas
""")
"""Fields that are copied if they hold what they should: a number, an amount, a time or one of `PLAIN_WORDS`."""

AMOUNTS = _words(
    "requests limits overhead podFixed capacity allocatable allocatedResources default defaultRequest max min "
    "maxLimitRequestRatio"
)
LABELS = _words("labels matchLabels nodeSelector")
KEYS = _words("key topologyKey topologyKeys matchLabelKeys mismatchLabelKeys")

REFERENCES = {
    field: sort
    for sort, fields in {
        "namespace": "namespace namespaces",
        "node": "nodeName nominatedNodeName nodeID",
        "machine": "providerID",
        "pod": "disruptedPods podsToDelete",
        "container": "containerName",
        "subset": "partitions",
        "uid": "uid",
        "scheduler": "schedulerName",
        "priorityclass": "priorityClassName",
        "runtimeclass": "runtimeClassName handler",
        "storageclass": "storageClassName",
        "attributes": "volumeAttributesClassName",
        "service": "serviceName",
        "podgroup": "podGroupName podGroup podGroupReplicaKey parentCompositePodGroupName",
        "pvc": "claimName",
        "pv": "volumeName persistentVolumeName",
        "driver": "driver provisioner attacher",
        "resourceclaim": "resourceClaimName",
        "resourceclaimtemplate": "resourceClaimTemplateName",
        "value": "currentRevision updateRevision updatedRevision",
    }.items()
    for field in fields.split()
}
"""Maps each field that holds names (for a mapping, as its keys) to the category of those names."""

NAMED = {
    **dict.fromkeys(("containers", "initContainers", "containerStatuses", "initContainerStatuses"), "container"),
    **dict.fromkeys(("resourceClaims", "resourceClaimStatuses", "claims"), "device"),
    **dict.fromkeys(("volumes", "metadata"), "volume"),  # of templates, only those of claims have a name that counts
    **dict.fromkeys(("subsets", "subsetStatuses"), "subset"),
    "schedulingGates": "gate",
    "drivers": "driver",
    "claimRef": "pvc",
    "workloadRef": "workload",
    "podGroups": "podgroup",
}
"""Maps each field whose nested objects have a `name` to the category of that name."""

DISK_NAMES = _words("volumeHandle volumeID pdName diskURI diskName shareName volumePath iqn pool image monitors")

# --- words that are Kubernetes' own -----------------------------------------------------------------------------------

CONDITIONS = _words("""
    Ready MemoryPressure DiskPressure PIDPressure NetworkUnavailable PodScheduled DisruptionTarget PodResizePending
    PodResizeInProgress Complete Failed Schedulable ReplicaFailure FailedScale FailureTarget SuccessCriteriaMet
    Progressing Suspended AbleToScale ScalingActive ScalingLimited ValidationSucceeded NodeClassReady
    NodeRegistrationHealthy Launched Registered Initialized Consolidatable Drifted
""")
REASONS = _words("""
    Unschedulable SchedulingGated PreemptionByScheduler Infeasible Deferred SchedulerError FailedCreate
    ProgressDeadlineExceeded ContainerCreating PodInitializing ErrImagePull ImagePullBackOff InvalidImageName
    CrashLoopBackOff CreateContainerConfigError CreateContainerError RunContainerError OOMKilled Error Completed Evicted
    OutOfcpu OutOfmemory OutOfpods NodeAffinity NodePorts UnexpectedAdmissionError TooManyReplicas
    LaunchFailed NodeNotFound NodeNotReady StartupTaintsExist KnownEphemeralTaintsExist ResourceNotRegistered
    RegistrationFailed AwaitingReconciliation
""")
_ENUM_VALUES = _words("""
    True False Unknown Always Never OnFailure PreemptLowerPriority SCTP TCP UDP Replace Delete Merge Retain Recycle
    Active Available Bound Lost Pending Released Running Succeeded Terminated Terminating InProgress Infeasible
    In NotIn Exists DoesNotExist Equal Gt Lt Gte Lte None NoExecute NoSchedule PreferNoSchedule
    DoNotSchedule ScheduleAnyway Honor Ignore AlwaysAllow IfHealthyBudget BestEffort Burstable Guaranteed
    OnDelete Recreate RollingUpdate OrderedReady Parallel InPlaceIfPossible InPlaceOnly Manual Fixed Adaptive BlueGreen
    Standard Surging Indexed NonIndexed TerminatingOrFailed Count FailIndex FailJob Restart RestartAllContainers
    Initialized ContainersReady PodReadyToStartContainers ConfigIssue
    ReadOnlyMany ReadWriteMany ReadWriteOnce ReadWriteOncePod Block Filesystem Immediate WaitForFirstConsumer
    BlockDevice CharDevice Directory DirectoryOrCreate File FileOrCreate Socket
    ClusterIP ExternalName LoadBalancer NodePort Localhost RuntimeDefault Unconfined Default Unmasked
    CrossNamespacePodAffinity NotBestEffort NotTerminating PriorityClass VolumeAttributesClass
    Container Pod PersistentVolumeClaim ContainerResource External Object Pods Resource Utilization Value AverageValue
    RestartAllContainersOnContainerExits UserNamespacesHostNetworkSupport
    WhenEmpty WhenEmptyOrUnderutilized Balanced Underutilized Empty
""")
PLAIN_WORDS = frozenset(map(str.lower, (*CONDITIONS, *_ENUM_VALUES, *CAPACITY_TYPES)))
OPERATIONS = _words("EVICT DELETE UPDATE RESIZE")
SECURITY_WORDS = {
    "capabilities": frozenset({*DEFAULT_CAPABILITIES, *_words("ALL NET_ADMIN NET_RAW SYS_ADMIN SYS_PTRACE IPC_LOCK")}),
    "os": _words("linux windows"),
}
"""The values that are kept in these fields. Others are replaced, because the API server accepts any text."""
NAMES = {
    "namespace": CREATED_BY_ITSELF,
    "scheduler": frozenset({DEFAULT_SCHEDULER_NAME}),
    "priorityclass": frozenset(SYSTEM_PRIORITIES),
    "driver": frozenset({NO_PROVISIONER, *(name for one in IN_TREE.values() for name in (one.plugin, one.driver))}),
    "disk": _words("rbd UNSPECIFIED"),
    "value": _words("true false on-completion linux windows amd64 arm64"),
    "ownerkind": _words("MachineSet MachinePool"),
    "instancetypecatalog": frozenset({SUPPLIED_TYPES, "observed"}),
}
POD_SECURITY_KEYS = (ENFORCE, ENFORCE_VERSION)
POD_SECURITY_VALUE = re.compile(r"privileged|baseline|restricted|latest|v1\.[0-9]{1,3}")
_PROVIDER_VALUES = {key: values for provider in PROVIDERS for key, values in provider.list_label_values().items()}
VALUES = {
    **{key: re.compile("|".join(values)) for key, values in _PROVIDER_VALUES.items()},
    zones.ZONE: re.compile("0"),  # Azure's machines outside any zone
    COMPUTE_TYPE: re.compile("auto|fargate"),
    **dict.fromkeys(POD_SECURITY_KEYS, POD_SECURITY_VALUE),
    CAPACITY_TYPE_LABEL: re.compile("|".join(CAPACITY_TYPES)),
    f"{AWS_DOMAIN}/capacity-reservation-type": re.compile("default|capacity-block"),
    f"{AWS_DOMAIN}/instance-size": re.compile("metal(-[0-9]{1,3}xl)?"),
    f"{AWS_DOMAIN}/instance-tenancy": re.compile("default|dedicated"),
}
"""The values that are kept for these labels, because Kubernetes or Karpenter gives them a meaning."""
RESOURCES = _words("""
    storage nodes aws.amazon.com/neuron aws.amazon.com/neuroncore habana.ai/gaudi vpc.amazonaws.com/efa
    vpc.amazonaws.com/pod-eni
""")
ZONE_KEYS = frozenset(
    {zones.ZONE, zones.OLD_ZONE, *ZONE_LABELS, *(one.zone_key for one in IN_TREE.values() if one.zone_key)}
)
NAMING_KEYS = {
    HOSTNAME: "node",
    "metadata.name": "node",
    NAMESPACE_NAME_LABEL: "namespace",
    POD_NAME: "pod",
    **dict.fromkeys(JOB_NAME_LABELS, "job"),
    **dict.fromkeys(JOB_UID_LABELS, "uid"),
    SUBSET_LABEL: "subset",
    POOL_LABEL: "nodepool",
    **{kind.node_label: kind.name.lower() for kind in TABLE if kind.type is NodeClass},
}
WELL_KNOWN_KEYS = frozenset().union(
    NAMING_KEYS,
    ZONE_KEYS,
    zones.LABELS,
    POD_SECURITY_KEYS,
    (HASH, REVISION_HASH, POD_INDEX, RESERVED_LABEL, REVISION_LABEL, INSTANCE_ID, SPECIFIED_DELETE),
    (INDEX_LABEL, TEMPLATE_GENERATION, ADMIN_ACCESS_LABEL),
    _words("app kubernetes.io/os kubernetes.io/arch nvidia.com/gpu CriticalAddonsOnly"),
    _words("name instance component version part-of managed-by", "app.kubernetes.io/"),
    _words("control-plane master worker", "node-role.kubernetes.io/"),
    _words("instance-type not-ready unreachable unschedulable network-unavailable", "node.kubernetes.io/"),
    _words("disk-pressure memory-pressure pid-pressure out-of-service windows-build", "node.kubernetes.io/"),
    _words("arch os instance-type", "beta.kubernetes.io/"),
    _words("capacity-type initialized registered unregistered disrupted", "karpenter.sh/"),
    AWS_LABELS,
    (ZONE_ID_LABEL, "node.cloudprovider.kubernetes.io/uninitialized", COMPUTE_TYPE),
    POOL_LABELS,
    _PROVIDER_VALUES,
    _words("ToBeDeletedByClusterAutoscaler DeletionCandidateOfClusterAutoscaler"),
)
"""Label and taint keys that are not anonymised.

They are listed individually, not by domain, because a key such as node-role.kubernetes.io/payroll can be private.
"""

KEY_PREFIXES = (
    *(f"{domain}/" for domain in (*RESTRICTED_DOMAINS, "readiness.k8s.io")),
    UNAVAILABLE_PREFIX,
    *(f"{role}-taint.cluster-autoscaler.kubernetes.io/" for role in ("startup", "status", "ignore")),
    *OTHER_PROVIDERS,
    *(prefix for provider in PROVIDERS if provider.makes_nodes for prefix in provider.label_prefixes),
)
KEY_SUFFIXES = ("not-ready", "uninitialized", "pool")
"""Other keys keep such a beginning or ending, by which autoscalers know a provider's labels or a start-up taint."""

NUMBER_ANNOTATIONS = frozenset(
    {DESIRED_REPLICAS_ANNOTATION, MAX_REPLICAS_ANNOTATION, REVISION, DELETION_COST, EXIT_CODE_ANNOTATION, INDEX_LABEL}
) | {TOTAL_REPLICAS}
NAME_ANNOTATIONS = {
    **dict.fromkeys((MIRROR, claims.BIND_COMPLETED, *IS_DEFAULT), "value"),
    **dict.fromkeys((DO_NOT_DISRUPT, SAFE_TO_EVICT, SCALE_DOWN_DISABLED), "value"),
    **dict.fromkeys(RELATED_BUDGET, "podunavailablebudget"),
    claims.SELECTED_NODE: "node",
    OWNER_KIND: "ownerkind",
    OWNER_NAME: "machineset",
    CLASS: "storageclass",
    PROVISIONED_BY: "driver",
}
