"""Simulations of manifests in memory, without periodic retries: what `explain`, `simulate` and the vectors run."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Any, Generic, NamedTuple, TypeVar

from scheduler.engine.admission.admission import admit_all
from scheduler.engine.commands import AddObject
from scheduler.engine.cycle.decision import Decision
from scheduler.engine.cycle.schedule_one import Cycle, build_bound_decision
from scheduler.engine.queue.entry import ACTIVE, BACKOFF, ERROR_BACKOFF, GATED, UNSCHEDULABLE
from scheduler.engine.settings import Settings
from scheduler.engine.simulation.driver import Driver, Wait
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.parts import OpenCycle

START_US = 1_735_689_600_000_000
SETTINGS = Settings(backoff_flush_us=0, leftover_flush_us=0, fulfilled_nominations_wake=False)
"""No job runs: pods leave backoffQ when activeQ is empty, so that a run ends."""

_QUEUES = {
    "active": (ACTIVE,),
    "backoff": (BACKOFF,),
    "error_backoff": (ERROR_BACKOFF,),
    "unschedulable": (UNSCHEDULABLE, GATED),
}

Data = dict[str, Any]
Report = TypeVar("Report")


class Attempt(NamedTuple, Generic[Report]):
    """One that has taken effect. `told`: what `look` made of its cycle."""

    pod: str
    told: Report
    decision: Decision


def iterate_attempts(
    simulation: Simulation, look: Callable[[Cycle, OpenCycle], Report], *, smallest_name: bool, wait: Wait | None = None
) -> Iterator[Attempt[Report]]:
    """Attempt after attempt. `look` sees the finished cycle before its decision takes effect.

    `smallest_name`: of the best nodes take the one whose name comes first, as the recordings do, instead of a draw.
    """
    finished: list[Attempt[Report]] = []

    def decide(cycle: Cycle) -> Decision:
        decision = cycle.run()
        if smallest_name:
            decision = select_first_by_name(cycle)
        finished.append(Attempt(cycle.pod.key, look(cycle, simulation.get_open_cycle()), decision))
        return decision

    for _ in Driver(simulation, wait=wait, decide=decide).iterate_steps():
        if finished:
            yield finished.pop()


def load_simulation(
    manifests: list[Data],
    configuration: Data | None,
    *,
    seed: int = 0,
    start_us: int = START_US,
    settings: Settings | None = None,
) -> Simulation:
    """Return a simulation that holds these objects, with the pending pods queued. Raises Invalid."""
    return load_admitted(admit_all(manifests), configuration, seed=seed, start_us=start_us, settings=settings)


def load_admitted(
    objects: Iterable[tuple[str, Data]],
    configuration: Data | None,
    *,
    seed: int = 0,
    start_us: int = START_US,
    settings: Settings | None = None,
) -> Simulation:
    """Like `load_simulation`, for (kind, manifest) pairs that have passed admission."""
    simulation, _ = Simulation.create("files", seed, start_us, configuration, settings)
    for kind, manifest in objects:
        simulation.handle(AddObject(kind, manifest))
    return simulation


def select_first_by_name(cycle: Cycle) -> Decision:
    """Changes the draw of a finished attempt: of the best nodes it takes the one whose name comes first."""
    decision, scores = cycle.decision, cycle.scores
    assert decision is not None
    if decision.node and scores is not None:
        names = cycle.trace.feasible
        drawn = min(range(len(scores.tied)), key=lambda place: names[int(scores.tied[place])])
        winner = int(scores.tied[drawn])
        cycle.scores = replace(scores, drawn=drawn, winner=winner)
        cycle.decision = decision = build_bound_decision(cycle)
    return decision


def list_queued_pods(simulation: Simulation) -> Data:
    """The pods that still wait, by queue."""
    return {
        name: sorted(one.key for place in places for one in simulation.queue.lane(place))
        for name, places in _QUEUES.items()
    }
