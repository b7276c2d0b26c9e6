"""Dumps that have a finding, and dumps that have none."""

from tests.diagnosis.objects import (
    HOUR,
    MOUNT,
    ago,
    assigned,
    attachment,
    bound_claim,
    budget,
    build,
    condition,
    deleted,
    event,
    exited,
    failed,
    merge,
    node,
    pod,
    unschedulable,
    waiting,
    workload,
)
from tests.engine.device_builders import USES_CLAIM, a_device_class, a_resource_claim, a_slice, a_taint_rule
from tests.scheduler.builders import a_claim, a_storage_class
from tests.what_if.admission_objects import policy

N1, N2 = node(), node("n2")
LOST = node("n1", condition("Ready", "Unknown", "NodeStatusUnknown"), taints=["node.kubernetes.io/unreachable"])
CORDONED = node(unschedulable=True)
OLD_CORDON = node(unschedulable=True, taints=[{"key": "node.kubernetes.io/unschedulable", "timeAdded": ago(HOUR)}])
SET, DEPLOYMENT = workload(), workload("Deployment")
BIG, CREATING = unschedulable(cpu="9"), waiting("ContainerCreating")
REVISION = "deployment.kubernetes.io/revision"
OLD, NEW = (
    merge(workload("ReplicaSet", f"web-{number}", owner=DEPLOYMENT), metadata={"annotations": {REVISION: number}})
    for number in "12"
)
ROLLING = [merge(DEPLOYMENT, metadata={"annotations": {REVISION: "2"}}), OLD, NEW]
RUNNER = build("example.com/v1", "Runner", "runner")
JOB = workload("Job", suspend=True, status={"conditions": [condition("Suspended", "True")]})
POOL = build(
    "karpenter.sh/v1",
    "NodePool",
    "general",
    namespace="",
    spec={"limits": {"cpu": "8"}},
    status={"resources": {"cpu": "8"}},
)
CNI = waiting("CrashLoopBackOff", name="cilium-abc", container=exited(1), hostNetwork=True)
WEBHOOK = (
    'failed calling webhook "a.test": Post "https://hook.default.svc:443/": no endpoints available for service "hook"'
)
QUOTA = "exceeded quota: team, requested: requests.cpu=1, used: requests.cpu=2, limited: requests.cpu=2"
SPREAD = {
    "topologySpreadConstraints": [
        {
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": {"app": "web"}},
        }
    ]
}
DONE = [
    {"name": "main", "state": {"terminated": {"exitCode": 0, "finishedAt": ago(HOUR)}}},
    {"name": "proxy", "state": {"running": {}}},
]
CLAIM = merge(
    a_claim("data", "disks"), metadata={"finalizers": ["kubernetes.io/pvc-protection"]}, status={"phase": "Pending"}
)
IMMEDIATE = a_storage_class("disks") | {"volumeBindingMode": "Immediate"}
UPDATED = workload(status={"updateRevision": "web-b", "currentRevision": "web-a", "replicas": 1})
PAIR = workload(replicas=2, pod_spec=BIG["spec"], status={"replicas": 1})
AWAITS_DEVICE = a_resource_claim() | {
    "status": {"allocation": {"devices": {"results": [{"device": "a", "bindingConditions": ["Attached"]}]}}}
}


def custom(kind, *conditions, owner=None, api_version="example.com/v1", name="web", spec=None, age=HOUR, **status):
    return build(api_version, kind, name, age, owner, spec=spec or {}, status={"conditions": list(conditions)} | status)


def autoscaler(*conditions):
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web"}, "maxReplicas": 1}
    return build("autoscaling/v2", "HorizontalPodAutoscaler", "web", spec=spec, status={"conditions": list(conditions)})


def stale(manifest):
    return merge(manifest, metadata={"labels": {"app": "web", "controller-revision-hash": "web-a"}})


