"""What a drain or a deletion of a node would do: carried out on a copy of the cluster until it comes to rest."""

from dataclasses import dataclass, field
from typing import Any

from dashboard.build.kept import Kept
from dashboard.build.previews import check_preview_limits, describe_pending_reason
from scheduler.engine.analysis.dry_run import dry_run
from scheduler.engine.commands import Command
from scheduler.engine.errors import PodiumError
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.evictions import PodEviction

OBJECTS = 40_000
KEPT = 8
_kept: Kept[Any, "EvictionPreview"] = Kept(KEPT)


@dataclass(frozen=True)
class Landing:
    """A pod that was made anew: on `node`, or waiting ("") and why. `key`: its name then."""

    key: str
    node: str
    message: str = ""


@dataclass
class EvictionPreview:
    """`landings`: by the key of the pod that left. `others`: pods that were preempted to make room.

    `why_not`: why nothing was rehearsed.
    """

    landings: dict[str, Landing] = field(default_factory=dict)
    others: list[str] = field(default_factory=list)
    is_over: bool = True
    why_not: str = ""


def preview_evictions(
    simulation: Simulation, command: Command, evictions: list[PodEviction], cache_key: Any
) -> EvictionPreview:
    """Dry-run a drain or a node deletion and return where the evicted pods go."""
    if why_not := check_preview_limits(simulation, OBJECTS):
        return EvictionPreview(why_not=why_not)
    return _kept.of(cache_key, lambda: _simulate_evictions(simulation, command, evictions))


def _simulate_evictions(simulation: Simulation, command: Command, evictions: list[PodEviction]) -> EvictionPreview:
    try:
        run = dry_run(simulation, [command])
    except PodiumError as error:
        return EvictionPreview(why_not=str(error))
    replacements = run.find_replacements(one.pod.key for one in evictions if one.fate in ("replaced", "requeued"))
    pods = {old: run.after.pods[new] for old, new in replacements.items()}
    landings = {old: Landing(pod.key, pod.node_name, describe_pending_reason(run, pod)) for old, pod in pods.items()}
    victims = sorted(key for key in run.preempted if key in simulation.pods)
    return EvictionPreview(landings, victims, not run.is_exhausted)
