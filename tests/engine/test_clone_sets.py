"""The claims of a CloneSet's pods, and the pods that a user chooses for deletion."""

import msgspec
import pytest

from scheduler.analysis.workloads.lost_nodes import explain_unreplaced
from scheduler.engine.commands import OWN_GRACE_PERIOD, DeleteObject
from scheduler.engine.objects import merge_patch
from scheduler.engine.simulation.codec.codec import encode_checkpoint
from scheduler.engine.workloads.clone_set import INSTANCE_ID
from scheduler.engine.workloads.owned import SPECIFIED_DELETE
from tests.engine.workload_world import World, a_template, a_united_deployment, a_workload

ALPHA, BETA = "apps.kruise.io/v1alpha1", "apps.kruise.io/v1beta1"
CLAIM = "PersistentVolumeClaim"
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
TEMPLATES = [{"metadata": {"name": "data"}, "spec": {**CLAIM_SPEC, "storageClassName": "disk"}}]


def build_world(**settings):
    world = World(**settings)
    storage_class = {"provisioner": "example.com/disk", "volumeBindingMode": "WaitForFirstConsumer"}
    world.add("StorageClass", {"kind": "StorageClass", "metadata": {"name": "disk"}, **storage_class})
    return world


def start(version=ALPHA, replicas=3, **spec):
    world = build_world(grace_periods=True)
    world.add(
        "CloneSet", a_workload("CloneSet", replicas, volumeClaimTemplates=TEMPLATES, **spec) | {"apiVersion": version}
    )
    world.run(10)
    return world


def change(world, kind, name, fields):
    old = msgspec.to_builtins(world.simulation.cluster.get(kind, "default", name))
    world.update(kind, merge_patch(msgspec.json.decode(msgspec.json.encode(old)) | {"kind": kind}, fields))


def list_claims(world):
    return sorted(claim.name for claim in world.simulation.objects(CLAIM))


def assert_settled(world, replicas):
    """Each pod runs with its own claim, and no other claim or volume is left."""
    assert [pod.is_terminating for pod in world.pods] == [False] * replicas
    assert all(pod.node_name for pod in world.pods)
    assert list_claims(world) == [f"data-{name}" for name in world.names()]
    assert len(list(world.simulation.objects("PersistentVolume"))) == replicas
    assert encode_checkpoint(world.folded()) == world.checkpoint()


def test_each_pod_gets_claims_that_go_with_the_set():
    world = start()
    assert_settled(world, 3)
    for pod in world.pods:
        claim = world.simulation.cluster.get(CLAIM, "default", pod.spec.volumes[0].persistent_volume_claim.claim_name)
        assert claim.labels == {"app": "web", INSTANCE_ID: pod.labels[INSTANCE_ID]}
        assert (claim.name, pod.name) == (f"data-{pod.name}", f"web-{pod.labels[INSTANCE_ID]}")
    world.do(DeleteObject("CloneSet", "default", "web", grace_seconds=OWN_GRACE_PERIOD))
    world.run(60)
    assert_settled(world, 0)


@pytest.mark.parametrize(
    ("policy", "spec", "kept", "replicas"),
    [
        ("ReCreate", {"replicas": 1}, 1, 1),
        ("ReCreate", {"template": a_template("app:2")}, 0, 3),
        ("InPlaceIfPossible", {"template": a_template("app:2")}, 3, 3),
    ],
)
def test_the_claims_of_a_pod_that_the_set_deletes_go_too(policy, spec, kept, replicas):
    world = start(updateStrategy={"type": policy})
    before = set(list_claims(world))
    change(world, "CloneSet", "web", {"spec": spec})
    world.run(120)
    assert_settled(world, replicas)
    assert len(before.intersection(list_claims(world))) == kept


