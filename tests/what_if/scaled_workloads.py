"""Manifests of a UnitedDeployment and of HorizontalPodAutoscalers."""

from tests.what_if.manifests import ZONE, deployment


def an_autoscaler(least):
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"scaleTargetRef": target, "minReplicas": least, "maxReplicas": 9}
    metadata = {"name": "web", "namespace": "default"}
    return {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata, "spec": spec}


def other(kind, version="example.com/v1", **spec):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}


HPA = other(
    "HorizontalPodAutoscaler", "autoscaling/v2", minReplicas=13, scaleTargetRef={"kind": "Deployment", "name": "web"}
)


def united(replicas):
    inner = deployment("web", None)["spec"]
    subsets = [
        {"name": zone, "nodeSelectorTerm": {"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]}}
        for zone in "ab"
    ]
    template = {"deploymentTemplate": {"metadata": {"labels": {"app": "web"}}, "spec": inner}}
    fields = {
        "replicas": replicas,
        "selector": inner["selector"],
        "template": template,
        "topology": {"subsets": subsets},
    }
    return other("UnitedDeployment", "apps.kruise.io/v1alpha1", **fields)


def autoscaler(low, status=None):
    manifest = other("HorizontalPodAutoscaler", "autoscaling/v2", **HPA["spec"] | {"minReplicas": low})
    manifest["spec"] |= {
        "maxReplicas": 9,
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
    }
    return manifest | {"metadata": {"name": "web", "namespace": "default"}, "status": status or {}}
