"""cluster-autoscaler's scale-up, run by the driver."""

import random
from collections import Counter

import pytest

from scheduler.engine.autoscalers.cluster_autoscaler import controller, packing
from scheduler.engine.autoscalers.cluster_autoscaler.doubts import doubt_refusal
from scheduler.engine.autoscalers.cluster_autoscaler.idle_nodes import list_blocked_groups
from scheduler.engine.autoscalers.cluster_autoscaler.plan import plan_scale_up
from scheduler.engine.clock import SECOND_US
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.objects.pool_labels import INSTANCE_TYPE
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from scheduler.engine.state.autoscaler_presence import list_own_pods
from scheduler.engine.state.node_copies import LAUNCHED_BY
from scheduler.engine.state.work import CLUSTER_AUTOSCALER
from tests.engine.autoscalers.node_group_world import (
    EKS,
    GKE,
    HOSTNAME,
    IMAGE,
    ZONE,
    GroupWorld,
    an_autoscaler,
    an_event,
    size,
    status,
)
from tests.engine.builders import a_node, a_pod
from tests.engine.device_builders import a_claim_template, a_device_class, a_request, a_slice
from tests.engine.storage_builders import a_claim, a_volume, using, zone_term

EVIDENCE = an_event("NotTriggerScaleUp", "")


def a_world(max_size=10, nodes=1, *, autoscaling=None, **group):
    world = GroupWorld(size("web", max_size), **(autoscaling or {}))
    world.add_group("web", nodes, **group)
    return world


def spread(key, app="app"):
    rule = {"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "DoNotSchedule"}
    return {"topologySpreadConstraints": [rule | {"labelSelector": {"matchLabels": {"app": app}}}]}


def apart(key, app="app"):
    term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}
    return {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}


def list_codes(world):
    """Return each group's code for the first pending pod."""
    return [answer.code for answer in plan_scale_up(world.simulation).verdicts[world.pending[0].key].groups]


def list_reports(world):
    return [text.partition(" ")[2] for text in world.said() if "ScaleUp" in text or "ClusterUnhealthy" in text]


def find_doubt(world):
    return doubt_refusal(world.simulation, world.pending[0])


def test_waiting_pods_get_nodes_after_the_launch_delay():
    world = a_world()
    world.deploy(9)
    world.run(69)
    assert (len(world.added), len(world.pending)) == (3, 9)
    assert {verdict.code for verdict in plan_scale_up(world.simulation).verdicts.values()} == {"on-its-way"}
    world.settle()
    assert (len(world.added), world.pending) == (3, [])
    assert list_reports(world) == ["TriggeredScaleUp: pod triggered scale-up: [{web 1->4 (max: 10)}]"]


def test_a_group_stops_at_its_maximum():
    world = a_world(max_size=2)
    world.deploy(9)
    world.run(5)
    verdicts = plan_scale_up(world.simulation).verdicts.values()
    assert Counter(verdict.groups[0].code for verdict in verdicts) == {"would-add": 4, "max-size": 5}
    world.settle()
    assert (len(world.added), len(world.pending), find_doubt(world)) == (1, 5, "")
    assert list_reports(world)[1] == "NotTriggerScaleUp: pod didn't trigger scale-up: 1 max node group size reached"


def test_the_cluster_stops_at_max_nodes_total():
    world = GroupWorld(mode="detected")
    world.add_group("web")
    world.add("Deployment", an_autoscaler("--nodes=1:9:web", "--max-nodes-total=2"))
    world.deploy(9)
    world.settle()
    assert (len(world.added), list_codes(world)) == (1, ["max-size"])


def test_a_refusal_is_reported_once_for_each_failed_attempt_and_counts_groups():
    world = GroupWorld(size("a", 5), size("b", 5))
    world.add_group("a")
    world.add_group("b")
    world.deploy(3, "5")
    world.settle()
    world.add("Namespace", {"metadata": {"name": "other"}})
    world.settle()
    assert list_reports(world) == ["NotTriggerScaleUp: pod didn't trigger scale-up: 2 Insufficient cpu"]
    assert plan_scale_up(world.simulation).verdicts[world.pending[0].key].groups[0].status.plugin == "NodeResourcesFit"


