"""A fork of a simulation lives on exactly as the original would, and neither changes the other."""

import pytest
from hypothesis import given, settings

from scheduler.engine.commands import DeleteObject
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.codec import codec
from scheduler.engine.simulation.fork import fork, fork_for_run
from scheduler.engine.simulation.simulation import Simulation
from tests.engine.logs import encode_log
from tests.engine.random_commands import lived, perform, scripts
from tests.engine.scenario import START_US
from tests.engine.workload_world import World, a_workload


@pytest.mark.slow
@settings(max_examples=40)
@given(scripts())
def test_whatever_happens_a_fork_lives_on_as_the_original_would(script):
    assert encode_log(lived(script, restart=fork)) == encode_log(lived(script))


@settings(max_examples=30)
@given(scripts(), scripts())
def test_a_fork_leaves_the_original_as_it_was(before, after):
    simulation, _ = Simulation.create("life", 7, START_US, {}, Settings(controllers=True))
    for command in before:
        perform(simulation, command)
    stored = codec.encode_checkpoint(simulation)
    copy = fork(simulation)
    assert codec.encode_checkpoint(copy) == stored
    for command in after:
        perform(copy, command)
    copy.validate()
    simulation.validate()
    assert codec.encode_checkpoint(simulation) == stored


def check_fork_outlives(simulation, change):
    """After `change` is made to the original, the fork is as it was, and takes the same change with the same result."""
    stored, copy = codec.encode_checkpoint(simulation), fork_for_run(simulation)
    change(simulation)
    assert codec.encode_checkpoint(copy) == stored
    copy.validate()
    change(copy)
    copy.validate()
    simulation.validate()
    assert codec.encode_checkpoint(copy) == codec.encode_checkpoint(simulation)


@settings(max_examples=30)
@given(scripts(), scripts())
def test_the_original_leaves_a_fork_as_it_was(before, after):
    simulation, _ = Simulation.create("life", 7, START_US, {}, Settings(controllers=True))
    for command in before:
        perform(simulation, command)
    check_fork_outlives(simulation, lambda state: [perform(state, command) for command in after])


def test_a_fork_keeps_its_owned_pods_budgets_dependents_and_images():
    world = World(2)
    world.add("Deployment", a_workload("Deployment"))
    world.add("PodDisruptionBudget", {"metadata": {"name": "all"}, "spec": {"selector": {}, "minAvailable": 1}})
    world.add("Node", {"metadata": {"name": "full"}, "status": {"images": [{"names": ["app:1"], "sizeBytes": 9}]}})
    owner = {"apiVersion": "v1", "kind": "Node", "name": "full", "uid": "1"}
    world.add("Service", {"metadata": {"name": "owned", "ownerReferences": [owner]}})
    world.run(100)
    pod = world.names()[0]

    def change(state):
        assert state.cluster.get_budget_index("default").covered["default/all"].total == 3
        state.handle(DeleteObject("Pod", "default", pod))
        state.handle(DeleteObject("Node", "", "full"))

    check_fork_outlives(world.simulation, change)
