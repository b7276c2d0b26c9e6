"""What a deleted object owns goes with it, and a StatefulSet's claims follow its retention policy."""

import random

import pytest
from msgspec.structs import replace

from scheduler.engine.commands import AddObject, CompleteDeletions, DeleteObject, DrainNodes
from scheduler.engine.objects import merge_patch
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from scheduler.engine.simulation.fork import fork
from scheduler.services.resources.dependents import find_dependents
from tests.engine import garbage_cases as cases
from tests.engine.builders import a_pod
from tests.engine.garbage_cases import CASES, A, B, C, add, change, delete, describe_world, play_step
from tests.engine.storage_builders import a_class, a_csi_node, a_volume
from tests.engine.workload_world import REPAIR, World, patch_node
from tests.what_if import manifests as build

DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
OPERATED = {"apiVersion": "example.test/v1", "kind": "Database", "metadata": {"name": "main"}}


def play(steps, world=None):
    world = world or World(1, grace_periods=True)
    for step in steps:
        play_step(world, step)
        world.run(100)
    return world


def switch(world, *, on):
    world.log += world.simulation.change_settings(replace(world.simulation.settings, controllers=on))
    world.do(CompleteDeletions())


def own(manifest, *owners, uid="1", **metadata):
    references = cases.build_references(add(manifest, *owners), lambda owner: uid)
    return merge_patch(manifest, {"metadata": {"ownerReferences": references, **metadata}})


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES)
def test_a_deletion_leaves_what_kubernetes_leaves(name):
    steps, left = CASES[name]
    world = play(steps)
    assert describe_world(world) == left
    assert encode_checkpoint(world.folded()) == world.checkpoint()


@pytest.mark.sweep
@pytest.mark.parametrize("name", [name for name, (steps, _) in CASES.items() if steps[-1].action == "delete"])
def test_deletions_are_completed_when_controllers_start(name):
    steps, left = CASES[name]
    count = max(number for number, step in enumerate(steps, 1) if step.action != "delete")
    world = play(steps[:count])
    switch(world, on=False)
    play(steps[count:], world)
    world.simulation = decode_checkpoint(world.checkpoint())
    switch(world, on=True)
    world.run(100)
    assert describe_world(world) == left


@pytest.mark.sweep
@pytest.mark.parametrize("name", [name for name in CASES if "controller" not in name])
def test_an_advanced_stateful_set_keeps_the_same_claims(name):
    steps, left = CASES[name]
    advanced = {"apiVersion": "apps.kruise.io/v1beta1"}
    steps = [s._replace(manifest=s.manifest | advanced) if s.manifest["kind"] == "StatefulSet" else s for s in steps]
    assert describe_world(play(steps)).split() == [word for word in left.split() if word != "db"]


def test_a_reserved_ordinal_loses_its_claim():
    advanced = cases.ON_SCALE | {"apiVersion": "apps.kruise.io/v1beta1"}
    world = play([add(advanced), change(advanced, reserveOrdinals=[0])])
    assert describe_world(world) == "data-db-1 data-db-2 db-1<db db-2<db"


def test_a_claim_stays_if_the_rule_is_dropped_while_its_pod_stops():
    world = play([add(cases.ON_SCALE)], start_with_volumes())
    play_step(world, cases.SHRINK)
    world.run(5)
    assert "data-db-1<db-1" in describe_world(world)
    play([cases.DROP_RULES], world)
    assert describe_world(world) == "data-db-0 data-db-1 db db-0<db"


def test_retained_claims_are_never_written():
    world = play([add(cases.KEEPS), cases.SHRINK, delete(cases.KEEPS)])
    kinds = [event.kind for event in world.log if getattr(event.payload, "object_kind", "") == cases.CLAIM]
    assert kinds == ["ObjectAdded"] * 2


def test_claims_go_with_a_set_whose_controller_never_ran():
    world = World(1, controllers=False)
    pod = build.pod("db-0", "n0", owner=("apps/v1", "StatefulSet", "db"), **build.mounting("data-db-0"))
    play([add(cases.ALWAYS), add(cases.build_claim("data-db-0"))], world)
    world.add("Pod", pod)
    play([delete(cases.ALWAYS)], world)
    switch(world, on=True)
    assert describe_world(world) == ""


def start_with_volumes(**fields):
    world = World(1, grace_periods=True)
    world.add("StorageClass", merge_patch(a_class(**fields), {"metadata": {"annotations": {DEFAULT_CLASS: "true"}}}))
    return world


def list_phases(world):
    return sorted(volume.status.phase for volume in world.simulation.objects("PersistentVolume"))


@pytest.mark.parametrize(("policy", "left"), [("Delete", ["Bound"]), ("Retain", ["Bound", "Released"])])
def test_a_replica_that_returns_gets_a_new_volume(policy, left):
    world = play([add(cases.ON_SCALE), cases.SHRINK], start_with_volumes(reclaimPolicy=policy))
    assert list_phases(world) == left
    play([change(cases.KEEPS, replicas=2)], world)
    assert (list_phases(world), world.status("StatefulSet", "db")["readyReplicas"]) == (["Bound", *left], 2)


