"""What counts as a rollout in the sentence on a changing workload."""

import pytest

from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.lives.progress import describe_progress
from tests.engine.united_builders import in_zone
from tests.engine.workload_world import World, a_united_deployment, patch_node

RESERVING = {"type": "Adaptive", "adaptive": {"reserveUnschedulablePods": True, "rescheduleCriticalSeconds": 5}}


def build_united(zone, kind):
    subsets = in_zone("a", zone, maxReplicas=3), "b"
    manifest = a_united_deployment(3, subsets, kind, f"app:{zone}", topology={"scheduleStrategy": RESERVING})
    if kind == "deployment":
        manifest["spec"]["template"]["deploymentTemplate"]["spec"]["strategy"] = {"type": "Recreate"}
    return manifest


@pytest.mark.sweep
@pytest.mark.parametrize(("kind", "is_recreated"), [("cloneSet", True), ("deployment", True), ("deployment", False)])
def test_reserved_pods_that_start_are_no_rollout(kind, is_recreated):
    world = World()
    start = world.folded()
    world.add("UnitedDeployment", build_united("z0", kind))
    world.run(5)
    if is_recreated:
        world.delete("UnitedDeployment", "ud")
        world.add("UnitedDeployment", build_united("z9", kind))
    else:
        world.update("UnitedDeployment", build_united("z9", kind))
    world.run(20)
    first_seq = start.seq if is_recreated else world.simulation.seq
    patch_node(world, "n0", metadata={"labels": {"zone": "z9"}})
    world.run(20)
    lives = Lives(start, world.log[start.seq :])
    sentences = {describe_progress(lives, seq) for seq in range(first_seq, lives.seq)}
    assert "`default/ud`: 6 pods, 3 wanted." in sentences
    assert not [sentence for sentence in sentences if "Rollout" in sentence]
