"""`manage.py benchmark`: its figures, its workloads, and a guard against losing the engine's speed unnoticed."""

import gc
import json
from cProfile import Profile

import pytest
from django.core.management import CommandError, call_command

from scheduler.management.benchmark import WORKLOADS, Size, StuckError
from scheduler.management.benchmark.measure import run, set_up


def figures(capsys, **options):
    """Without the `django_db` mark: any use of the database would fail."""
    call_command("benchmark", output="json", **options)
    return json.loads(capsys.readouterr().out)


@pytest.mark.sweep
@pytest.mark.parametrize("workload", WORKLOADS)
def test_every_workload_ends_with_all_pods_bound(capsys, monkeypatch, workload):
    monkeypatch.setattr("scheduler.management.benchmark.calibration.BATCHES", 1)
    found = figures(
        capsys, nodes=20, pods=40, workload=workload, percentage=0, bound=0 if workload == "preempt" else 10
    )
    assert found["workload"] == workload
    assert [found[name] for name in ("nodes", "pods", "percentage")] == [20, 40, 0]
    assert 0 < found["p50_us"] <= found["p99_us"]
    assert all(found[name] > 0 for name in ("pods_per_second", "peak_rss_mib", "yardstick_us"))


def test_what_was_asked_for_is_there_before_the_clock_starts():
    simulation = set_up(WORKLOADS["spread"], Size(nodes=10, pods=7, bound=30), 100)
    assert len(simulation.queue) == 7
    assert [len(info.pods) for info in simulation.cluster] == [3] * 10
    assert run(simulation, 7)
    assert len(simulation.queue) == 0


@pytest.mark.slow
def test_pods_that_fit_nowhere_are_told(capsys):
    with pytest.raises(CommandError, match="90 of 200 pods could not be scheduled"):
        call_command("benchmark", nodes=1, pods=200)
    with pytest.raises(StuckError):
        run(set_up(WORKLOADS["simple"], Size(1, 111), 0), 111)


def test_sizes_that_make_no_sense_are_refused():
    with pytest.raises(CommandError, match="at least one node"):
        call_command("benchmark", nodes=0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("workload", "nodes", "calls"),
    [("simple", 100, 1_000), ("simple", 2000, 1_000), ("spread", 2000, 1_800), ("preempt", 100, 10_000)],
)
def test_an_attempt_makes_no_more_than_so_many_calls(workload, nodes, calls):
    """Each limit is about one and a half times the mean, which does not depend on the machine."""
    simulation = set_up(WORKLOADS[workload], Size(nodes, pods=200), 100)
    with Profile() as profile:
        attempts = run(simulation, 200)
    assert sum(entry.callcount for entry in profile.getstats()) < calls * len(attempts)


def tracked(bound):
    simulation = set_up(WORKLOADS["spread"], Size(nodes=20, pods=1, bound=bound), 100)
    gc.collect()
    return len(gc.get_objects()), simulation


def test_a_bound_pod_adds_hardly_anything_for_the_garbage_collector_to_walk():
    """A pass over all objects stops everything: with six objects a pod, 150,000 pods cost half a second each time."""
    gc.freeze()  # leaves out the objects of other tests
    tracked(100)
    few, many = tracked(100)[0], tracked(1100)[0]
    assert many - few < 2 * 1000
