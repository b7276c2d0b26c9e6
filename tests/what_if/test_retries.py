"""Retries that must fail are skipped, and no decision changes."""

import json
import random

import pytest

from scheduler.engine.settings import set_version
from scheduler.manifests.scenarios.scenario import read_scenario
from scheduler.manifests.scenarios.what_if_scenarios import plan_scenario
from scheduler.what_if.over_time.comparison import run_trial
from scheduler.what_if.over_time.retries import RetryFilter
from scheduler.what_if.question import Question
from scheduler.what_if.runs.baseline import Baseline
from scheduler.what_if.solver import Task
from tests.sampling import sample_cases
from tests.what_if.arrival_inputs import NEAR_DB, SPECS
from tests.what_if.asking import load
from tests.what_if.manifests import ZONE, node, pod, priority_class, workload, zoned_nodes

VERSIONS = ["1.34", "1.30", "1.16"]
MORE_SPECS = [
    *[{}] * 6,
    {"priorityClassName": "high"},
    {"nodeSelector": {ZONE: "a"}},
    {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": NEAR_DB}}},
]


def list_cycles(objects, steps, version):
    state, cycles = load(objects), []
    state.change_settings(set_version(state.settings, version))
    question = Question("profile", scenario=plan_scenario(read_scenario("steps", json.dumps(steps)), state))

    def decide(cycle):
        decision = cycle.run()
        cycles.append((cycle.number, cycle.now_us, cycle.pod.key, decision.node or decision.victims))
        return decision

    assert run_trial(Baseline(state), question, Task(("current",)), decide).result.sides
    return cycles


def arrive(name, second, seconds, milli_cpu, **spec):
    annotations = {"podium.dev/duration": f"{seconds}s"}
    return {"at": f"{second}s", "object": pod(name, cpu=f"{milli_cpu}m", annotations=annotations, **spec)}


def draw_steps(rng):
    for number in range(24):
        size = rng.choice([2000, rng.randint(500, 4200)])
        step = arrive(f"p{number}", rng.randint(1, 20), rng.choice([10, 20]), size, **rng.choice(SPECS + MORE_SPECS))
        step["object"]["metadata"]["labels"] = {"app": rng.choice(["web", "db", "api"])}
        yield step
    relabelled = {"kind": "Pod", "metadata": {"name": "p2", "labels": {"app": "other"}}}
    for action, manifest in ("delete", pod("p1")), ("patch", relabelled), ("add", node("new")), ("drain", node("b1")):
        yield {"at": f"{rng.randint(21, 60)}s", "action": action, "object": manifest}


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample_cases([*range(5, 150), *range(5)], every=50))
def test_skipping_retries_changes_no_decision_or_cycle_number(seed, monkeypatch):
    objects = [*zoned_nodes(), priority_class("high", 9), workload("StatefulSet", "web", 1)]
    arguments = objects, list(draw_steps(random.Random(seed))), VERSIONS[seed % 3]
    some = list_cycles(*arguments)
    monkeypatch.setattr(RetryFilter, "hold", lambda self, key: None)
    every = list_cycles(*arguments)
    assert [cycle for cycle in some if cycle[-1]] == [cycle for cycle in every if cycle[-1]]
    assert set(some) <= set(every)


@pytest.mark.sweep
@pytest.mark.parametrize("version", VERSIONS)
def test_a_backlog_of_unequal_pods_takes_a_few_cycles_for_each(version):
    steps = [arrive(f"p{number}", 1, 10, 3000 + number, nodeSelector={ZONE: "a"}) for number in range(12)]
    steps += [arrive(f"elsewhere{number}", 2, 1 + number, 100, nodeSelector={ZONE: "b"}) for number in range(4)]
    assert len(list_cycles(zoned_nodes(), steps, version)) <= 3 * len(steps)