@pytest.mark.parametrize(("replicas", "cpu", "added"), [(1, "3", {"small": 1}), (5, "3", {"large": 1})])
def test_the_group_that_wastes_least_grows(replicas, cpu, added):
    world = GroupWorld(size("small", 9), size("large", 9))
    world.add_group("small")
    world.add_group("large", cpu="16")
    world.deploy(replicas, cpu)
    world.settle()
    assert world.count_added() == added


def test_another_group_takes_over_in_the_next_pass():
    world = GroupWorld(size("a", 2), size("b", 9))
    world.add_group("a")
    world.add_group("b")
    world.deploy(3, "4")
    world.run(15)
    assert world.count_added() == {"a": 1}
    world.settle()
    assert (world.count_added(), world.pending) == ({"a": 1, "b": 2}, [])


def test_the_largest_pods_are_packed_first():
    world = a_world()
    world.deploy(3, "1", "small")
    world.deploy(3, "3", "large")
    world.run(5)
    assert len(plan_scale_up(world.simulation).scale_up.nodes) == 3


@pytest.mark.parametrize("is_on_model", [True, False])
def test_daemon_sets_take_their_room_on_a_new_node(is_on_model):
    world = a_world(full=not is_on_model)
    world.deploy(0, "2", "agent", "DaemonSet")
    world.settle()
    world.deploy(3, "2")
    world.deploy(1, "3", "large")
    world.settle()
    assert len(world.added) == 3 - is_on_model
    assert [pod.labels["app"] for pod in world.pending if not is_node_bound(pod)] == ["large"]


@pytest.mark.parametrize(
    ("key", "is_kept"),
    [
        ("dedicated", True),
        ("node.kubernetes.io/disk-pressure", False),
        ("startup-taint.cluster-autoscaler.kubernetes.io/cni", False),
        ("status-taint.cluster-autoscaler.kubernetes.io/check", False),
    ],
)
def test_a_new_node_has_only_the_lasting_taints(key, is_kept):
    world = a_world(taints=[{"key": key, "effect": "NoSchedule"}])
    world.deploy(1)
    world.settle()
    assert (len(world.pending), len(world.added)) == ((1, 0) if is_kept else (0, 1))


@pytest.mark.parametrize(("priority", "added"), [(-10, 1), (-11, 0)])
def test_an_expendable_pod_gets_no_node(priority, added):
    world = a_world()
    world.deploy(1, priority=priority)
    world.settle()
    assert len(world.added) == added


def test_the_room_of_an_expendable_pod_counts_as_free():
    world = a_world(full=False)
    world.add("Pod", a_pod("filler", node="web-0", cpu="4", priority=-11))
    world.deploy(1, preemptionPolicy="Never")
    world.settle()
    assert (world.added, [verdict.code for verdict in plan_scale_up(world.simulation).verdicts.values()]) == (
        [],
        ["fits"],
    )


@pytest.mark.parametrize(("nodes", "lost", "is_halted"), [(4, 3, False), (8, 4, True), (9, 4, False)])
def test_too_many_unready_nodes_halt_the_autoscaler(nodes, lost, is_halted):
    world = a_world(20, nodes)
    world.lose(*(f"web-{number}" for number in range(lost)))
    world.deploy(1)
    world.settle()
    assert len(world.added) == (not is_halted)
    if is_halted:
        assert (list_codes(world), list_reports(world)) == (["halted"], ["ClusterUnhealthy: Cluster is unhealthy"])


def test_a_group_with_too_many_unready_nodes_is_skipped():
    world = a_world(20, 5)
    world.add_group("system", 6)
    world.lose("web-0", "web-1", "web-2", "web-3")
    world.deploy(1)
    world.settle()
    assert list_codes(world) == ["not-autoscaled", "unhealthy"]


def test_a_backed_off_group_adds_nothing_but_might_later():
    world = GroupWorld(status("web", 9, 1, failure="out of quota"))
    world.add_group("web")
    world.deploy(1)
    world.settle()
    assert list_codes(world) == ["backoff"]
    assert "after its backoff" in find_doubt(world)


