"""What waiting preemptors reuse of each other's attempts changes no decision and no message."""

import random

import pytest

from scheduler.engine.cluster import columns
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Budget, Driver
from tests.sampling import IS_FULL
from tests.scheduler.builders import a_node, a_pod


def make_cluster(rng):
    """Yield eight full nodes, and for each a Pending pod that must preempt two or three of its four pods."""

    def make_pod(name, cpu, memory, **spec):
        return a_pod(name, cpu, memory, terminationGracePeriodSeconds=rng.randrange(1, 30), **spec)

    for number in range(8):
        host = f"node-{number}"
        yield a_node(host)
        for letter in "abcd":
            yield make_pod(f"low-{number}{letter}", "1", "2000Mi", nodeName=host)
        yield make_pod(f"high-{number}", rng.choice("23"), "7Gi", priority=rng.choice([100, 100, 200]))


def play(seed):
    objects = list(make_cluster(random.Random(seed)))
    state = load_simulation(objects, {}, seed=seed, settings=Settings(grace_periods=True))
    steps = Driver(state, wait=lambda state: state.next_timer_us).iterate_steps(budget=Budget(steps=200))
    return [event for events in steps for event in events]


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(100 if IS_FULL else 3))
def test_a_run_is_the_same_without_the_cache(seed, monkeypatch):
    cached = play(seed)
    assert sum(event.kind == "CycleFinished" for event in cached) > 24
    monkeypatch.setattr(columns, "Memo", lambda columns: None)
    assert cached == play(seed)
