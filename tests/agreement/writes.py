"""Writes to the cluster of `rich_objects.yaml`. `tests/cluster/test_writes.py` confirms them on a real API server."""

from scheduler.engine.objects import merge_patch
from tests.cluster.random_writes import name_object
from tests.what_if.manifests import deployment, workload


def build(kind, **spec):
    return {"apiVersion": "v1", "kind": kind, "metadata": {}, "spec": spec}


def change_container(**fields):
    return {"containers": [APP | fields]}


def resize(size):
    return {"resources": {"requests": {"storage": size}}}


def expose(node_port):
    return {"type": "NodePort", "ports": [{"port": 80, "nodePort": node_port}]}


APP = {"name": "app", "image": "app:1", "args": ["run"], "resources": {"limits": {"cpu": "1"}}}
TOLERATION = {"key": "a", "operator": "Exists"}
POD = build("Pod", containers=[APP], tolerations=[TOLERATION], activeDeadlineSeconds=600)
GATED = build("Pod", containers=[APP], schedulingGates=[{"name": "wait"}], nodeSelector={"zone": "a"})
SERVICE, EXPOSED = build("Service", ports=[{"port": 80}]), build("Service", **expose(30010))
CLAIM = build("PersistentVolumeClaim", accessModes=["ReadWriteOnce"], storageClassName="fast", **resize("2Gi"))
SOURCE = {"dataSource": {"kind": "PersistentVolumeClaim", "name": "old"}}
BOUND = merge_patch(CLAIM, {"spec": {"volumeName": "disk"}})
WEB, JOB = deployment("web", 1), workload("Job", "web")
# A valid object, a change to its spec or with "metadata" to all of it, and a part of the refusal, if there is one.
CREATIONS = {
    "a RuntimeClass": (POD, {"runtimeClassName": "sandbox"}, ""),
    "a missing RuntimeClass": (POD, {"runtimeClassName": "absent"}, "not found"),
    "a missing ServiceAccount": (POD, {"serviceAccountName": "absent"}, "not found"),
    "the priority of its class": (POD, {"priorityClassName": "high", "priority": 1000}, ""),
    "another priority": (POD, {"priority": 5}, "must not be provided"),
    "overhead without a class": (POD, {"overhead": {"cpu": "1"}}, "RuntimeClass"),
    "empty overhead": (POD, {"overhead": {}}, "RuntimeClass"),
    "a restart policy that is dropped": (POD, change_container(restartPolicy="Sometimes"), ""),
    "a long sleep": (POD, change_container(lifecycle={"preStop": {"sleep": {"seconds": 31}}}), "preStop.sleep"),
    "an invalid prefix": (JOB, {"metadata": {"generateName": "a_b"}}, "generateName"),
    "a copied Job's selector": (JOB, {"selector": {"matchLabels": {"controller-uid": "old"}}}, "spec.selector"),
    "a limit per index without indexes": (JOB, {"backoffLimitPerIndex": 1}, "requires indexed"),
    "a mistyped field of a template": (WEB, {"template": {"spec": {"enableServiceLinks": "no"}}}, "enableServiceLinks"),
    "a taken node port": (SERVICE, expose(30011), "already allocated"),
    "a low node port": (SERVICE, expose(8080), "30000-32767"),
    "a taken cluster IP": (SERVICE, {"clusterIP": "10.96.0.9"}, "already allocated"),
    "a Service named with a digit": (SERVICE, {"metadata": {"name": "1a"}}, "DNS-1035"),
    "an empty claim": (CLAIM, resize("0"), "greater than zero"),
}
UPDATES = {
    "an image with another default pull policy": (POD, {"containers": [APP | {"image": "app:latest"}]}, ""),
    "a pod's defaults written out": (POD, {"dnsPolicy": "ClusterFirst", "enableServiceLinks": True}, ""),
    "another toleration": (POD, {"tolerations": [TOLERATION, TOLERATION | {"key": "b"}]}, ""),
    "a replaced toleration": (POD, {"tolerations": [TOLERATION | {"key": "b"}]}, "spec.tolerations"),
    "a shorter deadline": (POD, {"activeDeadlineSeconds": 60}, ""),
    "a longer deadline": (POD, {"activeDeadlineSeconds": 601}, "previous value"),
    "a pod's restart policy": (POD, {"restartPolicy": "Never"}, "pod updates"),
    "a new volume": (POD, {"volumes": [{"name": "tmp", "emptyDir": {}}]}, "pod updates"),
    "a new probe": (POD, change_container(readinessProbe={"tcpSocket": {"port": 80}}), "pod updates"),
    "no arguments": (POD, change_container(args=None), "pod updates"),
    "fewer nodes for a gated pod": (GATED, {"nodeSelector": {"disk": "ssd"}}, ""),
    "other nodes for a gated pod": (GATED, {"nodeSelector": {"zone": "b"}}, "only additions"),
    "a workload's finalizer": (WEB, {"metadata": {"finalizers": ["mine"]}}, "metadata.finalizers"),
    "a prefix that is no longer used": (WEB, {"metadata": {"generateName": "a_b"}}, ""),
    "no more node ports": (EXPOSED, {"type": "ClusterIP"}, ""),
    "an external name": (SERVICE, {"type": "ExternalName", "externalName": "example.com"}, ""),
    "no more cluster IP": (SERVICE, {"clusterIP": "None"}, "may not change once set"),
    "a move to a taken node port": (EXPOSED, expose(30011), "already allocated"),
    "a larger unbound claim": (CLAIM, resize("3Gi"), "bound claim"),
    "a claim's source": (CLAIM, SOURCE, "immutable"),
    "a source that stays in dataSourceRef": (merge_patch(CLAIM, {"spec": SOURCE}), {"dataSource": None}, ""),
    "a larger claim": (BOUND, resize("3Gi"), ""),
    "a smaller claim": (BOUND, resize("1Gi"), "can not be less"),
}
CASES = CREATIONS | UPDATES


def read_case(title):
    """Return the existing object or None, the written one, the patch between them, and the refusal."""
    manifest, change, refusal = CASES[title]
    valid = name_object(manifest, f"case-{list(CASES).index(title)}")
    patch = change if "metadata" in change else {"spec": change}
    return valid if title in UPDATES else None, merge_patch(valid, patch), patch, refusal
