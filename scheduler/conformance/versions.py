"""Replay scheduling attempts recorded from real kube-scheduler binaries, and report message, best nodes and scores."""

from typing import Any

from scheduler.engine.config.policy import convert_policy
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.report import list_best_nodes
from scheduler.engine.settings import Settings, set_version
from scheduler.engine.simulation.batch import load_simulation


def replay_attempt(vector: dict[str, Any]) -> Cycle:
    configuration = convert_policy(vector["policy"]) if "policy" in vector else {}
    simulation = load_simulation(vector["objects"], configuration, settings=set_version(Settings(), vector["version"]))
    cycle = simulation.new_cycle(simulation.pods[vector["pod"]], all_nodes=True)
    cycle.run()
    return cycle


def report_attempt(cycle: Cycle) -> dict[str, Any]:
    assert cycle.decision is not None
    scores = cycle.trace.scores if cycle.needs_scoring else None
    rows = [(name, scores.weighted(name)) for name in scores.normalized] if scores else []
    return {
        "message": cycle.decision.message or None,
        "best": list_best_nodes(cycle),
        "weighted": {name: dict(zip(cycle.trace.feasible, row.tolist(), strict=True)) for name, row in rows},
    }
