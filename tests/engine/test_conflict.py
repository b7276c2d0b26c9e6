"""The smallest conflict of an unschedulable pod, its nearest nodes, and the parties that each filter names."""

import random
from itertools import combinations

import numpy as np
import pytest

from scheduler.engine.errors import PluginError
from scheduler.engine.explain.pending.conflict import find_conflict
from scheduler.engine.explain.pending.constraints import list_constraints
from scheduler.engine.explain.pending.cover import find_smallest_cover
from scheduler.engine.explain.pending.narrowing import describe_remaining_nodes, narrow_nodes
from scheduler.engine.framework import IN_TREE, Party, Plugin, ReasonCode, Verdict
from scheduler.engine.framework.parties import find_similar
from scheduler.engine.plugins import registry
from tests.engine.builders import a_cycle, a_node, a_pod
from tests.engine.constraint_builders import (
    CORDON,
    GPU,
    HOSTNAME,
    PORT,
    STATIC,
    TAINT,
    affinity,
    gpus,
    named,
    spread,
    zone,
)
from tests.engine.oracle.cause_check import list_blamed_pods
from tests.engine.scenario import with_metadata
from tests.engine.storage_builders import a_claim, a_class, a_csi_node, a_volume, using, zone_term

ZONE = "topology.kubernetes.io/zone"
WEB = {"app": "web"}


def taint(key, value=None):
    return [{"key": key, "effect": "NoSchedule"} | ({"value": value} if value else {})]


def owned(pod, kind, name):
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": True}
    return pod | {"metadata": pod["metadata"] | {"ownerReferences": [owner]}}


def volume(name="pv", **spec):
    manifest = a_volume(name)
    return manifest | {"spec": manifest["spec"] | spec}


def pinned(key, value):
    return volume(nodeAffinity={"required": {"nodeSelectorTerms": [zone_term(value, key=key)]}})


def not_ready(message):
    node = a_node("a", taints=taint("node.kubernetes.io/not-ready"))
    return node | {
        "status": node["status"] | {"conditions": [{"type": "Ready", "status": "False", "message": message}]}
    }


def conflict_of(pod, *others):
    return find_conflict(a_cycle(pod, *others).run_filters())