def test_a_lost_zone_supplies_nothing_and_its_nodes_count_toward_the_maximum():
    world = a_world(5, 3, zones="abc", autoscaling={"unavailable": [[ZONE, "a"]]})
    world.lose("web-0")
    world.deploy(3, "4")
    world.settle()
    assert (world.count_added(ZONE), list_codes(world)) == ({"b": 1, "c": 1}, ["max-size"])


@pytest.mark.parametrize(("zone", "has_doubt"), [("a", False), ("b", True)])
def test_no_unknown_group_could_help_a_pod_whose_volume_is_in_a_lost_zone(zone, has_doubt):
    world = a_world(1, 2, label=GKE, zones="ab", autoscaling={"unavailable": [[ZONE, "a"]]})
    world.add(
        "PersistentVolume",
        a_volume("disk", nodeAffinity={"required": {"nodeSelectorTerms": [zone_term(zone, key=ZONE)]}}),
    )
    world.add("PersistentVolumeClaim", a_claim(volume="disk"))
    world.add("Event", an_event("TriggeredScaleUp", "pod triggered scale-up: [{gpu 0->1 (max: 2)}]"))
    world.deploy(1, volumes=using("data"))
    world.settle()
    assert list_codes(world) == ["not-autoscaled", "unavailable", "max-size"]
    assert bool(find_doubt(world)) is has_doubt


@pytest.mark.parametrize(("label", "added"), [(GKE, {"a": 1}), (EKS, {"b": 2, "a": 1})])
def test_the_cloud_chooses_the_zone_unless_each_zone_has_a_group(label, added):
    world = a_world(9, 3, label=label, zones="aab")
    world.add("Node", a_node("web-3", labels={label: "web", ZONE: "a"}, unschedulable=True))
    world.deploy(1, nodeSelector={ZONE: "a"})
    world.run(5)
    assert plan_scale_up(world.simulation).verdicts[world.pending[0].key].code == (
        "would-add" if label == GKE else "later"
    )
    world.settle()
    assert (world.count_added(ZONE), world.pending) == (added, [])


def test_an_autoscaler_without_a_running_pod_adds_nothing_until_it_has_one():
    world = a_world()
    world.add("Deployment", an_autoscaler(cpu="1"))
    world.deploy(1, "4")
    world.settle()
    assert (world.added, list_codes(world), list_reports(world), find_doubt(world)) == ([], ["stopped"], [], "")
    world.add("Node", a_node("spare", cpu="1"))
    world.settle()
    assert (len(world.added), world.pending) == (1, [])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("spec", "nodes", "pending"),
    [
        (apart(HOSTNAME), 4, 0),
        (apart(ZONE), 1, 3),
        (spread(HOSTNAME), 4, 0),
        (spread(ZONE), 1, 0),
        ({"containers": [{"name": "main", "image": "app", "ports": [{"containerPort": 80, "hostPort": 80}]}]}, 3, 0),
    ],
)
def test_packing_follows_the_rules_between_pods(spec, nodes, pending):
    world = a_world()
    world.deploy(4, **spec)
    world.run(15)
    assert len(world.added) == nodes
    world.settle()
    assert (len(world.added), len(world.pending)) == (nodes, pending)


@pytest.mark.slow
def test_pods_that_spread_over_zones_get_nodes_in_each():
    world = a_world(20, 3, zones="abc")
    world.deploy(12, "2", **spread(ZONE))
    world.settle()
    assert (world.count_added(ZONE), world.pending) == ({"a": 2, "b": 2, "c": 2}, [])


def test_packing_gives_each_device_to_one_pod():
    world = a_world(full=False)
    for manifest in (a_device_class(), a_slice("web-0", "t4", "t4"), a_claim_template(a_request())):
        world.add(manifest["kind"], manifest)
    claims = [{"name": "gpu", "resourceClaimTemplateName": a_claim_template()["metadata"]["name"]}]
    world.deploy(6, "100m", resourceClaims=claims)
    world.run(15)
    assert len(world.added) == 2
    world.settle()
    assert (len(world.added), world.pending) == (2, [])


