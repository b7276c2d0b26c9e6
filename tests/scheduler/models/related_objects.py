"""A cluster with every relation, and with namesakes and missing targets that a wrong join would confuse."""

from scheduler.engine.objects import get_kind, merge_patch
from scheduler.engine.objects.uniteddeployment import SUBSET_LABEL
from tests.engine.workload_world import a_united_deployment, a_workload
from tests.scheduler.builders import a_cluster, a_pod


def refer_to(owner):
    kind, name = owner.split("/")
    version = get_kind(kind).api_version or "example.com/v1"
    return [{"apiVersion": version, "kind": kind, "name": name, "uid": f"uid-{name}", "controller": True}]


def set_owner(manifest, owner):
    return merge_patch(manifest, {"metadata": {"ownerReferences": refer_to(owner)}})


def build_workload(kind, name, **metadata):
    return merge_patch(a_workload(kind, 1, name), {"apiVersion": "apps/v1", "metadata": metadata})


def create_related_cluster(name):
    """`node-0` and `node-2` are in `zone-0`, and the latter has no pod."""
    objects = [
        build_workload("Deployment", "web"),
        set_owner(build_workload("ReplicaSet", "web-1"), "Deployment/web"),
        set_owner(a_pod("web-a", nodeName="node-0"), "ReplicaSet/web-1"),
        set_owner(a_pod("web-b"), "ReplicaSet/web-1"),
        build_workload("StatefulSet", "web-1"),
        build_workload("ReplicaSet", "web-1", namespace="shop"),
        set_owner(a_pod("shop-a", namespace="shop", nodeName="node-1"), "ReplicaSet/web-1"),
        a_united_deployment(kind="deployment"),
        set_owner(build_workload("Deployment", "ud-a", labels={SUBSET_LABEL: "a"}), "UnitedDeployment/ud"),
        set_owner(build_workload("ReplicaSet", "ud-a-1"), "Deployment/ud-a"),
        set_owner(a_pod("united", nodeName="node-0"), "ReplicaSet/ud-a-1"),
        set_owner(a_pod("lost", nodeName="gone"), "StatefulSet/gone"),
    ]
    return a_cluster(nodes=3, pods=0, bound=0, name=name, more=objects, settings={"controllers": False})


def list_names(rows):
    return " ".join(sorted(row.name for row in rows))
