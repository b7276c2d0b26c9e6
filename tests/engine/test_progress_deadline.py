"""When a rollout passes its deadline. test_statuses.py compares the conditions with a real controller's."""

import pytest

from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.playing.settling import Ending
from scheduler.analysis.playing.visible_events import is_visible
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceClock
from scheduler.engine.objects import merge_patch
from scheduler.engine.simulation.codec.state import build_checkpoint, restore
from scheduler.engine.simulation.fork import fork, fork_for_run
from scheduler.engine.workloads.deployment_conditions import is_past_deadline
from tests.engine.workload_world import World, a_template, a_workload


def build_web(cpu="99", replicas=1, **spec):
    return a_workload("Deployment", replicas, template=a_template(cpu=cpu), progressDeadlineSeconds=20, **spec)


def has_failed(state):
    return is_past_deadline(state.cluster.get("Deployment", "default", "web").status)


@pytest.fixture
def world():
    """A rollout that has been stuck for 15 of its 20 seconds."""
    world = World(nodes=1)
    world.add("Deployment", build_web("1"))
    world.run(5)
    world.update("Deployment", build_web())
    world.run(15)
    return world


def test_no_run_waits_for_the_deadline_which_is_one_step(world):
    state, before = world.simulation, fork(world.simulation)
    assert Ending(state).is_reached(state)
    assert Ending(state).name_next_timer(state) == "the progress deadline of Deployment default/web"
    [event] = world.do(AdvanceClock(state.next_timer_us))
    assert has_failed(state)
    assert is_visible(event)
    assert [mark.label for mark in Lives(before, [event]).marks] == ["web exceeded its progress deadline"]


def test_every_copy_but_a_dry_run_keeps_the_timer(world):
    state, restarted = world.simulation, world.folded()
    for is_on in (False, True):
        restarted.switch_controllers(on=is_on)
    copies = [world.folded(), restore(build_checkpoint(state)), fork_for_run(state), restarted, fork(state)]
    for copy in copies:
        copy.handle(AdvanceClock(copy.now_us + 7 * SECOND_US))
    assert list(map(has_failed, copies)) == [True, True, True, True, False]


@pytest.mark.parametrize(("change", "seconds"), [({}, 5), ({"cpu": "98"}, 20), ({"replicas": 8}, 20)])
def test_only_progress_moves_the_deadline(world, change, seconds):
    world.update("Deployment", build_web(**change))
    world.run(seconds)
    assert not has_failed(world.simulation)
    world.run(2)
    assert has_failed(world.simulation)


def test_the_deadline_counts_anew_after_a_pause(world):
    for is_paused, seconds in ((True, 100), (False, 20)):
        world.update("Deployment", build_web(paused=is_paused))
        world.run(seconds)
        assert not has_failed(world.simulation)
    world.run(2)
    assert has_failed(world.simulation)


def test_a_rollback_is_progress_at_once_and_a_lost_pod_is_no_rollout(world):
    world.run(10)
    world.update("Deployment", build_web("1"))
    world.run(0.1)
    assert not has_failed(world.simulation)
    world.run(5)
    world.delete("Node", "n0")
    for name in world.names():
        world.delete("Pod", name)
    world.run(100)
    assert world.status("Deployment", "web")["availableReplicas"] == 0
    assert not has_failed(world.simulation)


def test_a_deleted_deployment_leaves_no_timer(world):
    world.delete("Deployment", "web")
    assert world.simulation.next_timer_us is None


@pytest.mark.parametrize("conditions", [None, [{"type": "Progressing", "status": "True", "reason": "x1"}]])
def test_an_imported_status_that_is_right_stays_and_scaling_begins_no_rollout(conditions):
    world = World(nodes=1)
    world.add("Deployment", build_web("1"))
    world.run(5)
    status = merge_patch(world.status("Deployment", "web"), {"conditions": conditions})
    world.update("Deployment", build_web("1") | {"status": status})
    world.run(5)
    assert world.status("Deployment", "web") == status
    world.update("Deployment", build_web("1", replicas=20))
    world.run(30)
    assert world.status("Deployment", "web")["availableReplicas"] < 20
    assert not has_failed(world.simulation)


def test_the_deadline_of_a_recreation_counts_from_when_the_old_pods_are_gone():
    world, strategy = World(nodes=1, grace_periods=True), {"type": "Recreate"}
    world.add("Deployment", build_web("1", strategy=strategy))
    world.run(5)
    world.update("Deployment", build_web(strategy=strategy))
    world.run(30 + 19)
    assert not has_failed(world.simulation)
    world.run(4)
    assert has_failed(world.simulation)
