"""Run pauses when a workload wants far more pods than the cluster can hold."""

import pytest

from scheduler.analysis.playing import excess_demand
from scheduler.engine.commands import AdvanceToNextTimer
from scheduler.models import Pod
from scheduler.runner import run
from scheduler.services import objects_apply, run_start
from scheduler.services.resources.workloads import workloads_scale
from tests.engine.workload_world import World, a_template, a_united_deployment, a_workload
from tests.scheduler.builders import a_cluster
from tests.scheduler.runner.running import runner, turns

__all__ = ["runner"]
QUOTA = {"metadata": {"name": "few", "namespace": "default"}, "spec": {"hard": {"pods": "30"}}}
POOL = {"apiVersion": "karpenter.sh/v1", "metadata": {"name": "pool"}, "spec": {"template": {"spec": {}}}}


@pytest.fixture(autouse=True)
def small_limits(monkeypatch):
    monkeypatch.setattr(excess_demand, "MIN_QUEUED", 20)
    monkeypatch.setattr(excess_demand, "MAX_EXCESS", 1_000)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_run_pauses_with_the_reason_and_goes_on_after_a_scale_down(runner, monkeypatch):
    monkeypatch.setattr(run, "SLICE_SECONDS", 0.01)
    cluster, united = a_cluster(nodes=1, pods=0), a_united_deployment(replicas=2)
    objects_apply(cluster.pk, [{"apiVersion": "apps.kruise.io/v1alpha1", "kind": "UnitedDeployment", **united}])
    key = "UnitedDeployment", "default", united["metadata"]["name"]

    def scale_and_run(replicas):
        workloads_scale(cluster.pk, [key], replicas)
        run_start(cluster.pk, speed=0)
        turns(runner, cluster, limit=10_000)
        return cluster.wanted_reason, Pod.objects.filter(cluster=cluster, name__startswith="ud-").count()

    scale_and_run(2)
    reason, pods = scale_and_run(999_999_999)
    wanted = "wants 999,999,999 pods, far more than the cluster can hold"
    assert reason == f"Paused: default/{key[2]} {wanted}. Scale it down to go on."
    assert pods < 5_000
    assert scale_and_run(999_999_999) == (reason, pods)
    assert scale_and_run(2) == ("", 2)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("replicas", "cpu", "more", "is_excess"),
    [
        (1_100, "1m", None, False),  # the nodes have slots for 330
        (1_400, "1m", None, True),
        (1_100, "1", None, True),
        (1_400, "1m", ("ResourceQuota", QUOTA), False),
        (1_400, "1m", ("NodePool", POOL), False),
        (150_001, "1m", ("NodePool", POOL), True),
    ],
)
def test_demand_is_compared_with_what_the_nodes_could_hold(replicas, cpu, more, is_excess):
    world = World()
    if more:
        world.add(*more)
    world.add("ReplicaSet", a_workload("ReplicaSet", replicas, template=a_template(cpu=cpu)))
    world.simulation.handle(AdvanceToNextTimer())
    assert len(world.simulation.queue) > 20
    assert bool(excess_demand.find_excess_demand(world.simulation)) is is_excess


@pytest.mark.sweep
@pytest.mark.parametrize(("sizes", "total"), [((600, 700), None), ((600, 800), 1_400)])
def test_the_workloads_count_together(sizes, total):
    world = World()
    for size in sizes:
        workload = a_workload("ReplicaSet", size, template=a_template(cpu="1m"))
        world.add("ReplicaSet", workload | {"metadata": workload["metadata"] | {"name": f"of-{size}"}})
    world.simulation.handle(AdvanceToNextTimer())
    demand = excess_demand.find_excess_demand(world.simulation)
    assert (demand and (demand.largest.desired, demand.total)) == (total and (800, total))
