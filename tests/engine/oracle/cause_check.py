"""Builds a random cluster from a seed, and checks the cause of its Pending pod with the plain filters."""

import random
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from msgspec import structs

from scheduler.engine.admission.admission import admit_all
from scheduler.engine.cluster.state import ClusterState
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.conflict import Conflict, find_blocker, find_conflict
from scheduler.engine.framework.failures import Figure
from scheduler.engine.objects import Node, Pod, decode
from scheduler.engine.values.requests import node_allocatable, pod_requests
from tests.engine.builders import a_node, a_pod
from tests.engine.oracle.node_resources_fit import used
from tests.engine.oracle.twins import PROFILE, told, world_of
from tests.engine.oracle.world import World
from tests.engine.storage_builders import a_claim, a_csi_node, a_volume, using

Manifest = dict[str, Any]
HOSTNAME, GPU, REQUIRED = "kubernetes.io/hostname", "example.com/gpu", "requiredDuringSchedulingIgnoredDuringExecution"
APPS, ZONES = ("web", "db", "cache"), "abc"
PORT = [{"containerPort": 80, "hostPort": 80}]
CHANGES: dict[str, Manifest] = {
    "minDomains": {"min_domains": None},
    "nodeAffinityPolicy": {"node_affinity_policy": "Honor"},
    "nodeTaintsPolicy": {"node_taints_policy": "Honor"},
}
SCOPE = re.compile(
    r"(?i)\b(?:all (\d+)|the (\d+)|(both)|the (only)) (eligible |selected )?(?:`([^`]+)` )?nodes?\b"
    r"( with| where| that| in the zone)?"
)


def draw_node(chance: random.Random, name: str) -> Manifest:
    labels = {HOSTNAME: name, "pool": chance.choice("xxy"), "zone": chance.choice(ZONES), "disk": "ssd"}
    return a_node(
        name,
        labels={key: value for key, value in labels.items() if key == HOSTNAME or chance.random() < 0.9},
        taints=[{"key": chance.choice(["team", "ml"]), "effect": "NoSchedule"}] * (chance.random() < 0.2),
        unschedulable=chance.random() < 0.1,
        cpu=chance.choice(["2", "4", "4", "8"]),
        memory=chance.choice(["4Gi", "8Gi"]),
        pods=chance.choice(["110", "110", "110", "2"]),
        allocatable={GPU: chance.choice("12")} if chance.random() < 0.3 else {},
    )


def draw_term(chance: random.Random) -> Manifest:
    selector = {"matchLabels": {"app": chance.choice(APPS)}}
    return {"topologyKey": chance.choice([HOSTNAME, "zone"]), "labelSelector": selector}


def draw_pod(chance: random.Random, name: str, node: str | None, **spec: Any) -> Manifest:
    requests = {"cpu": chance.choice(["100m", "500m", "1", "2", "3"]), "memory": chance.choice(["1Gi", "1Gi", "5Gi"])}
    requests |= {GPU: chance.choice("112")} if chance.random() < 0.15 else {}
    if chance.random() < (0.1 if node else 0.3):
        spec["affinity"] = spec.get("affinity", {}) | {"podAntiAffinity": {REQUIRED: [draw_term(chance)]}}
    ports, labels = PORT * (chance.random() < 0.2), {"app": chance.choice(APPS)}
    pod = a_pod(name, node=node, labels=labels, requests=requests, ports=ports, **spec)
    if chance.random() < 0.6:
        kind = chance.choice(["StatefulSet", "StatefulSet", "DaemonSet"]) if node else "StatefulSet"
        owner = {"apiVersion": "apps/v1", "kind": kind, "name": labels["app"], "uid": kind, "controller": True}
        pod["metadata"]["ownerReferences"] = [owner]
    return pod


