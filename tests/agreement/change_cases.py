"""Generates a small cluster around one workload, and a change to it or to something that it depends on."""

import random
from dataclasses import dataclass

from scheduler.engine.objects import merge_patch
from tests.what_if import manifests as build
from tests.what_if.admission_objects import policy

KINDS = (
    "Deployment", "StatefulSet", "DaemonSet", "UnitedDeployment", "Job", "ReplicaSet", "CloneSet",
    "AdvancedStatefulSet", "ReplicationController", "Pod", "CronJob",
)  # fmt: skip
SCALED_KINDS = ("Deployment", "StatefulSet", "ReplicaSet", "CloneSet", "UnitedDeployment")
ACTIONS = ("add", "scale", "patch", "delete", "drain")
KRUISE = "apps.kruise.io/v1alpha1"
HELM = {"metadata": {"annotations": {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "default"}}}
ANCHOR = build.budget("anchor", minAvailable=0)


@dataclass
class Case:
    """`manifest` is the object after the change, or the one that is deleted or drained."""

    objects: list
    action: str
    manifest: dict
    is_running: bool = True


def build_object(kind, name, version="v1", **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def build_workload(kind, name, replicas, cpu, is_adaptive=False, **spec):
    plain = build.deployment(name, replicas, cpu, **spec)
    match kind:
        case "Pod":
            return build.pod(name, cpu=cpu, labels={"app": name}, **spec)
        case "Job":
            return build.workload(kind, name, None, cpu, {"parallelism": replicas}, **spec)
        case "CronJob":
            job = {"spec": build_workload("Job", name, replicas, cpu, **spec)["spec"]}
            return build_object(kind, name, "batch/v1", spec={"schedule": "0 0 * * *", "jobTemplate": job})
        case "DaemonSet":
            return build.workload(kind, name, None, cpu, **spec)
        case "ReplicationController":
            return build_object(kind, name, spec=plain["spec"] | {"selector": {"app": name}})
        case "CloneSet":
            return plain | {"apiVersion": KRUISE, "kind": kind}
        case "AdvancedStatefulSet":
            return plain | {"apiVersion": "apps.kruise.io/v1beta1", "kind": "StatefulSet"}
        case "UnitedDeployment":
            inner = {"metadata": {"labels": {"app": name}}, "spec": build.deployment(name, None, cpu, **spec)["spec"]}
            topology = {
                "subsets": list_subsets("zone"),
                "scheduleStrategy": {"type": "Adaptive" if is_adaptive else "Fixed"},
            }
            fields = {"template": {"deploymentTemplate": inner}, "topology": topology}
            return build_object(kind, name, KRUISE, spec=plain["spec"] | fields)
    return plain | {"kind": kind}


def build_autoscaler(manifest, least, most):
    target = {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "name": manifest["metadata"]["name"]}
    spec = {"scaleTargetRef": target, "minReplicas": least, "maxReplicas": most}
    return build_object("HorizontalPodAutoscaler", target["name"], "autoscaling/v2", spec=spec)


def draw_policy(draw):
    """Return a policy and its binding."""
    expression, resource, operations = draw.choice(
        [
            ("false", "pods", ["CREATE"]),
            ("object.spec.containers.all(c, c.image == 'app:1')", "pods", ["CREATE", "UPDATE"]),
            ("!object.metadata.name.startsWith('new')", "pods", ["CREATE"]),
            ("params.allows", "pods", ["CREATE"]),
            ("!has(object.spec.replicas) || object.spec.replicas <= 4", "*", ["CREATE", "UPDATE"]),
            ("object.spec.replicas <= 4", "replicasets", ["CREATE", "UPDATE"]),
            ("oldObject.metadata.labels.app != 'app'", "pods", ["DELETE"]),
            ("!object.metadata.name.startsWith('app')", "pods/eviction", ["CREATE"]),
        ]
    )
    return policy(expression, resource, operations=operations)


def generate_ruled_case(seed):
    """Return a case with a policy, a Job's limits or an autoscaler, so that the engine's own rules decide."""
    draw, topic = random.Random(seed), ("policy", "Job", "autoscaler")[seed % 3]
    nodes = [build.node(name, name[0]) for name in ("a1", "a2", "b1")]
    others = build.running(build.deployment("other", 2, "500m"), "a1", "b1")
    kind = {"policy": draw.choice(KINDS[:9]), "Job": "Job", "autoscaler": draw.choice(SCALED_KINDS)}[topic]
    size = {"replicas": draw.randint(2, 4), "cpu": "1"}

    def vary(name="app", **changes):
        return build_workload(kind, name, **size | changes)

    app, node = vary(), draw.choice(nodes)
    changes = [("drain", node), ("delete", node)]
    if topic == "Job":
        rule = {
            "action": draw.choice(["Ignore", "FailJob", "Count"]),
            "onPodConditions": [{"type": "DisruptionTarget"}],
        }
        limits = draw.choice([{}, {"podFailurePolicy": {"rules": [rule]}}, {"podReplacementPolicy": "Failed"}])
        app, rules = merge_patch(app, {"spec": {"backoffLimit": draw.choice([0, 1, 6]), **limits}}), []
        changes.append(("add", build.deployment("new", 3, "3500m", priorityClassName="high")))
    elif topic == "autoscaler":
        rules = [build_autoscaler(app, draw.randint(1, 2), draw.choice([4, 6, 20]))]
        changes = [("scale", vary(replicas=replicas)) for replicas in (0, 1, 5, 20)]
        changes += [("patch", build_autoscaler(app, *bounds)) for bounds in ((1, 1), (5, 6), (20, 20))]
    else:
        rules = draw_policy(draw)
        changes += [("add", vary("new")), ("scale", vary(replicas=1)), ("scale", vary(replicas=5))]
        changes += [] if kind == "Job" else [("patch", vary(image="app:2"))]
    objects = [*nodes, build.priority_class("high", 9), *others, *rules, app]
    is_undecided = "params" in str(rules)  # only a settled edit doubts the pods that would be created without it too
    return Case(objects, *draw.choice(changes), is_running=draw.random() < 0.8 or is_undecided)


def list_subsets(prefix):
    terms = {zone: {"matchExpressions": [{"key": build.ZONE, "operator": "In", "values": [zone]}]} for zone in "ab"}
    return [{"name": f"{prefix}-{zone}", "nodeSelectorTerm": term} for zone, term in terms.items()]


def generate_case(seed):
    """Any 55 seeds in a row have every action for every kind."""
    draw, kind, action = random.Random(seed), KINDS[seed % len(KINDS)], ACTIONS[seed % len(ACTIONS)]
    nodes = [build.node(name, name[0], labels={"disk": "ssd"}) for name in ("a1", "a2", "b1")]
    needs, spec = draw.choice(
        [
            ([build.priority_class("high", 9)], {"priorityClassName": "high"}),
            (build.volume_and_claim("data", "ab"), build.mounting("data")),
            ([build_object("ServiceAccount", "app")], {"serviceAccountName": "app"}),
            ([build_object("RuntimeClass", "safe", "node.k8s.io/v1", handler="safe")], {"runtimeClassName": "safe"}),
            ([build.quota({"pods": draw.choice("459")})], {}),
            ([build.budget("app", minAvailable=draw.choice([1, 3]))], {}),
            (nodes[2:], {"nodeSelector": {"disk": "ssd", build.ZONE: "b"}}),
            (nodes[:1], build.spread("app")),
        ]
    )
    size = {"replicas": draw.randint(1, 4), "cpu": draw.choice("11135"), "is_adaptive": draw.random() < 0.5}

    def vary(name="app", **changes):
        return build_workload(kind, name, **size | spec | changes)

    target = draw.choice(nodes)
    limit = build_object("LimitRange", "small", spec={"limits": [{"type": "Container", "max": {"cpu": "500m"}}]})
    rule, binding = policy("false", "pods", operations=("CREATE",))
    patches = [
        merge_patch(target, {"metadata": {"labels": {"disk": "hdd"}}}),
        merge_patch(target, {"status": {"allocatable": {"cpu": draw.choice(["500m", "16"])}}}),
        merge_patch(target, {"spec": {"taints": [{"key": "k", "effect": draw.choice(["NoSchedule", "NoExecute"])}]}}),
    ]
    if kind not in ("Pod", "Job"):  # their pod specs are immutable
        patches += [vary(image="app:2"), vary(cpu="500m"), vary(cpu="9")]
    if kind == "Deployment":
        patches += [merge_patch(vary(image="app:2"), {"spec": {"strategy": {"type": "Recreate"}}})]
    if kind == "UnitedDeployment":
        patches += [merge_patch(vary(), {"spec": {"topology": {"subsets": list_subsets("new")}}})]
    low_quota = merge_patch(build.quota({"pods": draw.choice("139")}), {"metadata": {"name": "new"}})
    choices = {
        "add": [vary("new"), vary("new", cpu="9"), build.node("b2", "b", 8), low_quota, limit, binding],
        "scale": [vary(replicas=replicas) for replicas in (0, 1, 5, 13)],
        "patch": patches,
        "delete": [vary(), target, *needs, *needs],
        "drain": nodes,
    }
    others = build.running(build.deployment("other", 2, "500m"), "a1", "b1")
    objects = [*nodes, *(need for need in needs if need not in nodes), rule, *others, vary()]
    return Case(objects, action, draw.choice(choices[action]), is_running=draw.random() < 0.8)