CONTROL_PLANE = a_node("cp", cpu="64", taints=taint("node-role.kubernetes.io/control-plane"))
# name: (objects, the blocker's reason, the nearest nodes, the first parties as (role, kind, name))
CASES = {
    "the only GPU node is tainted": (
        [a_pod(requests={GPU: "1"}), a_node("a"), a_node("b"), gpus("g", 1, taints=TAINT)],
        ReasonCode.UNTOLERATED_TAINT, ["g"], [("source", "Node", "g"), ("location", "Node", "g")],
    ),
    "a toleration has another value": (
        [a_pod(cpu="8", tolerations=[{"key": "dedicated", "value": "ai"}]), a_node("a"),
         a_node("g", cpu="9", taints=TAINT)],
        ReasonCode.UNTOLERATED_TAINT, ["g"], [("near-match", "Node", "g")],
    ),
    "the workers are full, and the control plane is not": (
        [a_pod(cpu="2"), a_node("a"), CONTROL_PLANE, a_pod("small", node="a", cpu="1"),
         owned(a_pod("db-0", node="a", cpu="2"), "StatefulSet", "db")],
        ReasonCode.INSUFFICIENT_RESOURCE, ["a"], [("holder", "StatefulSet", "db"), ("source", "Node", "cp")],
    ),
    "DaemonSets leave too little": (
        [a_pod(cpu="4"), a_node("a"), owned(a_pod("agent-x", node="a", cpu="100m"), "DaemonSet", "agent")],
        ReasonCode.INSUFFICIENT_RESOURCE, ["a"], [("holder", "DaemonSet", "agent"), ("source", "Node", "a")],
    ),
    "one GPU is in use, and the other is unhealthy": (
        [a_pod(requests={GPU: "1"}), gpus("g", 1), gpus("h", 0), a_pod("x", node="g", requests={GPU: "1"})],
        ReasonCode.INSUFFICIENT_RESOURCE, ["g"], [("holder", "Pod", "x"), ("source", "Node", "h")],
    ),
    "no worker is large enough": (
        [a_pod(cpu="8"), a_node("a"), CONTROL_PLANE],
        ReasonCode.INSUFFICIENT_RESOURCE, ["a"], [("near-match", "Node", "a")],
    ),
    "the only large node is cordoned": (
        [a_pod(cpu="8"), a_node("a"), a_node("big", cpu="16", unschedulable=True, taints=CORDON)],
        ReasonCode.NODE_UNSCHEDULABLE, ["big"], [("source", "Node", "big")],
    ),
    "a resource name is misspelled": (
        [a_pod(requests={"example.com/gpus": "1"}), gpus("g", 1)],
        ReasonCode.INSUFFICIENT_RESOURCE, ["g"], [("near-match", "Node", "g")],
    ),
    "a start-up taint stays": (
        [a_pod(), a_node("a", taints=taint("node.cilium.io/agent-not-ready")), CONTROL_PLANE,
         owned(a_pod("cilium-x", node="a"), "DaemonSet", "cilium")],
        ReasonCode.UNTOLERATED_TAINT, ["a"], [("source", "Node", "a"), ("source", "Pod", "cilium-x")],
    ),
    "the network plugin is not ready": (
        [a_pod(), not_ready("cni plugin not initialized"), owned(a_pod("flannel-x", node="a"), "DaemonSet", "flannel")],
        ReasonCode.UNTOLERATED_TAINT, ["a"], [("source", "Node", "a"), ("source", "Pod", "flannel-x")],
    ),
    "a device plugin advertises nothing": (
        [a_pod(requests={"nvidia.com/gpu": "1"}), a_node("a"),
         owned(a_pod("plugin-x", node="a"), "DaemonSet", "nvidia-device-plugin")],
        ReasonCode.INSUFFICIENT_RESOURCE, ["a"], [("source", "Pod", "plugin-x")],
    ),
    "a volume is labelled with another zone": (
        [a_pod(volumes=using("data")), a_node("a", labels={ZONE: "x"}), a_claim(volume="pv"),
         volume() | {"metadata": {"name": "pv", "labels": {ZONE: "y"}}}],
        ReasonCode.VOLUME_ZONE, ["a"], [("location", "PersistentVolume", "pv"), ("near-match", "Node", "a")],
    ),
    "one of two labels is misspelled": (
        [a_pod(nodeSelector={"disk": "sdd", "os": "linux"}), a_node("a", labels={"disk": "hard", "os": "bsd"}),
         a_node("b", labels={"disk": "ssd", "os": "linux"})],
        ReasonCode.NODE_AFFINITY, ["b"], [("near-match", "Node", "b")],
    ),
    "a label key has another prefix": (
        [a_pod(nodeSelector={"zone": "x"}), a_node("a", labels={"topology.kubernetes.io/zone": "x"})],
        ReasonCode.NODE_AFFINITY, ["a"], [("near-match", "Node", "a")],
    ),
    "the named node is gone": (
        [a_pod(**named("gone")), a_node("a")], ReasonCode.NODE_AFFINITY, ["a"], [("missing", "Node", "gone")],
    ),
    "a host port is taken": (
        [a_pod(ports=PORT), a_node("a"), owned(a_pod("proxy-x", node="a", ports=PORT), "DaemonSet", "proxy")],
        ReasonCode.HOST_PORT, ["a"], [("holder", "DaemonSet", "proxy")],
    ),
    "its companion is on a node without a GPU": (
        [a_pod(requests={GPU: "1"}, **affinity("podAffinity", app="db")), zone("a", "x"),
         gpus("g", 1, labels={HOSTNAME: "g"}), a_pod("db", node="a", labels={"app": "db"})],
        ReasonCode.POD_AFFINITY, ["g"], [("match", "Pod", "db")],
    ),
    "its companion is in another namespace": (
        [a_pod(**affinity("podAffinity", app="db")), zone("a", "x"),
         a_pod("db", namespace="data", node="a", labels={"app": "db"})],
        ReasonCode.POD_AFFINITY, ["a"], [("near-match", "Pod", "db")],
    ),
    "it avoids a pod": (
        [a_pod(**affinity("podAntiAffinity", app="db")), zone("a", "x"), a_pod("db", node="a", labels={"app": "db"})],
        ReasonCode.POD_ANTI_AFFINITY, ["a"], [("match", "Pod", "db")],
    ),
    "a pod avoids it": (
        [a_pod(labels=WEB), zone("a", "x"), a_pod("idle", node="a"),
         a_pod("db", node="a", **affinity("podAntiAffinity", app="web"))],
        ReasonCode.EXISTING_ANTI_AFFINITY, ["a"], [("source", "Pod", "db")],
    ),
    "an unusable zone sets the minimum": (
        [a_pod(labels=WEB, **spread("zone")), zone("a", "x"), zone("c", "y", taints=TAINT),
         a_pod("first", node="a", labels=WEB)],
        ReasonCode.TOPOLOGY_SPREAD, ["a"], [("location", "Node", "c"), ("match", "Pod", "first")],
    ),
    "no node has the topology label": (
        [a_pod(labels=WEB, **spread("zones")), zone("a", "x")],
        ReasonCode.MISSING_TOPOLOGY_LABEL, ["a"], [("near-match", "Node", "a"), ("missing", "Node", "a")],
    ),
    "the node of a local volume is gone": (
        [a_pod(volumes=using("data")), zone("a", "x"), a_claim(volume="pv"), pinned(HOSTNAME, "gone")],
        ReasonCode.VOLUME_NODE_AFFINITY, ["a"], [("missing", "Node", "gone")],
    ),
    "the zone of its volume is full": (
        [a_pod(cpu="1", volumes=using("data")), zone("a", "x"), zone("b", "y"), a_claim(volume="pv"),
         pinned("zone", "y"), a_pod("big", node="b", cpu="4")],
        ReasonCode.INSUFFICIENT_RESOURCE, ["b"], [("holder", "Pod", "big"), ("location", "PersistentVolume", "pv")],
    ),
    "the only volume is too small": (
        [a_pod(volumes=using("data")), a_node("a"), STATIC, a_claim(size="5Ti", storageClassName="late"),
         volume(storageClassName="late", claimRef=None) | {"status": {"phase": "Available"}}],
        ReasonCode.NO_VOLUME, ["a"], [("near-match", "PersistentVolume", "pv"), ("source", "StorageClass", "late")],
    ),
    "a class is misspelled": (
        [a_pod(volumes=using("data")), a_node("a"), a_class("standard"), a_claim(storageClassName="standrad")],
        ReasonCode.UNBOUND_CLAIM, [],
        [("missing", "StorageClass", "standrad"), ("near-match", "StorageClass", "standard")],
    ),
    "a claim is in another namespace": (
        [a_pod(volumes=using("data")), a_node("a"), a_claim(namespace="shop")],
        ReasonCode.CLAIM_NOT_FOUND, [],
        [("missing", "PersistentVolumeClaim", "data"), ("near-match", "PersistentVolumeClaim", "data")],
    ),
    "a ReadWriteOncePod claim is in use": (
        [a_pod(volumes=using("data")), a_node("a"), a_claim(volume="pv", accessModes=["ReadWriteOncePod"]), volume(),
         a_pod("old", node="a", volumes=using("data"))],
        ReasonCode.READ_WRITE_ONCE_POD, ["a"], [("holder", "Pod", "old")],
    ),
    "the volume limit is reached": (
        [a_pod(volumes=using("data")), a_node("n1"), a_csi_node(**{"disk.test": 1}), a_class(),
         a_claim(storageClassName="late"), a_claim("logs", storageClassName="late"),
         a_pod("old", node="n1", volumes=using("logs"))],
        ReasonCode.VOLUME_LIMIT, ["n1"], [("source", "CSINode", "n1"), ("holder", "Pod", "old")],
    ),
}  # fmt: skip


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES)
def test_the_blocker_the_nearest_nodes_and_the_parties(name):
    objects, code, nearest, parties = CASES[name]
    conflict = conflict_of(*objects)
    assert (conflict.blocker.reason.code, [node.name for node in conflict.nearest]) == (code, nearest)
    assert [(party.role, party.key[0], party.key[2]) for party in conflict.parties][: len(parties)] == parties
    if narrowed := narrow_nodes(a_cycle(*objects).run_filters()):
        assert narrowed.deciding[0].constraint.reason.code is code