def draw_rules(chance: random.Random, claims: list[str]) -> Manifest:
    zones = {"matchExpressions": [{"key": "zone", "operator": "In", "values": chance.sample(ZONES, 2)}]}
    spread = draw_term(chance) | {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}
    spread |= chance.choice([{}, {"nodeAffinityPolicy": "Ignore"}, {"minDomains": 4}])
    affinities = [{"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [zones]}}}] * 2
    options = {
        "nodeSelector": chance.choice([{"pool": "x"}, {"pool": "y"}, {"pool": "y", "disk": "ssd"}]),
        "affinity": chance.choice([*affinities, {"podAffinity": {REQUIRED: [draw_term(chance)]}}]),
        "topologySpreadConstraints": [spread],
        "tolerations": [{"key": "team", "operator": "Exists"}],
        "volumes": using(*claims),
        "priorityClassName": "patient",
    }
    return {field: value for field, value in options.items() if chance.random() < 0.35}


def draw_cluster(seed: int) -> list[Manifest]:
    """Return the objects of a cluster, and last the pod to schedule."""
    chance = random.Random(seed)
    names = [f"n{number}" for number in range(chance.randint(1, 8))]
    claims = [f"data-{letter}" for letter in "uvw"[: chance.randint(1, 3)]]
    patient = {"kind": "PriorityClass", "metadata": {"name": "patient"}, "value": 9, "preemptionPolicy": "Never"}
    return [
        patient,
        *(draw_node(chance, name) for name in names),
        *(a_csi_node(name, disk_test=chance.randint(1, 4)) for name in names),
        *(a_volume(f"pv-{claim}", zone=chance.choice(["", "", "a"])) for claim in claims),
        *(a_claim(claim, volume=f"pv-{claim}") for claim in claims),
        *(draw_pod(chance, f"old-{at}", chance.choice(names)) for at in range(chance.randint(0, 3 * len(names)))),
        draw_pod(chance, "new", None, **draw_rules(chance, claims)),
    ]


def check_cause(seed: int) -> tuple[Conflict | None, list[str]]:
    """Return the conflict of a random cluster's pod, and what is wrong with it."""
    objects, cluster = [decode(kind, one) for kind, one in admit_all(draw_cluster(seed))], ClusterState()
    for one in objects:
        cluster.add(type(one).__name__, one)
    pod = objects[-1]
    assert isinstance(pod, Pod)
    cycle = Cycle(cluster.snapshot(), PROFILE, pod, percentage=100).run_filters()
    world, conflict = world_of(objects[:-1], cycle.snapshot.names), find_conflict(cycle)
    if conflict is None or fits(world, pod):
        return conflict, [] if conflict is None and fits(world, pod) else ["the plain filters disagree"]
    blocker = find_blocker(cycle)
    faults = [] if blocker and blocker.summary == conflict.summary else ["lists give another reason"]
    for check in (
        check_nodes,
        check_text,
        check_figures,
        check_lasting,
        check_blame,
        check_setting,
        check_lead,
        check_names,
    ):
        faults += check(world, pod, conflict)
    return conflict, faults


def fits(world: World, pod: Pod) -> bool:
    return any(not told(world, pod, node) for node in world.nodes)


def select(world: World, names: Any) -> list[Node]:
    return [node for node in world.nodes if node.name in names]


def remove(world: World, keys: Any) -> World:
    return replace(
        world, pods={name: [one for one in pods if one.key not in keys] for name, pods in world.pods.items()}
    )


def check_nodes(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    selected = {node.name for node in world.nodes if "NodeAffinity" not in told(world, pod, node)}
    if selected and not set(conflict.nodes) <= selected:
        yield "it speaks of nodes that the pod does not select"
    if sorted(name for group in conflict.groups for name in group) != sorted(conflict.nodes):
        yield "the groups do not count each node once"
    for constraint, group in zip(conflict.deciding, conflict.groups, strict=True):
        for node in select(world, group):
            refusal = told(world, pod, node).get(constraint.plugin)
            if refusal is None or (constraint.reason.resource and constraint.reason.message not in refusal.reasons):
                yield f"{constraint.label} does not reject {node.name}"


def check_text(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    """Check that the words agree with the data: the phrase for the nodes, and the nodes that would take the pod."""
    text, _, spare = f"{conflict.text} {conflict.detail}".partition("It would fit, but")
    for node in select(world, re.findall(r"`(n\d)`", spare)):
        if not told(world, pod, node).keys() <= {"TaintToleration", "NodeUnschedulable"}:
            yield f"it would not fit on {node.name}"
    if found := SCOPE.search(text):
        everything, some, both, only, hedge, selector, qualifier = found.groups()
        if int(everything or some or (2 if both else bool(only))) != len(conflict.nodes):
            yield "it miscounts the nodes"
        wanted = re.findall(r"(\w+)(?:=| in \()(\w(?:,\w(?=[,)]))*\w*)", selector or "")
        named = [node.name for node in world.nodes if all(node.labels.get(k) in v.split(",") for k, v in wanted)]
        if not set(conflict.nodes) <= set(named) or (not hedge and not qualifier and named != list(conflict.nodes)):
            yield "its phrase means other nodes"


def measure(world: World, pod: Pod, figure: Figure, nodes: list[Node]) -> int:
    subject = figure.subject
    allocatable = [node_allocatable(node).get(subject, 0) for node in nodes]
    free = [max(whole - used(world, node, subject), 0) for whole, node in zip(allocatable, nodes, strict=True)]
    return {
        "request": pod_requests(pod).get(subject, 0),
        "allocatable": max(allocatable),
        "free": max(free),
        "total-free": sum(free),
        "domains": len({node.labels.get(subject) for node in nodes}),
        "volumes": len(pod.spec.volumes or ()),
        "limit": max(world.get("CSINode", node.name).spec.drivers[0].allocatable.count for node in nodes),
    }[figure.kind]


def check_figures(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    for figure in conflict.figures:
        if figure.value != (actual := measure(world, pod, figure, select(world, conflict.groups[figure.group]))):
            yield f"{figure} should be {actual}"
        is_stated = len(conflict.groups) == 1 and figure.subject == "cpu" and figure.value
        if is_stated and not re.search(rf"\b({figure.value / 1000:g}|{figure.value}m)\b", conflict.text):
            yield f"{figure} is not in the text"


def check_lasting(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    """If the pod does not fit on empty nodes, the cause must hold there. A pod affinity needs its pods to stay."""
    empty = replace(world, pods={})
    if (pod.spec.affinity and pod.spec.affinity.pod_affinity) or fits(empty, pod):
        return
    for constraint, group in zip(conflict.deciding, conflict.groups, strict=True):
        if not any(constraint.plugin in told(empty, pod, node) for node in select(world, group)):
            yield f"{constraint.label} hides a lasting blocker"


def check_lead(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    """A pod limit may lead only if no other reason holds on all of the nodes."""
    if conflict.blocker.label == "pod limit":
        refusals = (told(world, pod, node).values() for node in select(world, conflict.nodes))
        reasons = [{reason for refusal in own for reason in refusal.reasons} for own in refusals]
        if any("existing pods" not in reason for reason in set.intersection(*reasons) - {"Too many pods"}):
            yield "the pod limit hides another blocker"


def check_names(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    """If a rule collides with the pods of other workloads, the text must name one."""
    rules = [rule for rule in conflict.deciding if rule.plugin in ("InterPodAffinity", "NodePorts")]
    blamed = (other for rule in rules for party in rule.parties for other in party.pods)
    owners = pod.metadata.owner_references
    foreign = [other for other in blamed if not owners or other.metadata.owner_references != owners]
    names = [(other.metadata.owner_references or [other])[0].name for other in foreign]
    if names and not any(f"/{name}`" in conflict.text for name in names):
        yield "it does not name the workload that it collides with"


def check_blame(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    if (blamed := list_blamed_pods(conflict)) and not fits(remove(world, blamed), pod):
        yield "removing the blamed pods does not help"
    for party in conflict.parties:
        if party.role == "holder" and not party.pods:
            yield f"{party.key} is blamed without a test"
        if party.pods and not set(re.findall(r"`(n\d)`", party.text)) <= {one.node_name for one in party.pods}:
            yield f"{party.key} is not on the nodes named"


def check_setting(world: World, pod: Pod, conflict: Conflict) -> Iterator[str]:
    """Change the field that the cause ends at. Its plugin must then accept a node, or preemption find one."""
    nodes = select(world, conflict.nodes)
    if conflict.setting == "preemptionPolicy":
        victims = ({one.key for one in world.pods_on(node) if one.priority < pod.priority} for node in nodes)
        if not any(not told(remove(world, keys), pod, node) for keys, node in zip(victims, nodes, strict=True)):
            yield "preemption would not help"
    elif conflict.setting == "labels":
        plain = structs.replace(pod, metadata=structs.replace(pod.metadata, labels={}))
        reasons = (told(world, plain, node).get("InterPodAffinity") for node in nodes)
        if all(found and conflict.blocker.reason.message in found.reasons for found in reasons):
            yield "other labels would not help"
    elif conflict.setting:
        rules = [
            structs.replace(one, **CHANGES[conflict.setting]) for one in pod.spec.topology_spread_constraints or ()
        ]
        changed = structs.replace(pod, spec=structs.replace(pod.spec, topology_spread_constraints=rules))
        if all("PodTopologySpread" in told(world, changed, node) for node in nodes):
            yield f"changing {conflict.setting} would not help"


def list_blamed_pods(conflict):
    """Return the keys of the pods that the parties blame. The pod fits once they are all removed."""
    return tuple(dict.fromkeys(pod.key for party in conflict.parties for pod in party.pods))
