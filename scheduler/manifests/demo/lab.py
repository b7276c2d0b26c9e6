"""The demo cluster for kubectl: four empty nodes in two zones. They differ in size, so that scores seldom tie."""

from scheduler.engine.clock import to_rfc3339
from scheduler.engine.objects.base import Manifest
from scheduler.engine.versions import DEFAULT_VERSION

LAB_NAME = "lab"
_NODES = (("node-1", "zone-a", 8), ("node-2", "zone-a", 4), ("node-3", "zone-b", 6), ("node-4", "zone-b", 2))


def build_lab_manifests(now_us: int) -> list[Manifest]:
    return [*(_build_node(name, zone, cores, now_us) for name, zone, cores in _NODES), _build_storage_class(now_us)]


def _build_storage_class(now_us: int) -> Manifest:
    annotations = {"storageclass.kubernetes.io/is-default-class": "true"}
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": "standard", "creationTimestamp": to_rfc3339(now_us), "annotations": annotations},
        "provisioner": "podium.dev/disk",
        "reclaimPolicy": "Delete",
        "volumeBindingMode": "WaitForFirstConsumer",
    }


def _build_node(name: str, zone: str, cores: int, now_us: int) -> Manifest:
    labels = {
        "beta.kubernetes.io/arch": "amd64",  # deprecated, but real nodes still get both
        "beta.kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "linux",
        "topology.kubernetes.io/zone": zone,
    }
    amounts = {"cpu": str(cores), "memory": f"{2 * cores}Gi", "ephemeral-storage": "100Gi", "pods": "110"}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "creationTimestamp": to_rfc3339(now_us), "labels": labels},
        "status": {
            "capacity": amounts,
            "allocatable": dict(amounts),
            "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady"}],
            "nodeInfo": {"kubeletVersion": f"v{DEFAULT_VERSION}"},
        },
    }
