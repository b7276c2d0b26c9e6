"""Workloads and pods with the status that a real cluster reports."""

from pathlib import Path

from tests.scheduler.builders import a_node, a_pod

REAL = Path(__file__).parents[2] / "data/real-1.36"
NODE = a_node("n1")
WITH_CLAIM = a_pod("web", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])


def edit(manifest, **parts):
    return manifest | {name: manifest.get(name, {}) | part for name, part in parts.items()}


def build(api_version, kind, name, **parts):
    return edit({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}}, **parts)


def build_workload(replicas, kind="Deployment", **spec):
    template = {"metadata": {"labels": {"app": "web"}}, "spec": a_pod("web", cpu="3")["spec"]}
    spec |= {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    return build("apps/v1", kind, "web", spec=spec)


def own(manifest, kind, name):
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": True}
    return edit(manifest, metadata={"ownerReferences": [owner]})


def build_rollout(**spec):
    sets = [own(edit(build_workload(1, "ReplicaSet"), metadata={"name": name}), "Deployment", "web") for name in "ab"]
    pods = own(a_pod("web-old", "3", nodeName="n1"), "ReplicaSet", "a"), own(a_pod("web-new", "3"), "ReplicaSet", "b")
    return [NODE, build_workload(1, **spec), *sets, *pods]


def report(pod, message, reason="Unschedulable"):
    condition = {"type": "PodScheduled", "status": "False", "reason": reason, "message": message}
    return edit(pod, status={"phase": "Pending", "conditions": [condition]})


PINNED = edit(WITH_CLAIM, spec={"nodeName": "n1"}, status={"phase": "Pending"})
