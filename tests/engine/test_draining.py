"""A drain is kubectl's: it refuses what needs an option, and takes its nodes in turn."""

import pytest

from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import CancelScenario, DrainNodes
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.events import ScenarioLoaded
from scheduler.engine.scenario import CarriedCommand, CarriedEdit
from scheduler.engine.simulation.codec.codec import decode_checkpoint, encode_checkpoint
from tests.engine.workload_world import World, patch_node
from tests.what_if import manifests as build

NAMES = ("n0", "n1", "n2")
SCRATCH = [{"name": "scratch", "emptyDir": {}}]
LOST = {"conditions": [{"type": "Ready", "status": "Unknown"}]}


def start(*names):
    """Return a world with a bare pod on each of these nodes, which has its node's name."""
    world = World(3, grace_periods=True)
    for name in names:
        world.add("Pod", build.pod(name, name, labels={"app": name}))
    return world


def list_terminating(world):
    return [pod.name for pod in world.pods if pod.is_terminating]


def test_nodes_are_cordoned_together_and_drained_in_turn():
    world = start(*NAMES)
    world.do(DrainNodes(NAMES, force=True))
    assert all(node.spec.unschedulable for node in world.simulation.objects("Node"))
    seen = []
    for seconds in (29, 1.5, 1, 31, 30):
        world.simulation = decode_checkpoint(world.checkpoint())
        world.run(seconds)
        seen.append((world.names(), list_terminating(world)))
    rest = ["n1", "n2"]
    assert seen == [(list(NAMES), ["n0"]), (rest, []), (rest, ["n1"]), (["n2"], ["n2"]), ([], [])]
    assert not world.simulation.node_timers.drains.is_unfinished
    assert encode_checkpoint(world.folded()) == world.checkpoint()


@pytest.mark.parametrize(
    ("release", "left"),
    [
        (lambda world: None, ["n0", "n2"]),
        (lambda world: world.delete("PodDisruptionBudget", "n0"), []),
        (lambda world: world.do(DrainNodes(("n0",), ignore_budgets=True, force=True)), []),
        (lambda world: world.delete("Node", "n0"), []),
        (lambda world: patch_node(world, "n0", spec={"unschedulable": None}), ["n0"]),
        (lambda world: (world.do(CancelScenario()), world.delete("Pod", "n0")), ["n2"]),
        (lambda world: (patch_node(world, "n2", spec={"unschedulable": None}), world.delete("Pod", "n0")), ["n2"]),
    ],
)
def test_later_nodes_wait_for_a_blocked_one(release, left):
    world = start("n0", "n2")
    world.add("PodDisruptionBudget", build.budget("n0", minAvailable=1))
    world.do(DrainNodes(NAMES, force=True))
    world.run(100)
    assert (world.simulation.node_timers.drains.list_waiting(), list_terminating(world)) == (["n1", "n2"], [])
    release(world)
    world.run(100)
    assert world.names() == left


def test_a_drain_goes_on_after_an_eviction_that_has_failed():
    world = start("n0", "n1")
    for name in ("first", "second"):
        world.add("PodDisruptionBudget", build.budget("n0", name, minAvailable=0))
    world.do(DrainNodes(NAMES, force=True))
    world.run(32)
    assert world.names() == ["n0"]


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({}, "pass force"),
        ({"force": True}, "pass delete_emptydir_data"),
        ({"delete_emptydir_data": True}, "pass force"),
    ],
)
def test_a_drain_loses_nothing_by_default(options, cause):
    world = start()
    world.add("Pod", build.pod("bare", "n1", volumes=SCRATCH))
    with pytest.raises(Refused, match=f"Node n1 cannot be drained: .*default/bare.*{cause}"):
        world.do(DrainNodes(NAMES, **options))
    assert not any(node.spec.unschedulable for node in world.simulation.objects("Node"))


def test_a_grace_period_below_minus_one_is_invalid():
    with pytest.raises(Invalid, match="grace_seconds"):
        start().do(DrainNodes(NAMES, grace_seconds=-2))


@pytest.mark.parametrize(("version", "is_evicted"), [("apps/v1", False), ("apps.kruise.io/v1alpha1", True)])
def test_only_the_pods_of_the_built_in_daemon_set_are_skipped(version, is_evicted):
    world = start()
    world.add("Pod", build.pod("agent", "n0", owner=(version, "DaemonSet", "agent")))
    world.do(DrainNodes(("n0",)))
    assert list_terminating(world) == ["agent"] * is_evicted


def carry(world, **fields):
    """Play a command that an earlier release has stored in an edit."""
    edit = CarriedEdit(1, (CarriedCommand(fields),))
    world.simulation.emit(ScenarioLoaded("edits", [edit.build_step(world.simulation.now_us + SECOND_US, "old")]))
    world.log += world.simulation.take_emitted()
    world.run(1)


@pytest.mark.parametrize(
    ("fields", "left"),
    [
        ({"command": "drain-nodes", "names": NAMES, "grace_seconds": -2, "order": None, "requeues": False}, ["n2"]),
        ({"command": "drain-nodes", "names": NAMES, "grace_seconds": 0, "requeues": True}, []),
        ({"command": "delete-nodes", "names": ["n0", "n2"], "requeues": False}, ["n1"]),
        ({"command": "delete", "kind": "Pod", "namespace": "default", "name": "n2", "grace_seconds": 0}, ["n0", "n1"]),
        ({"command": "delete", "kind": "Pod", "namespace": "default", "name": "n0", "grace_seconds": -2}, ["n1", "n2"]),
        ({"command": "delete", "kind": "Pod", "namespace": "default", "name": "n2", "grace_seconds": -2}, list(NAMES)),
    ],
)
def test_the_stored_edits_of_earlier_releases_play_as_they_did(fields, left):
    world = start(*NAMES)
    patch_node(world, "n2", status=LOST)
    carry(world, **fields)
    assert world.names() == left