CASES = {
    # Pods without a node
    "conflict": ([N1, BIG], "down", "conflict", "Node/n1"),
    "replicas behind a conflict": ([N1, PAIR, unschedulable("web-0", PAIR, cpu="9")], "down", "conflict", "Node/n1"),
    "no scheduler": ([N1, pod()], "down", "no-scheduler", "Scheduler/default-scheduler"),
    "crashing scheduler": (
        [N1, pod(), waiting("CrashLoopBackOff", name="kube-scheduler-n1", container=exited(1))],
        "down",
        "crash",
        "Pod/kube-scheduler-n1",
    ),
    "absent scheduler": ([N1, pod(age=5, schedulerName="other")], "down", "no-scheduler", "Scheduler/other"),
    "fits only here": ([N1, unschedulable()], "unexplained", "unknown", "Pod/web"),
    "old gate": ([N1, pod(schedulingGates=[{"name": "a"}])], "down", "gated", "Pod/web"),
    "only node is lost": ([LOST, unschedulable()], "down", "node-not-ready", "Node/n1"),
    "only node is cordoned": ([CORDONED, unschedulable()], "down", "node-cordoned", "Node/n1"),
    "start-up taint": (
        [node(taints=["node.cilium.io/agent-not-ready"]), unschedulable()],
        "down",
        "start-up-taint",
        "Node/n1",
    ),
    "agent that should remove a taint": (
        [node(taints=["node.cilium.io/agent-not-ready"]), unschedulable(), CNI],
        "down",
        "crash",
        "Pod/cilium-abc",
    ),
    "place of a pod with a finalizer": (
        [N1, unschedulable(cpu="3"), deleted(assigned("old", cpu="3"), finalizers=["a.test/b"])],
        "down",
        "finalizer",
        "Pod/old",
    ),
    "request from admission": (
        [N1, SET, merge(unschedulable("web-0", SET, cpu="9"), metadata={"annotations": {"vpaUpdates": "a"}})],
        "down",
        "mutated",
        "StatefulSet/web",
    ),
    "Pending pod of an old revision": (
        [N1, UPDATED, stale(unschedulable("web-0", SET, cpu="9"))],
        "down",
        "stale-revision",
        "StatefulSet/web",
    ),
    # Node autoscalers
    "pool limit": (
        [
            N1,
            BIG,
            POOL,
            event(
                BIG,
                "FailedScheduling",
                'Failed to schedule pod, all available instance types exceed limits for nodepool "general"',
            ),
        ],
        "down",
        "autoscaler-limit",
        "NodePool/general",
    ),
    "group limit": (
        [N1, BIG, event(BIG, "NotTriggerScaleUp", "pod didn't trigger scale-up: 1 max node group size reached")],
        "down",
        "autoscaler-limit",
        "Autoscaler/cluster-autoscaler",
    ),
    "backoff": (
        [N1, BIG, event(BIG, "NotTriggerScaleUp", "pod didn't trigger scale-up: 1 in backoff after failed scale-up")],
        "down",
        "scale-up-failed",
        "Autoscaler/cluster-autoscaler",
    ),
    "overdue node": (
        [N1, BIG, event(BIG, "TriggeredScaleUp", "pod triggered scale-up: [{a 1->2 (max: 4)}]", 1800)],
        "unexplained",
        "scale-up-failed",
        "NodeGroup/a",
    ),
    "nominated to a claim that fails": (
        [
            N1,
            BIG,
            event(BIG, "Nominated", "Pod should schedule on: nodeclaim/c", severity="Normal"),
            custom(
                "NodeClaim",
                condition("Launched", "Unknown", "LaunchFailed", age=5),
                name="c",
                api_version="karpenter.sh/v1",
            ),
        ],
        "down",
        "scale-up-failed",
        "NodeClaim/c",
    ),
    # Pods with a node
    "image": ([N1, waiting("ImagePullBackOff", age=5)], "down", "image-pull", "Pod/web"),
    "image's Event": (
        [
            N1,
            waiting("ImagePullBackOff"),
            event(CREATING, "Failed", 'Failed to pull image "a": a: not found', 60),
            event(CREATING, "Failed", "Error: ErrImagePull"),
        ],
        "down",
        "image-not-found",
        "Pod/web",
    ),
    "Secret": (
        [N1, waiting("CreateContainerConfigError", 'secret "db" not found')],
        "down",
        "missing-object",
        "Secret/db",
    ),
    "ConfigMap": (
        [N1, CREATING, event(CREATING, "FailedMount", 'configmap "c" not found')],
        "down",
        "missing-object",
        "ConfigMap/c",
    ),
    "addresses": (
        [N1, CREATING, event(CREATING, "FailedCreatePodSandBox", "failed to assign an IP address to container")],
        "down",
        "no-pod-address",
        "Node/n1",
    ),
    "unknown warning": ([N1, CREATING, event(CREATING, "Surprise", "of an add-on")], "down", "warning", "Pod/web"),
    "no Event": ([N1, CREATING], "unexplained", "not-ready", "Pod/web"),
    "memory": (
        [N1, waiting("CrashLoopBackOff", container=exited(137, "OOMKilled"))],
        "down",
        "out-of-memory",
        "Pod/web",
    ),
    "liveness": (
        [
            N1,
            waiting("CrashLoopBackOff", container=exited(137)),
            event(CREATING, "Unhealthy", "Liveness probe failed: x"),
        ],
        "down",
        "probe",
        "Pod/web",
    ),
    "between two crashes": ([N1, assigned(container=exited(1))], "stuck", "crash", "Pod/web"),
    "readiness": (
        [N1, assigned(ready=False), event(CREATING, "Unhealthy", "Readiness probe failed: x")],
        "down",
        "probe",
        "Pod/web",
    ),
    "readiness gate": (
        [N1, assigned(more=[condition("Ready", "False", "ReadinessGatesNotReady")])],
        "down",
        "readiness-gate",
        "Pod/web",
    ),
    "init container": (
        [
            N1,
            waiting("PodInitializing", status={"initContainerStatuses": [{"name": "wait", "state": {"running": {}}}]}),
        ],
        "down",
        "init",
        "Pod/web",
    ),
    "sidecar": (
        [N1, assigned(ready=False, status={"containerStatuses": DONE}, restartPolicy="Never")],
        "down",
        "sidecar",
        "Pod/web",
    ),
    "claim without a volume": (
        [N1, assigned(), merge(CLAIM, spec={"storageClassName": ""})],
        "stuck",
        "claim-unbound",
        "PersistentVolumeClaim/data",
    ),
    "paused": (
        [N1, merge(workload("Deployment", status={"replicas": 1}), spec={"paused": True}), OLD, assigned(owner=OLD)],
        "stuck",
        "rollout-held",
        "Deployment/web",
    ),
    "Job of another controller": (
        [N1, assigned("a"), workload("Job", status={}, managedBy="a.test/b")],
        "down",
        "no-controller",
        "Component/a.test/b",
    ),
    "device claim": (
        [N1, pod(resourceClaims=[{"name": "a", "resourceClaimTemplateName": "gpu"}])],
        "down",
        "claim-for-devices",
        "ResourceClaimTemplate/gpu",
    ),
    "tainted device": (
        [
            N1,
            a_device_class(),
            a_slice("n1", "a"),
            a_taint_rule(),
            a_resource_claim(),
            unschedulable(resourceClaims=USES_CLAIM),
        ],
        "down",
        "conflict",
        "DeviceTaintRule/broken",
    ),
    "command": (
        [
            N1,
            waiting(
                "CrashLoopBackOff",
                container={"lastState": {"terminated": {"exitCode": 128, "message": "executable file not found"}}},
            ),
        ],
        "down",
        "missing-command",
        "Pod/web",
    ),
    "pod with a replica's name": (
        [N1, SET, merge(assigned("web-0"), metadata={"labels": {"app": "b"}})],
        "down",
        "name-taken",
        "Pod/web-0",
    ),
    "pod whose ordinal the set does not need": (
        [N1, SET, merge(assigned("web-7"), metadata={"labels": {"app": "b"}})],
        "unexplained",
        "pods-missing",
        "StatefulSet/web",
    ),
    "Karpenter's annotation with a duration": (
        [
            merge(deleted(N1), metadata={"labels": {"karpenter.sh/nodepool": "general"}}),
            merge(assigned(), metadata={"annotations": {"karpenter.sh/do-not-disrupt": "48h"}}),
        ],
        "stuck",
        "do-not-disrupt",
        "Pod/web",
    ),
    "refused by another scheduler": (
        [N1, unschedulable(schedulerName="other")],
        "down",
        "other-scheduler",
        "Scheduler/other",
    ),
    "long grace period": (
        [N1, merge(deleted(assigned(), -HOUR), metadata={"deletionGracePeriodSeconds": 2 * HOUR})],
        "stuck",
        "grace-period",
        "Pod/web",
    ),
    "pod that a policy protects": (
        [OLD_CORDON, assigned(), *policy("false", "pods/eviction")],
        "stuck",
        "protected-pod",
        "Pod/web",
    ),
    "pod that comes back": (
        [OLD_CORDON, SET, assigned("web-0", SET, age=60, tolerations=[{"operator": "Exists"}])],
        "stuck",
        "returning-pod",
        "StatefulSet/web",
    ),
    "unknown runtime error": (
        [N1, CREATING, event(CREATING, "FailedCreatePodSandBox", "a: b: c: d: unknown")],
        "down",
        "failed-create-pod-sand-box",
        "Node/n1",
    ),
    "node with a finalizer": ([deleted(N2, finalizers=["a.test/b"]), N1, assigned()], "stuck", "finalizer", "Node/n2"),
    "on a lost node": ([LOST, assigned(ready=False)], "down", "node-not-ready", "Node/n1"),
    "on a missing node": ([N2, CREATING], "down", "node-missing", "Node/n1"),
    "old revision": (
        [N1, UPDATED, stale(waiting("ErrImagePull", name="web-0", owner=SET))],
        "down",
        "stale-revision",
        "StatefulSet/web",
    ),
    "resize": (
        [N1, assigned(more=[condition("PodResizePending", "True", "Infeasible")])],
        "stuck",
        "pod-resize",
        "Pod/web",
    ),
    "rejected": ([N1, RUNNER, failed("OutOfcpu", owner=RUNNER)], "down", "rejected", "Runner/runner"),
    "evicted without an owner": ([N1, failed("Evicted", "low on memory")], "stuck", "evicted", "Pod/web"),
    "evicted again and again": (
        [
            N1,
            SET,
            assigned("web-0", SET),
            *(failed("Evicted", "Usage of EmptyDir volume", name, SET, age=60) for name in "abc"),
        ],
        "stuck",
        "storage-limit",
        "StatefulSet/web",
    ),
    # Volumes
    "own volume": (
        [
            N1,
            N2,
            *ROLLING,
            *bound_claim(),
            assigned("old", OLD, nodeName="n2", **MOUNT),
            waiting("ContainerCreating", "", "new", NEW, age=5, **MOUNT),
        ],
        "stuck",
        "rollout-deadlock",
        "Deployment/web",
    ),
    "shared volume": (
        [N1, N2, *bound_claim(), assigned("other", nodeName="n2", **MOUNT), waiting("ContainerCreating", **MOUNT)],
        "down",
        "multi-attach",
        "PersistentVolumeClaim/data",
    ),
    "volume on a lost node": (
        [
            LOST,
            N2,
            *bound_claim(),
            deleted(assigned("old", **MOUNT)),
            waiting("ContainerCreating", nodeName="n2", **MOUNT),
        ],
        "down",
        "node-not-ready",
        "Node/n1",
    ),
    "stale attachment": (
        [N1, *bound_claim(), attachment("gone", attached=True), waiting("ContainerCreating", **MOUNT)],
        "down",
        "stale-attachment",
        "VolumeAttachment/to-gone",
    ),
    "attach error": (
        [
            N1,
            *bound_claim(),
            attachment("n1", attachError={"message": "denied"}),
            waiting("ContainerCreating", **MOUNT),
        ],
        "down",
        "attach-error",
        "PersistentVolume/disk",
    ),
    "no provisioner": ([N1, IMMEDIATE, CLAIM, unschedulable(**MOUNT)], "down", "no-provisioner", "StorageClass/disks"),
    "failed provisioning": (
        [N1, IMMEDIATE, CLAIM, unschedulable(**MOUNT), event(CLAIM, "ProvisioningFailed", "no quota")],
        "down",
        "claim-failed",
        "PersistentVolumeClaim/data",
    ),
    "failed provisioning while the scheduler waits": (
        [
            N1,
            a_storage_class("disks"),
            merge(CLAIM, metadata={"annotations": {"volume.kubernetes.io/selected-node": "n1"}}),
            pod(**MOUNT),
            event(CLAIM, "ProvisioningFailed", "no quota"),
        ],
        "down",
        "claim-failed",
        "PersistentVolumeClaim/data",
    ),
    "deleted claim in use": (
        [N1, deleted(bound_claim()[0]), bound_claim()[1], assigned(**MOUNT)],
        "stuck",
        "claim-in-use",
        "PersistentVolumeClaim/data",
    ),
    # Nodes
    "pressure": ([node("n1", condition("DiskPressure", "True")), assigned()], "stuck", "DiskPressure", "Node/n1"),
    "drain": (
        [CORDONED, N2, SET, assigned("web-0", SET), budget(minAvailable=1)],
        "stuck",
        "budget",
        "PodDisruptionBudget/keep",
    ),
    "drain behind a crashing replica": (
        [CORDONED, N2, assigned("a"), waiting("CrashLoopBackOff", name="b", nodeName="n2"), budget(minAvailable=1)],
        "down",
        "crash",
        "Pod/b",
    ),
    "two budgets": (
        [CORDONED, assigned(), budget("a", minAvailable=0), budget("b", minAvailable=0)],
        "stuck",
        "overlapping-budgets",
        "PodDisruptionBudget/a",
    ),
    "removal that never ends": ([deleted(N2), N1, assigned()], "unexplained", "node-removal", "Node/n2"),
    # Workloads
    "quota": ([N1, assigned("a"), SET, event(SET, "FailedCreate", QUOTA)], "down", "refused", "ResourceQuota/team"),
    "webhook without pods": (
        [
            N1,
            assigned("a"),
            SET,
            event(SET, "FailedCreate", WEBHOOK),
            workload("Deployment", "hook", 0),
            build("v1", "Service", "hook", spec={"selector": {"app": "hook"}, "ports": [{"port": 443}]}),
        ],
        "down",
        "scaled-to-zero",
        "Deployment/hook",
    ),
    "no controller": (
        [N1, assigned("a"), workload("Deployment", status={})],
        "down",
        "no-controller",
        "Component/kube-controller-manager",
    ),
    "silently missing": ([N1, assigned("a"), SET], "unexplained", "pods-missing", "StatefulSet/web"),
    "pods left out": ([N1, workload(status={"replicas": 1})], "unexplained", "pods-missing", "StatefulSet/web"),
    "stopped rollout": ([N1, UPDATED, stale(assigned("web-0", SET))], "unexplained", "rollout", "StatefulSet/web"),
    "failed Job": (
        [N1, assigned("a"), workload("Job", status={"conditions": [condition("Failed", "True")]})],
        "down",
        "job-failed",
        "Job/web",
    ),
    "autoscaler without metrics": (
        [N1, assigned(), autoscaler(condition("ScalingActive", "False", "FailedGetResourceMetric"))],
        "stuck",
        "hpa",
        "HorizontalPodAutoscaler/web",
    ),
    # Custom resources and deletions
    "queued Job": (
        [N1, assigned("a"), JOB, custom("Workload", condition("QuotaReserved", "False", "Pending", age=5), owner=JOB)],
        "stuck",
        "custom-resource",
        "Workload/web",
    ),
    "operator's Event": (
        [N1, assigned(), custom("Database", phase="Pending"), event(custom("Database"), "NoLicence", "expired")],
        "stuck",
        "custom-resource",
        "Database/web",
    ),
    "operator that does nothing": (
        [N1, assigned("a"), custom("Rollout", spec={"replicas": 2, "template": {"metadata": {"labels": {"a": "b"}}}})],
        "unexplained",
        "custom-resource",
        "Rollout/web",
    ),
    "terminating without a reason": ([N1, deleted(assigned())], "unexplained", "terminating", "Pod/web"),
    "namespace": (
        [
            N1,
            assigned(),
            deleted(
                build(
                    "v1",
                    "Namespace",
                    "old",
                    namespace="",
                    status={"conditions": [condition("NamespaceDeletionDiscoveryFailure", "True")]},
                )
            ),
        ],
        "stuck",
        "terminating",
        "Namespace/old",
    ),
}
QUIET = {
    "running": ([N1, SET, assigned("web-0", SET, container=exited(1, age=HOUR)), budget(maxUnavailable=1)], []),
    "completed": (
        [
            N1,
            assigned(phase="Succeeded", ready=False),
            workload("Job", status={"conditions": [condition("Complete", "True")]}),
        ],
        [],
    ),
    "replicas behind a starting pod": (
        [N1, workload(replicas=2), waiting("ContainerCreating", name="web-0", owner=SET, age=5)],
        ["waiting"],
    ),
    "device that is being attached": (
        [N1, a_device_class(), a_slice("n1", "a"), AWAITS_DEVICE, pod(age=60, resourceClaims=USES_CLAIM)],
        ["waiting"],
    ),
    "shutting down": ([N1, deleted(assigned(), age=-20)], ["waiting"]),
    "old warning": ([N1, assigned(), event(CREATING, "FailedMount", "once")], []),
    "admitted gang": ([N1, assigned(), custom("PodGroup", condition("Unschedulable", "True"), phase="Running")], []),
    "idle scaler": (
        [N1, assigned(), custom("ScaledObject", condition("Ready", "True"), condition("Active", "False"))],
        [],
    ),
    "unused claim": ([N1, assigned(), a_storage_class("disks"), CLAIM], ["note"]),
    "daemon kept off a node": (
        [N1, node("n2", taints=["team"]), workload("DaemonSet"), assigned(owner=workload("DaemonSet"))],
        ["note"],
    ),
    "bunched": ([N1, N2, workload(replicas=2), *(assigned(name, SET, **SPREAD) for name in "ab")], ["note"]),
    "bunched on the only node": ([N1, workload(replicas=2), *(assigned(name, SET, **SPREAD) for name in "ab")], []),
    "new gate": ([N1, pod(age=3, schedulingGates=[{"name": "a"}])], ["waiting"]),
    "suspended": ([N1, assigned("a"), JOB], ["note"]),
    "new pod": ([N1, pod(age=3)], ["waiting"]),
    "starting": ([N1, waiting("ContainerCreating", age=20)], ["waiting"]),
    "warming up": (
        [N1, assigned(ready=False, age=40), event(CREATING, "Unhealthy", "Readiness probe failed: x")],
        ["waiting"],
    ),
    "pulling": (
        [N1, waiting("ContainerCreating", age=500), event(CREATING, "Pulling", "big", 490, "Normal")],
        ["waiting"],
    ),
    "joining node": ([N1, assigned(), node("n2", condition("Ready", "False", age=30), age=30)], ["waiting"]),
    "new cordon": (
        [
            node(unschedulable=True, taints=[{"key": "node.kubernetes.io/unschedulable", "timeAdded": ago(30)}]),
            assigned(),
        ],
        ["waiting"],
    ),
    "replaced pod": (
        [N1, SET, assigned("web-0", SET), failed("Evicted", name="gone", owner=SET, age=2 * HOUR)],
        ["note"],
    ),
    "strict budget": ([N1, assigned(), budget(minAvailable=1)], ["note"]),
    "partition": (
        [
            N1,
            merge(UPDATED, spec={"updateStrategy": {"rollingUpdate": {"partition": 1}}}),
            stale(assigned("web-0", SET)),
        ],
        ["note"],
    ),
}