def test_a_scale_up_that_helped_no_pod_is_not_repeated():
    world = a_world(labels={"disk": "ssd"})
    node = a_node("new", labels={EKS: "web", ZONE: "a"})
    node["metadata"]["annotations"] = {LAUNCHED_BY: "cluster-autoscaler"}
    world.add("Node", node)
    world.deploy(1, nodeSelector={"disk": "ssd"})
    world.settle()
    assert (len(world.added), list_codes(world)) == (1, ["unused-node"])


@pytest.mark.parametrize(
    ("mode", "has_evidence", "added", "has_doubt"),
    [("detected", True, 1, False), ("detected", False, 0, False), ("declared", True, 0, True), ("off", True, 0, False)],
)
def test_a_group_of_unknown_size_grows_only_if_the_autoscaler_is_detected(mode, has_evidence, added, has_doubt):
    world = GroupWorld(mode=mode)
    world.add_group("web")
    if has_evidence:
        world.add("Event", EVIDENCE)
    world.deploy(1)
    world.settle()
    assert (len(world.added), bool(world.pending and find_doubt(world))) == (added, has_doubt)


def test_a_group_of_known_size_grows_before_one_of_unknown_size():
    world = a_world(cpu="16", autoscaling={"mode": "detected"})
    world.add_group("snug")
    world.add("Event", EVIDENCE)
    world.deploy(1, "4")
    world.settle()
    assert world.count_added() == {"web": 1}


def test_a_group_without_nodes_has_no_template_and_leaves_a_doubt():
    world = GroupWorld(size("gpu", 3))
    world.add_group("system")
    world.deploy(1)
    world.settle()
    assert (world.added, list_codes(world)) == ([], ["no-template", "not-autoscaled"])
    assert "group gpu" in find_doubt(world)


@pytest.mark.parametrize(
    ("spec", "has_doubt"), [({}, True), ({"nodeSelector": {EKS: "web"}}, False), ({"volumes": using("gone")}, False)]
)
def test_a_group_that_the_input_does_not_show_might_help(spec, has_doubt):
    world = GroupWorld(mode="detected")
    world.add_group("web")
    world.add("Event", EVIDENCE)
    world.deploy(1, "5", **spec)
    world.settle()
    assert bool(find_doubt(world)) is has_doubt


def test_a_group_of_mixed_machines_promises_only_the_smallest():
    world = a_world(labels={INSTANCE_TYPE: "small"})
    world.add("Node", a_node("big", labels={EKS: "web", ZONE: "a", INSTANCE_TYPE: "large"}, cpu="8"))
    world.deploy(2, "5")
    world.settle()
    assert world.added == []
    assert "several instance types" in find_doubt(world)


def test_planning_changes_nothing():
    world = a_world()
    world.deploy(9, **spread(HOSTNAME))
    world.run(5)
    before = world.checkpoint()
    assert plan_scale_up(world.simulation).scale_up
    assert world.checkpoint() == before


def test_a_launch_continues_from_a_checkpoint_and_from_the_log():
    world = a_world(4)
    world.deploy(0, "1", "agent", "DaemonSet")
    world.deploy(12)
    end_us = world.simulation.now_us + 15 * SECOND_US
    world.settle(lambda: world.simulation.now_us >= end_us or len(world.added) == 3)
    assert all(node.spec.unschedulable for node in world.added)
    copies = [decode_checkpoint(world.checkpoint()), world.folded()]
    world.settle()
    assert (len(world.added), encode_checkpoint(world.folded())) == (3, world.checkpoint())
    for simulation in copies:
        other = GroupWorld()
        other.simulation = simulation
        other.settle()
        assert other.checkpoint() == world.checkpoint()


