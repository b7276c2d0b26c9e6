"""On random clusters, every fix that is said to work does when it is played, and the early end finds the best one."""

import random

import pytest

from scheduler.analysis.dry_run import DryRun
from scheduler.analysis.workloads import summarize_workload
from scheduler.engine.commands import ActivatePods
from scheduler.engine.framework.fixes.change import Clone
from scheduler.engine.simulation.batch import load_simulation
from scheduler.fixes import queue_pruning
from scheduler.fixes.execution import apply_plan, enable_controllers
from scheduler.fixes.plan import find_workload, plan_fix
from scheduler.fixes.search import Search, ranked
from tests.engine.scenario import with_metadata
from tests.fixes.fix_cases import (
    APART,
    CASES,
    HOST,
    IN_TWO_ZONES,
    PORT,
    TAINT,
    ZONE,
    node,
    pod,
    spread,
    workload,
)
from tests.fixes.test_fix_plans import build_cluster, dump

RULES = [
    {},
    {"affinity": APART},
    {"ports": PORT},
    {"nodeSelector": {"pool": "batch"}},
    spread(),
    {"affinity": IN_TWO_ZONES, **spread(nodeAffinityPolicy="Ignore")},
]
SEEDS = ("label of another workload", "unused volume", "no device class", "spread over a zone that it cannot use")


def generate_cluster(rng, seed):
    """Return random nodes and neighbours, around a case for the first seeds and around a random workload otherwise."""
    nodes = []
    for name in "def"[: rng.randint(1, 3)]:
        spec = rng.choice([{}, {}, {"taints": TAINT}, {"unschedulable": True}])
        labels = {HOST: name, ZONE: rng.choice("abc"), "pool": rng.choice(["general", "batch"])}
        nodes.append(with_metadata(node(name, rng.choice("24"), **spec), labels=labels))
    rivals = [pod(f"rival-{number}", rng.choice("349")) for number in range(rng.randint(0, 3))]
    if seed < len(SEEDS):
        return [*CASES[SEEDS[seed]][0], *(found | {"spec": {"taints": TAINT}} for found in nodes), *rivals]
    kind, cpu = rng.choice(["Deployment", "StatefulSet"]), rng.choice("123")
    own = workload(kind, cpu=cpu, replicas=rng.randint(3, 4), **rng.choice(RULES))
    return [*nodes, workload(name="w", replicas=rng.randint(1, 3)), own, *rivals]


def play(state, key, fix):
    """Return the pods of the pod's workload after the fix, in a plain run with nothing left out."""
    run = DryRun(state, enable_controllers(state))
    apply_plan(run.after, key, plan_fix(run.after, key, fix.edits, state), lambda command: run.apply([command]))
    for _ in range(2):  # as the periodic retry would
        run.run_until()
        run.apply([ActivatePods(tuple(name for name in run.after.pods if run.after.queued(name)))])
    owner = find_workload(state, state.pods[key])
    return summarize_workload(run.after, owner).pods if owner else [run.after.pods[key]]


def check_cluster(seed):
    """Check the fixes for one cluster, and return their kinds."""
    built = build_cluster(generate_cluster(random.Random(seed), seed))
    state = load_simulation(dump(built), None, start_us=built.now_us)
    key = next((key for key, found in state.pods.items() if key.startswith("default/x") and not found.node_name), None)
    if key is None:
        return []
    working = ranked([tried for tried in Search(state, key).tried() if tried.result.fits])
    assert [tried.fix for tried in Search(state, key).find_best()] == [tried.fix for tried in working[:1]]
    for tried in working:
        pods = play(state, key, tried.fix)
        desired = tried.result.replicas.desired if tried.result.replicas else 1
        assert [bool(found.node_name) for found in pods] == [True] * desired, tried.fix.title
        puts = (put for edit in tried.fix.edits if isinstance(edit, Clone) for put in edit.puts)
        assert all(put.path[0] != "status" for put in puts), tried.fix.title
    return [tried.fix.kind for tried in working]


@pytest.mark.sweep
@pytest.mark.parametrize("seed", range(12))
def test_every_fix_holds_when_it_is_played(seed, monkeypatch):
    monkeypatch.setattr(queue_pruning, "_MIN_CROWD", 1 + seed % 2 * 9)
    kinds = check_cluster(seed)
    assert seed >= len(SEEDS) or CASES[SEEDS[seed]][1] in "+".join(kinds)