def test_a_pod_that_fits_has_no_conflict():
    assert conflict_of(a_pod(), a_node("a"), a_node("b", taints=TAINT)) is None


def test_the_set_has_single_labels_and_leaves_out_what_is_not_needed():
    nodes = [a_node("x", labels={"a": "1", "c": "1"}), a_node("y", labels={"b": "1"})]
    conflict = conflict_of(a_pod(nodeSelector={"a": "1", "b": "1", "c": "1"}), *nodes)
    assert [constraint.label for constraint in conflict.constraints] == ["nodeSelector b=1", "nodeSelector a=1"]


def test_what_else_the_nearest_node_lacks_is_listed():
    conflict = conflict_of(a_pod(cpu="9"), a_node("a", unschedulable=True, taints=CORDON))
    assert [item.plugin for item in (*conflict.constraints, *conflict.further)] == [
        "NodeResourcesFit",
        "NodeUnschedulable",
    ]
    assert len(conflict.nearest[0].lacks) == 2


@pytest.mark.parametrize(("served", "named"), [("", "`a` and `b`"), ("b", "`a`")])
def test_a_missing_network_plugin_is_named_for_all_nodes_only_if_all_lack_it(served, named):
    ready = {"type": "Ready", "status": "False", "message": "cni config uninitialized"}
    nodes = [a_node(name, taints=taint("node.kubernetes.io/not-ready")) for name in "ab"]
    for node in nodes:
        node["status"]["conditions"] = [ready]
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "calico", "uid": "u", "controller": True}
    agents = [with_metadata(a_pod("calico-b", node=served), ownerReferences=[owner])] if served else []
    texts = [party.text for party in conflict_of(a_pod(), *nodes, *agents).parties]
    assert f"The input has no pod of a known CNI plugin on {named}." in texts