@pytest.mark.sweep
@pytest.mark.parametrize("grace_seconds", [0, 30])
@pytest.mark.parametrize(
    ("version", "strategy", "is_reused"),
    [
        (ALPHA, {}, True),
        (ALPHA, {"disablePVCReuse": True}, False),
        (BETA, {}, False),
        (BETA, {"enablePVCReuse": True}, True),
    ],
)
def test_the_claims_of_a_pod_that_others_delete_may_be_reused(version, strategy, is_reused, grace_seconds):
    world = start(version, scaleStrategy=strategy)
    pod = world.pods[0]
    assert bool(explain_unreplaced(world.simulation, pod)) == is_reused
    world.do(DeleteObject("Pod", "default", pod.name, grace_seconds=grace_seconds))
    world.run(10)
    assert world.status("CloneSet", "web")["replicas"] == (2 if is_reused and grace_seconds else 3)
    world.run(30)
    assert_settled(world, 3)
    assert (pod.name in world.names()) == is_reused


def test_a_pod_that_is_still_stopping_holds_up_only_its_own_replacement():
    world = start()
    world.do(DeleteObject("Pod", "default", world.names()[0], grace_seconds=30))
    change(world, "CloneSet", "web", {"spec": {"replicas": 5}})
    world.run(10)
    assert world.status("CloneSet", "web")["replicas"] == 4


@pytest.mark.parametrize("replicas", [2, 3])
@pytest.mark.parametrize("position", [0, 1, 2])
def test_a_listed_pod_is_deleted_first_and_leaves_the_list(position, replicas):
    world = start()
    others = world.names()
    name = others.pop(position)
    change(world, "CloneSet", "web", {"spec": {"replicas": replicas, "scaleStrategy": {"podsToDelete": [name]}}})
    world.run(60)
    assert_settled(world, replicas)
    assert set(world.names()) & {name, *others} == set(others)
    assert not world.simulation.cluster.get("CloneSet", "default", "web").spec.scale_strategy


@pytest.mark.parametrize(("surge", "unavailable", "fewest"), [(0, 1, 2), (1, 0, 3)])
def test_labelled_pods_are_replaced_within_the_budget(surge, unavailable, fewest):
    world = start(updateStrategy={"type": "InPlaceIfPossible", "maxSurge": surge, "maxUnavailable": unavailable})
    before, available = world.names(), []
    for name in before:
        change(world, "Pod", name, {"metadata": {"labels": {SPECIFIED_DELETE: "true"}}})
    for _ in range(100):
        world.run(0.5)
        available.append(world.status("CloneSet", "web")["updatedAvailableReplicas"])
    assert_settled(world, 3)
    assert (min(available), available[-1], set(before) & set(world.names())) == (fewest, 3, set())


def test_a_pod_that_waits_for_a_hook_stays():
    world = start()
    before, labels = world.names(), {SPECIFIED_DELETE: "true", "lifecycle.apps.kruise.io/state": "PreparingDelete"}
    change(world, "Pod", before[0], {"metadata": {"labels": labels}})
    world.run(60)
    assert world.names() == before


def test_a_template_with_the_label_comes_to_rest():
    assert_settled(start(template=a_template(**{SPECIFIED_DELETE: "true"})), 3)


def test_updated_pods_count_as_available_after_min_ready_seconds():
    world = start(minReadySeconds=20)
    status = world.status("CloneSet", "web")
    assert (status["updatedReadyReplicas"], status["updatedAvailableReplicas"]) == (3, 0)
    world.run(20)
    assert world.status("CloneSet", "web")["updatedAvailableReplicas"] == 3


@pytest.mark.parametrize(("version", "is_reused"), [(ALPHA, True), (BETA, False)])
def test_the_subsets_of_a_united_deployment_follow_the_same_rules(version, is_reused):
    world, template = build_world(), {"cloneSetTemplate": {"spec": {"volumeClaimTemplates": TEMPLATES}}}
    united = merge_patch(a_united_deployment(4), {"apiVersion": version, "spec": {"template": template}})
    world.add("UnitedDeployment", united)
    world.run(15)
    deleted, listed = world.names()[0], world.names()[-1]
    world.delete("Pod", deleted)
    change(world, "CloneSet", listed.rpartition("-")[0], {"spec": {"scaleStrategy": {"podsToDelete": [listed]}}})
    world.run(60)
    assert_settled(world, 4)
    assert (deleted in world.names(), listed in world.names()) == (is_reused, False)
    world.update("UnitedDeployment", merge_patch(united, {"spec": {"replicas": 2}}))
    world.run(60)
    assert_settled(world, 2)