def build_random_world(seed):
    draw = random.Random(seed)
    names = ["p", "q", "r"][: draw.randint(1, 3)]
    declared = [size(name, draw.randint(1, 7)) for name in names if draw.random() < 0.7]
    world = GroupWorld(*declared, mode="detected", launch_us=draw.choice([0, 60 * SECOND_US]))
    world.add("Event", EVIDENCE)
    for name in names:
        zones, cpu = draw.choice(["a", "b", "ab", "aab"]), draw.choice("248")
        world.add_group(name, draw.randint(1, 3), label=draw.choice([EKS, GKE]), zones=zones, cpu=cpu)
    if draw.random() < 0.5:
        world.deploy(0, "500m", "agent", "DaemonSet")
    for app in ("x", "y", "z")[: draw.randint(1, 3)]:
        rules = [rule(key, draw.choice([app, "x"])) for rule in (spread, apart) for key in (ZONE, HOSTNAME)]
        spec = draw.choice([{}, {}, {"nodeSelector": {ZONE: draw.choice("abc")}}, {"priority": 5}, *rules])
        world.deploy(draw.randint(1, 6), draw.choice(["500m", "1", "3", "5"]), app, **spec)
    return world


def has_workload(world, node):
    return any(pod.node_name == node.name and not is_node_bound(pod) for pod in world.pods)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(25))
def test_a_random_cluster_settles_within_its_limits_with_a_reason_for_each_pod_and_node(seed, monkeypatch):
    world, passes = build_random_world(seed), []

    def plan_and_record(state, pods):
        plan = plan_scale_up(state, pods)
        passes.extend([(plan.scale_up, len(world.added))] if plan.scale_up else [])
        return plan

    monkeypatch.setattr(controller, "plan_scale_up", plan_and_record)
    world.settle()
    assert not [text for text in world.said() if "FailedReconcile" in text]
    assert encode_checkpoint(world.folded()) == world.checkpoint()
    plan = plan_scale_up(world.simulation)
    assert {plan.verdicts[pod.key].code for pod in world.pending} <= {"refused", "ignored"}
    for group in plan.groups:
        assert group.max_size is None or len(group.nodes) <= max(group.max_size, len(group.own_nodes))
    for scale_up, before in passes:
        if not all(has_workload(world, node) for node in world.added[before : before + len(scale_up.nodes)]):
            # The cloud chose another zone, the pods went to other nodes, or a rule between pods now excludes them.
            waiting = [pod for pod in world.pending if pod.key in {pod.key for pod in scale_up.pods}]
            assert not waiting or len(scale_up.group.zones) > 1 or any(map(has_rules, world.pods))


def has_rules(pod):
    return not is_node_bound(pod) and bool(pod.spec.affinity or pod.spec.topology_spread_constraints)


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(10))
def test_counting_replicas_plans_as_many_nodes_as_trying_each(seed, monkeypatch):
    world = build_random_world(seed)
    world.run(5)
    counted = plan_scale_up(world.simulation)
    monkeypatch.setattr(packing, "is_countable", lambda cycle: False)
    tried = plan_scale_up(world.simulation)
    assert [verdict.message for verdict in counted.verdicts.values()] == [
        verdict.message for verdict in tried.verdicts.values()
    ]


@pytest.mark.parametrize(
    ("spec", "is_own"),
    [
        ({"containers": [{"name": "main", "image": IMAGE}]}, True),
        ({"containers": [{"name": "main"}]}, False),
        ({}, False),
    ],
)
def test_a_pod_without_containers_or_images_does_not_run_the_autoscaler(spec, is_own):
    world = GroupWorld()
    world.add("Pod", {"metadata": {"name": "p"}, "spec": spec})
    assert bool(list_own_pods(world.simulation, CLUSTER_AUTOSCALER)) == is_own


@pytest.mark.parametrize(("cpu", "blocked"), [("1", ["web"]), ("5", [])])
def test_a_full_group_blocks_only_a_pod_that_its_nodes_could_take(cpu, blocked):
    world = a_world(max_size=1)
    world.deploy(1, cpu)
    world.settle()
    plan = plan_scale_up(world.simulation)
    assert [group.name for group in list_blocked_groups(plan.verdicts.values())] == blocked


@pytest.mark.parametrize(("selector", "has_doubt"), [({}, True), ({EKS: "web"}, False)])
def test_a_group_without_nodes_raises_no_doubt_about_a_pod_that_selects_another(selector, has_doubt):
    world = GroupWorld(size("web", 10), size("empty", 10))
    world.add_group("web")
    world.deploy(1, "5", nodeSelector=selector)
    world.settle()
    assert ("group empty" in find_doubt(world)) == has_doubt