def test_a_near_toleration_names_the_field_that_differs():
    pod = a_pod(tolerations=[{"key": "dedicated", "value": "ml", "effect": "NoExecute"}])
    (party,) = conflict_of(pod, a_node("a", taints=TAINT)).parties
    assert party.text.endswith("its effect is `NoExecute` where the taint has `NoSchedule`.")


@pytest.mark.slow
def test_the_constraints_reject_exactly_the_nodes_that_the_filters_reject():
    chance = random.Random(5)
    for _ in range(80):
        nodes = [
            zone(f"n{at}", chance.choice("xy"), cpu=str(chance.randint(1, 4)), taints=chance.choice([[], [], TAINT]))
            for at in range(4)
        ]
        others = [a_pod(f"x{at}", node=f"n{chance.randrange(4)}", labels=WEB, cpu="1") for at in range(3)]
        rules = [{}, spread("zone"), affinity("podAffinity", app="web"), affinity("podAntiAffinity", app="web")]
        pod = a_pod(cpu="2", labels=WEB, **chance.choice(rules), **chance.choice([{}, {"nodeSelector": {"zone": "x"}}]))
        cycle = a_cycle(pod, *nodes, *others).run_filters()
        rejected = {row for constraint in list_constraints(cycle) for row in np.flatnonzero(constraint.rows).tolist()}
        assert rejected == set(range(4)) - set(cycle.feasible.tolist())
        assert (find_conflict(cycle) is None) == bool(len(cycle.feasible))


@pytest.mark.slow
def test_the_cover_is_the_smallest():
    chance = random.Random(3)
    for _ in range(100):
        masks = [np.array([chance.random() < 0.3 for _ in range(9)]) for _ in range(10)]
        groups = (group for size in range(1, 11) for group in combinations(masks, size))
        fewest = next((group for group in groups if np.any(group, axis=0).all()), ())
        assert len(find_smallest_cover(masks)) == len(fewest)


@pytest.mark.parametrize(
    ("wanted", "candidates", "expected"),
    [
        ("nodeType", ["node-type", "os"], "node-type"),
        ("nvidia/gpu", ["nvidia.com/gpu"], "nvidia.com/gpu"),
        ("topology.kubernetes.io/zone", ["topology.kubernetes.io/region"], ""),
        ("disk", ["kubernetes.io/os", "rack"], ""),
    ],
)
def test_a_similar_name(wanted, candidates, expected):
    assert find_similar(wanted, candidates) == expected


def test_every_in_tree_filter_names_its_parties():
    filters = [plugin for name, plugin in registry().items() if name in IN_TREE and plugin.implements("filter")]
    assert len(filters) >= 12
    assert [plugin.name for plugin in filters if not plugin.implements("find_parties")] == []


@pytest.mark.parametrize("answer", [None, ["text"], [Party("a", "holder", "Text.")]])
def test_the_parties_of_another_plugin_are_checked(answer):
    class Picky(Plugin):
        name = "Picky"

        def filter(self, cycle, nodes):
            return Verdict.success(nodes)

        def find_parties(self, cycle, query):
            return answer

    with pytest.raises(PluginError, match=r"Picky\.find_parties must"):
        Picky().find_parties(None, None)


def test_figures_are_about_the_selected_nodes_only():
    nodes = a_node("a", cpu="16", labels={"pool": "batch"}), a_node("g", cpu="16", taints=TAINT)
    holders = a_pod("holder", node="a", cpu="14"), a_pod("other", node="g", cpu="7500m")
    conflict = conflict_of(a_pod(cpu="11", nodeSelector={"pool": "batch"}), *nodes, *holders)
    assert (conflict.nodes, list_blamed_pods(conflict)) == (("a",), ("default/holder",))
    assert [(figure.kind, figure.value) for figure in conflict.figures] == [("request", 11_000), ("free", 2_000)]


