"""What waiting preemptors reuse of each other's attempts changes no decision and no message."""

import random

import pytest

from scheduler.engine.cluster import columns
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.batch import load_simulation
from scheduler.engine.simulation.driver import Budget, Driver
from scripts.measure_loop.clusters import make_preemptors
from tests.sampling import IS_FULL


def play(seed):
    rng, objects = random.Random(seed), list(make_preemptors(8))
    for pod in (manifest["spec"] for manifest in objects if manifest["kind"] == "Pod"):
        pod["terminationGracePeriodSeconds"] = rng.randrange(1, 30)
        if "priority" in pod:
            requests = {"cpu": rng.choice("23"), "memory": "7Gi"}
            pod["containers"] = [{"name": "app", "image": "app", "resources": {"requests": requests}}]
            pod["priority"] = rng.choice([100, 100, 200])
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
