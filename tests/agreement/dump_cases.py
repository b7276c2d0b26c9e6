"""Generates a cluster and changes that take time. How it ends depends on no tie, and on no order of pods."""

import random
from dataclasses import dataclass
from typing import Any

from scheduler.analysis.workloads.summaries import summarize_workloads
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.objects import merge_patch
from tests.agreement.run_entry_points import Change, delete, drain, set_readiness
from tests.what_if import manifests as build
from tests.what_if.scaled_workloads import united

Manifest = dict[str, Any]
EVENTS = ("release", "blocked release", "scale", "lose", "lose and recover", "drain", "delete", "terminate", "taint")


@dataclass
class Story:
    """`changes` are made one after another, a few steps apart. The `fix` comes once all has settled."""

    objects: list[Manifest]
    changes: list[Change]
    fix: list[Change]


def _generate_workload(draw, name):
    spec = {"terminationGracePeriodSeconds": draw.choice((0, 5, 30, 200))}
    spec["tolerations"] = [{"key": "repair", "operator": "Exists", "tolerationSeconds": 90, "effect": "NoExecute"}]
    fields = {"minReadySeconds": draw.choice((0, 0, 10))}
    kind, replicas = draw.choice(("Deployment", "Deployment", "StatefulSet", "DaemonSet")), draw.randint(1, 4)
    if kind == "Deployment":
        rolling = [build.rolling(*limits) for limits in ((1, 0), (0, 1), (2, 1))]
        fields |= draw.choice([*rolling, {"strategy": {"type": "Recreate"}}])
    elif kind == "StatefulSet":
        fields |= {"serviceName": name, "podManagementPolicy": draw.choice(("OrderedReady", "Parallel"))}
    return build.workload(kind, name, None if kind == "DaemonSet" else replicas, "100m", fields, **spec)


def _change_template(workload, spec):
    patch = {"template": {"spec": spec}}
    if workload["kind"] == "UnitedDeployment":
        patch = {"template": {"deploymentTemplate": {"spec": patch}}}
    return Change("patch", {name: workload[name] for name in ("apiVersion", "kind", "metadata")} | {"spec": patch})


def patch_node(name, **fields):
    return Change("patch", merge_patch({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}, fields))


def count_replicas(state):
    """Return each workload's ready and updated replicas."""
    counts = {}
    for key, summary in summarize_workloads(state).items():
        status = status_of(summary.members[key])
        updated = max(read_status_count(status, name) for name in ("updatedReplicas", "updatedNumberScheduled"))
        counts[key] = summary.ready, updated
    return counts


def generate_story(seed):
    draw = random.Random(seed)
    nodes = build.zoned_nodes(2, cpu=16)
    for node in nodes:
        node["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
    workloads = [_generate_workload(draw, name) for name in ("api", "db", "agent")]
    workloads += [united(draw.randint(2, 4))] if draw.random() < 0.3 else []
    story = Story([*nodes, *workloads], [], [])
    events = [EVENTS[seed % len(EVENTS)], *draw.sample(EVENTS, draw.randint(0, 1))]
    targets = zip(draw.sample(workloads, 2), draw.sample([nodes[0], nodes[2]], 2), strict=True)
    for event, (workload, node) in zip(events, targets, strict=False):
        name = node["metadata"]["name"]
        match event:
            case "release":
                story.changes.append(_change_template(workload, build.pod_spec("100m", "app:2")))
            case "blocked release":
                story.changes.append(_change_template(workload, {"nodeSelector": {"disk": "ssd"}}))
                story.fix = [patch_node(other, metadata={"labels": {"disk": "ssd"}}) for other in ("a2", "b2")]
            case "scale" if workload["kind"] != "DaemonSet":
                story.changes.append(Change("patch", merge_patch(workload, {"spec": {"replicas": draw.randint(0, 7)}})))
            case "lose" | "lose and recover":
                story.changes.append(set_readiness(name))
                story.fix += [set_readiness(name, "True")] if event == "lose and recover" else []
            case "drain" | "scale":
                story.changes.append(drain(name))
            case "delete" | "terminate":
                node["metadata"]["finalizers"] = ["karpenter.sh/termination"] if event == "terminate" else []
                story.changes.append(delete(node))
            case "taint":
                story.changes.append(patch_node(name, spec={"taints": [{"key": "repair", "effect": "NoExecute"}]}))
    return story