def test_a_released_volume_serves_no_new_claim():
    world = start_with_volumes(provisioner="kubernetes.io/no-provisioner")
    for name in "ab":
        world.add("PersistentVolume", a_volume(name, phase="Available", storageClassName="late"))
    play([add(cases.ON_SCALE), cases.SHRINK, change(cases.KEEPS, replicas=2)], world)
    assert (list_phases(world), world.status("StatefulSet", "db")["readyReplicas"]) == (["Bound", "Released"], 1)


def test_an_owner_that_the_input_lacks_keeps_its_dependents():
    world = play([add(A)])
    world.add("Service", own(B, OPERATED))
    world.add("Service", own(C, A, OPERATED))
    assert describe_world(play([delete(A)], world)) == "b<main c<main"


def test_only_a_uid_ties_an_object_to_a_custom_resource_in_another_namespace():
    world = World(1)
    world.add("Database", merge_patch(OPERATED, {"metadata": {"uid": "1"}}))
    world.add("Service", merge_patch(A, {"metadata": {"uid": "1"}}))
    world.add("Service", own(cases.D, OPERATED, namespace="other"))
    world.add("Service", own(B, OPERATED, uid="2", namespace="other"))
    world.add("Service", own(C, A, namespace="other"))
    world.add("Service", own(B, A | {"apiVersion": "serving.test/v1"}))
    play([delete(OPERATED), delete(A)], world)
    assert list(world.simulation.cluster.objects["Service"]) == ["other/b", "other/c", "default/b"]


def test_a_restored_owner_keeps_its_dependents():
    world, owner = World(1, controllers=False), merge_patch(OPERATED, {"metadata": {"uid": "1"}})
    world.add("Database", owner)
    world.add("Service", own(A, OPERATED))
    world.delete("Database", "main")
    world.add("Database", owner)
    switch(world, on=True)
    assert describe_world(world) == "a<main"


def test_a_node_takes_neither_its_registration_nor_its_machine_s_owner_with_it():
    world, node = World(1), build.node("n0")
    pool = {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "pool"}}
    world.do(AddObject("NodePool", pool))
    world.do(AddObject("NodeClaim", own(pool | {"kind": "NodeClaim"}, pool)))
    world.add("CSINode", own(a_csi_node("n0"), node))
    world.add("Service", own(A, node))
    world.do(DeleteObject("NodePool", "", "pool"))
    world.do(DeleteObject("Node", "", "n0"))
    assert [len(world.simulation.objects(kind)) for kind in ("NodeClaim", "CSINode", "Service")] == [1, 1, 0]


@pytest.mark.parametrize("is_on", [True, False])
@pytest.mark.parametrize("seconds", [0, 30])
@pytest.mark.parametrize("is_first", [True, False])
def test_a_drain_does_not_bring_back_the_pods_of_an_evicted_pod(is_on, seconds, is_first):
    world = World(2, controllers=is_on)
    pods = [cases.DRIVER, build.pod("worker", "n0", owner=("v1", "Pod", "driver"))]
    for pod in pods if is_first else reversed(pods):
        world.add("Pod", pod)
    world.do(DrainNodes(("n0",), grace_seconds=seconds, force=True))
    world.run(100)
    switch(world, on=True)
    assert world.names() == []


def test_a_fork_and_a_preview_leave_the_original_as_it_is():
    world = play([add(A), add(B, A), add(C, A, B)])
    fork(world.simulation).handle(DeleteObject("Service", "default", "b"))
    assert find_dependents(world.simulation, [("Service", "default", "b")]) == []
    assert [key[2] for key in find_dependents(world.simulation, [("Service", "default", "a")])] == ["b", "c"]
    assert describe_world(play([delete(A)], world)) == ""


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(12))
def test_pods_that_own_each_other_survive_every_way_to_lose_one(seed):
    chance = random.Random(seed)
    world = World(2, grace_periods=chance.random() < 0.5, async_preemption=chance.random() < 0.5)
    names = [f"p{number}" for number in range(8)]
    for name in names:
        pod = a_pod(name, node=chance.choice(["n0", "n1", ""]), cpu=chance.choice("113"), priority=chance.randrange(3))
        pod = own(pod, *map(build.pod, chance.sample(names, chance.choice([0, 1, 1, 2]))))
        annotations = {"podium.dev/duration": "20s"} if chance.random() < 0.4 else {}
        world.add("Pod", merge_patch(pod, {"metadata": {"annotations": annotations}}))
    world.run(chance.choice([0, 10]))
    out_of_service = {"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}
    patch_node(world, "n0", spec={"taints": chance.choice([[], [REPAIR], [out_of_service]])})
    drain = DrainNodes(("n1",), grace_seconds=chance.choice([0, 5]), force=True)
    world.do(chance.choice([drain, drain, DeleteObject("Node", "", "n1")]))
    world.run(400)
    owners = {owner.name for pod in world.pods for owner in pod.metadata.owner_references or ()}
    assert owners <= set(world.names())
    assert encode_checkpoint(world.folded()) == world.checkpoint()
