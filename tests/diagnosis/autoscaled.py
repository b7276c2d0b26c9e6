"""Autoscaled clusters with Pending pods, varied from the dumps of a real Karpenter."""

import gzip
import json
from functools import cache
from pathlib import Path

from scheduler.engine.clock import SECOND_US, parse_time, to_rfc3339
from scheduler.engine.objects import merge_patch
from tests.autoscaler_inputs import POOL, TYPE, ZONE, require

RECORDINGS = Path(__file__).parents[1] / "vectors" / "karpenter-loops"
ARCH, EKS = "kubernetes.io/arch", "eks.amazonaws.com/nodegroup"
FAMILY, CORES = "karpenter.k8s.aws/instance-family", "karpenter.k8s.aws/instance-cpu"
TAINT = {"key": "team", "value": "data", "effect": "NoSchedule"}
AT_MAXIMUM = "pod didn't trigger scale-up: 1 max node group size reached"


@cache
def _read(name):
    return gzip.decompress((RECORDINGS / f"diagnose-{name}.json.gz").read_bytes())


class Dump:
    """A recording. By default, three full nodes of the pool `general`, and two Pending pods of the Deployment `api`."""

    def __init__(self, name="limit-reached"):
        case = json.loads(_read(name))
        self.items, self.types, self.flags = case["cluster"]["items"], case["instanceTypes"], []
        self.now_us = max(parse_time(item["metadata"]["creationTimestamp"]) for item in self.items)

    def find(self, kind, prefix=""):
        return [item for item in self.items if item["kind"] == kind and item["metadata"]["name"].startswith(prefix)]

    def patch(self, kind, prefix, fields):
        for item in self.find(kind, prefix):
            item.update(merge_patch(item, fields))
        return self

    def drop(self, *kinds):
        self.items = [item for item in self.items if item["kind"] not in kinds]
        return self

    def add(self, *items):
        self.items += items
        return self

    def ago(self, seconds):
        return to_rfc3339(self.now_us - seconds * SECOND_US)

    def change_pool(self, limit=100, *requirements, **template):
        """Set the pool's limit, replace or add requirements, and drop the Events that the old pool caused."""
        (pool,) = self.find("NodePool", "general")
        entries = {entry["key"]: entry for entry in (*pool["spec"]["template"]["spec"]["requirements"], *requirements)}
        spec = {"limits": {"cpu": str(limit)}, "template": {"spec": {"requirements": [*entries.values()], **template}}}
        return self.drop("Event").patch("NodePool", "general", {"spec": spec})

    def add_pool(self, name, *requirements, labels=None, limit=100, **template):
        (pool,) = self.find("NodePool", "general")
        inner = {"metadata": {"labels": labels or {}}, "spec": {"requirements": list(requirements), **template}}
        spec = {"limits": {"cpu": str(limit)}, "template": inner}
        return self.add(merge_patch(pool, {"metadata": {"name": name}, "spec": spec, "status": {"resources": None}}))

    def change_pods(self, requests=None, **spec):
        if requests:
            (container,) = self.find("Pod", "api")[0]["spec"]["containers"]
            limits = {name: amount for name, amount in requests.items() if "/" in name}
            container = merge_patch(container, {"resources": {"requests": requests, "limits": limits}})
            spec["containers"] = [merge_patch(container, {"volumeMounts": None})]
        for kind in ("Deployment", "ReplicaSet"):
            self.patch(kind, "api", {"spec": {"template": {"spec": spec}}})
        return self.patch("Pod", "api", {"spec": spec})

    def add_device_plugin(self):
        """Let the DaemonSet `agent`, which tolerates every taint, run a device plugin."""
        for pod in (*self.find("Pod", "agent"), self.find("DaemonSet", "agent")[0]["spec"]["template"]):
            pod["spec"]["containers"][0]["image"] = "example.com/device-plugin:1"
        return self

    def scale(self, replicas):
        model = self.find("Pod", "api")[0]
        names = (f"{model['metadata']['generateName']}{number}" for number in range(replicas - 2))
        self.add(*(merge_patch(model, {"metadata": {"name": name, "uid": name}}) for name in names))
        for kind in ("Deployment", "ReplicaSet"):
            self.patch(kind, "api", {"spec": {"replicas": replicas}, "status": {"replicas": replicas}})
        return self

    def age(self, kind, prefix, seconds):
        for item in self.find(kind, prefix):
            item["metadata"]["creationTimestamp"] = self.ago(seconds)
            item["status"]["conditions"] = [
                found | {"lastTransitionTime": self.ago(seconds)} for found in item["status"]["conditions"]
            ]
        return self.report("Deployment", "web", "Clock", "The newest time in the input", "Warning")

    def report(self, kind, name, reason, message, severity="Normal"):
        """Add an Event for each object whose name starts with `name`, or for one that is gone."""
        version = "karpenter.sh/v1" if kind.startswith("Node") else "v1"
        for metadata in [item["metadata"] for item in self.find(kind, name)] or [{"name": name}]:
            about = {
                "apiVersion": version,
                "kind": kind,
                "name": metadata["name"],
                "namespace": metadata.get("namespace"),
            }
            fields = {"reason": reason, "message": message, "type": severity, "lastTimestamp": self.ago(0)}
            own = {"name": f"{metadata['name']}.{reason.lower()}", "namespace": "default"}
            self.add({"apiVersion": "v1", "kind": "Event", "metadata": own, "involvedObject": about, **fields})
        return self

    def refuse(self, message):
        return self.report("Pod", "api", "FailedScheduling", f"Failed to schedule pod, {message}", "Warning")

    def set_condition(self, kind, prefix, name, status, reason, message=""):
        for item in self.find(kind, prefix):
            new = {"type": name, "status": status, "reason": reason, "message": message}
            others = [found for found in item["status"]["conditions"] if found["type"] != name]
            item["status"]["conditions"] = [*others, new | {"lastTransitionTime": self.ago(0)}]
        return self

    def lose_zone(self, zone):
        for offering in (offering for found in self.types for offering in found["offerings"]):
            offering["available"] = offering["zone"] != zone
        return self

    def mount_volume(self, zone):
        modes, size = ["ReadWriteMany"], {"storage": "1Gi"}
        metadata = {"name": "data", "namespace": "default", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        claim = {"accessModes": modes, "resources": {"requests": size}, "volumeName": "disk"}
        volume = {"accessModes": modes, "capacity": size, "csi": {"driver": "disk.test", "volumeHandle": "1"}}
        volume["nodeAffinity"] = {
            "required": {"nodeSelectorTerms": [{"matchExpressions": [require(ZONE, "In", zone)]}]}
        }
        volume["claimRef"] = {"namespace": "default", "name": "data"}
        bound = {"apiVersion": "v1", "status": {"phase": "Bound"}}
        self.add(bound | {"kind": "PersistentVolumeClaim", "metadata": metadata, "spec": claim})
        self.add(bound | {"kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": volume})
        return self.change_pods(volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])

    def stop_autoscaler(self, image):
        template = {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "main", "image": image}]}}
        spec = {"replicas": 0, "selector": {"matchLabels": {"app": "a"}}, "template": template}
        metadata = {"name": "scaler", "namespace": "kube-system"}
        return self.add({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})

    def join_tainted(self):
        """Let the starting NodeClaim of `nominated-launching` register a node that keeps its startup taint."""
        (claim,), taint = self.find("NodeClaim", "batch"), {"key": "example.com/warming", "effect": "NoSchedule"}
        labels, status = claim["metadata"]["labels"] | {"karpenter.sh/registered": "true"}, claim["status"]
        node = {"metadata": {"name": "new", "uid": "new", "labels": None}, "spec": {"providerID": status["providerID"]}}
        node = merge_patch(self.find("Node")[0], node)
        self.add(merge_patch(node, {"metadata": {"labels": labels}, "spec": {"taints": [taint]}}))
        self.patch("NodeClaim", "batch", {"spec": {"startupTaints": [taint]}, "status": {"nodeName": "new"}})
        self.set_condition("NodeClaim", "batch", "Registered", "True", "Registered")
        message = 'StartupTaint "example.com/warming:NoSchedule" still exists'
        return self.set_condition("NodeClaim", "batch", "Initialized", "Unknown", "StartupTaintsExist", message)

    def fail_launch(self):
        self.patch("NodeClaim", "batch", {"status": {"providerID": None, "capacity": None, "allocatable": None}})
        self.patch("NodeClaim", "batch", {"metadata": {"labels": {TYPE: None}}})
        return self.set_condition("NodeClaim", "batch", "Launched", "Unknown", "LaunchFailed", "role not found")

    def use_group(self, maximum=None):
        """Hand the nodes to cluster-autoscaler as the group `general`."""
        self.drop("NodePool", "NodeClaim", "KWOKNodeClass", "Event")
        self.patch("Node", "", {"metadata": {"labels": {POOL: None, EKS: "general"}}})
        self.flags = [f"--node-group=general:0:{maximum}"] if maximum else []
        return self if maximum else self.report("Pod", "web", "ScaleDown", "deleting pod for node scale down")

    def write(self, folder, *, with_types=True):
        """Return the command line options that read this cluster."""
        (folder / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": self.items}))
        (folder / "types.json").write_text(json.dumps(self.types))
        types = ["--instance-types", str(folder / "types.json")] if with_types else []
        return ["-f", str(folder / "cluster.json"), *types, *self.flags]
