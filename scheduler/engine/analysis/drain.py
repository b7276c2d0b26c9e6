"""Dry runs of draining and deleting nodes."""

from dataclasses import dataclass

from scheduler.engine.analysis.dry_run import DEFAULT_BUDGET, DryRun, dry_run
from scheduler.engine.commands import DeleteNodes, DrainNodes
from scheduler.engine.objects import Pod
from scheduler.engine.simulation.driver import Budget
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.evictions import EvictionApi, PodEviction, plan_drain, plan_node_deletion, plan_replacement


@dataclass(frozen=True)
class DrainResult:
    """`evictions`: the outcome for each pod after all retries. `replacements`: new pods, by the evicted pod's key."""

    run: DryRun
    evictions: list[PodEviction]
    replacements: dict[str, Pod]


def plan_evictions(simulation: Simulation, command: DrainNodes | DeleteNodes) -> list[PodEviction]:
    """Return what the command does to each pod at once, before any retry."""
    if isinstance(command, DeleteNodes):
        return [one for name in command.names for one in plan_node_deletion(simulation, name)]
    api, ignore = EvictionApi(simulation), command.ignore_budgets
    return [one for name in command.names for one in plan_drain(simulation, name, ignore_budgets=ignore, api=api)]


def simulate_drain(
    simulation: Simulation, command: DrainNodes | DeleteNodes, budget: Budget = DEFAULT_BUDGET
) -> DrainResult:
    """Drain or delete nodes on a fork, and return what happens to their pods. Raises Refused."""
    run = dry_run(simulation, [command], budget)
    evictions = [
        plan_replacement(simulation, one.pod) if one.fate == "blocked" and one.pod.key in run.deleted else one
        for one in plan_evictions(simulation, command)
    ]
    replacements = run.find_replacements(one.pod.key for one in evictions if one.fate in ("replaced", "requeued"))
    return DrainResult(run, evictions, {old: run.after.pods[new] for old, new in replacements.items()})
