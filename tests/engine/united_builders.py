"""Parts of UnitedDeployments and of the workloads in their subsets."""

from tests.engine.workload_world import SUBSET, a_template, a_united_deployment, a_workload

KINDS = ["cloneSet", "deployment", "statefulSet", "advancedStatefulSet"]
ALPHA = {"type": "InPlaceIfPossible", "partition": 2, "maxUnavailable": "20%", "paused": True}


def in_zone(name, zone, **more):
    expression = {"key": "zone", "operator": "In", "values": [zone]}
    return {"name": name, "nodeSelectorTerm": {"matchExpressions": [expression]}, **more}


def change_container(**fields):
    template = a_template()
    template["spec"]["containers"][0] |= fields
    return template


def an_orphan(kind="CloneSet", name="old-a", subset="a", namespace="default", replicas=2, **metadata):
    """A workload of its own, as somebody made it before there was a UnitedDeployment."""
    labels = {"app": "web", **({SUBSET: subset} if subset else {})}
    made = a_workload(kind, replicas, name, a_template(**labels), selector={"matchLabels": labels})
    version = "apps.kruise.io/v1beta1" if kind in ("CloneSet", "AdvancedStatefulSet") else "apps/v1"
    return {
        **made,
        "apiVersion": version,
        "metadata": {"name": name, "namespace": namespace, "labels": labels, **metadata},
    }


def with_strategy(version, strategy):
    manifest = a_united_deployment()
    manifest["apiVersion"] = f"apps.kruise.io/{version}"
    manifest["spec"]["template"]["cloneSetTemplate"]["spec"]["updateStrategy"] = strategy
    return manifest