def test_a_lasting_blocker_comes_first_and_nobody_is_blamed():
    storage = a_csi_node(**{"disk.test": 1}), a_class(), *(a_claim(name, storageClassName="late") for name in "xy")
    conflict = conflict_of(a_pod(volumes=using("x", "y")), a_node("n1", pods="1"), *storage, a_pod("old", node="n1"))
    assert (conflict.text, list_blamed_pods(conflict)) == (
        "It needs 2 volumes of `disk.test`. The only node (`n1`) allows 1.",
        (),
    )


def test_holders_are_counted_on_every_node_that_the_cause_counts():
    proxies = [owned(a_pod(f"proxy-{name}", node=name, ports=PORT), "StatefulSet", "proxy") for name in "abc"]
    conflict = conflict_of(a_pod(cpu="1", ports=PORT), *map(a_node, "abc"), *proxies, a_pod("big", node="a", cpu="4"))
    assert (len(conflict.nodes), len(list_blamed_pods(conflict))) == (3, 3)


def test_a_repelled_label_is_the_deciding_field():
    panel = a_pod("panel", node="a", **affinity("podAntiAffinity", app="web"))
    conflict = conflict_of(a_pod(labels=WEB), zone("a", "x"), panel)
    assert (conflict.setting, list_blamed_pods(conflict)) == ("labels", ("default/panel",))
    assert conflict.text.startswith("It has the label `app=web`, which the anti-affinity of Pod `default/panel` keeps")


def build_container(name, cpu, **fields):
    return {"name": name, "resources": {"requests": {"cpu": cpu}}, **fields}


def list_sources(pod, node):
    return [party.text for party in conflict_of(pod, node).parties if party.role == "source"]


PROXY = build_container("proxy", "700m", restartPolicy="Always")
PAIR = [build_container("web", "3"), build_container("log", "1500m")]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"containers": PAIR}, "Its cpu request is the sum over its containers: `web` 3 and `log` 1500m."),
        (
            {"containers": PAIR, "initContainers": [build_container("small", "4600m"), PROXY]},
            "Its cpu request is the sum over its containers: `web` 3, `log` 1500m and `proxy` 700m.",
        ),
        (
            {"containers": PAIR, "initContainers": [build_container("small", "5"), build_container("large", "6")]},
            "Init container `large` requests 6 cpu, more than the containers together.",
        ),
        (
            {"containers": PAIR[1:], "initContainers": [PROXY, build_container("migrate", "3500m")]},
            "Init container `migrate` requests 3500m cpu, and runs beside `proxy` 700m.",
        ),
        ({"containers": PAIR, "resources": {"requests": {"cpu": "8"}}}, None),
    ],
)
def test_only_the_containers_that_make_up_a_request_are_named(spec, expected):
    pod = a_pod()
    assert list_sources(pod | {"spec": spec}, a_node("a", cpu="4")) == ([expected] if expected else [])


@pytest.mark.parametrize("value", ["gpu", "upgrade"])
def test_no_meaning_is_given_to_a_taint_for_one_word_of_it(value):
    (text,) = list_sources(a_pod(), a_node("a", taints=taint("dedicated", value)))
    assert text.endswith("reserves nodes for pods that tolerate it.")


@pytest.mark.parametrize(
    ("limit", "template", "is_named"),
    [
        ("6", None, True),
        ("7", None, False),
        ("6", {"limits": {"cpu": "6"}}, True),
        ("6", {"limits": {"cpu": "6"}, "requests": {"cpu": "6"}}, False),
    ],
)
def test_a_limit_is_named_if_the_request_may_come_from_it(limit, template, is_named):
    container = {"name": "app", "resources": {"requests": {"cpu": "6"}, "limits": {"cpu": limit}}}
    pod, spec = a_pod() | {"spec": {"containers": [container]}}, {"containers": [container | {"resources": template}]}
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web", "namespace": "default"}}
    others = [owner | {"spec": {"template": {"spec": spec}}}] if template else []
    conflict = conflict_of(owned(pod, "ReplicaSet", "web") if template else pod, a_node("a", cpu="4"), *others)
    assert any("`app` requests its whole cpu limit" in party.text for party in conflict.parties) == is_named


def test_nodes_are_not_named_after_a_device_if_one_with_too_few_of_it_is_left_out():
    gpu, pool = "example.com/gpu", {"pool": "a"}
    nodes = [a_node(name, labels=pool, allocatable={gpu: amount}) for name, amount in (("small", "1"), ("busy", "2"))]
    running = a_pod("running", node="busy", cpu="4")
    cycle = a_cycle(a_pod(cpu="1", requests={gpu: "2"}, nodeSelector=pool), a_node("plain"), *nodes, running)
    cycle.run()
    assert describe_remaining_nodes(cycle, narrow_nodes(cycle)) == "the only eligible `pool=a` node (`busy`)"
