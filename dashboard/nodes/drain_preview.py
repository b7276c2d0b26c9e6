"""Preview of draining or deleting a node: where each of its pods would be scheduled."""

from dataclasses import dataclass, field
from typing import Any

from dashboard.common.formatting import count
from dashboard.common.previews import check_preview_limits, describe_pending_reason
from scheduler.engine.analysis.dry_run import dry_run
from scheduler.engine.commands import Command, DeleteNodes, DrainNodes
from scheduler.engine.errors import PodiumError
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.evictions import PodEviction, plan_drain, plan_node_deletion
from scheduler.selectors.cache import LRUCache

SHOWN = 200
BLOCKED = ("is blocked by a PodDisruptionBudget", "are blocked by PodDisruptionBudgets")

OBJECTS = 40_000
KEPT = 8
_kept: LRUCache[Any, "EvictionPreview"] = LRUCache(KEPT)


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


@dataclass(frozen=True)
class Line:
    """`op`: add (finds `node`), wait (would stay Pending), back (queued), del (lost), skip (stays, or is blocked)."""

    op: str
    pod: str
    note: str
    icon: str
    node: str = ""


@dataclass(frozen=True)
class Part:
    """`fate`: what becomes of one pod, of several."""

    fate: tuple[str, str]
    lines: list[Line]

    @property
    def title(self) -> str:
        one, many = self.fate
        return count(len(self.lines), f"pod {one}", f"pods {many}")

    @property
    def note(self) -> str:
        """What is true of every pod of several; "" where each has something of its own."""
        notes = {(line.note, line.node) for line in self.lines}
        note, node = min(notes)
        return note if len(notes) == 1 and len(self.lines) > 1 and not node else ""

    @property
    def shown(self) -> list[Line]:
        return self.lines[:SHOWN]

    @property
    def more(self) -> int:
        return max(0, len(self.lines) - SHOWN)


@dataclass(frozen=True)
class Preview:
    """`seq`: the event on which it rests."""

    seq: int
    sentence: str
    parts: list[Part]
    rehearsed: EvictionPreview
    blocked: int
    others: list[str] = field(default_factory=list)


def drain_preview(simulation: Simulation, cluster_id: int, node: str, *, ignore_budgets: bool) -> Preview:
    """What a drain of the node would do to the newest state, which is lent for reading."""
    leaving = plan_drain(simulation, node, ignore_budgets=ignore_budgets)
    act = DrainNodes((node,), ignore_budgets)
    made = preview_evictions(simulation, act, leaving, (cluster_id, simulation.seq, node, ignore_budgets))
    return _preview(simulation.seq, leaving, made, f"Draining `{node}` would evict")


def delete_preview(simulation: Simulation, cluster_id: int, node: str) -> Preview:
    """What a deletion of the node would do to the newest state, which is lent for reading."""
    leaving = plan_node_deletion(simulation, node)
    made = preview_evictions(simulation, DeleteNodes((node,)), leaving, (cluster_id, simulation.seq, node, "gone"))
    return _preview(simulation.seq, leaving, made, f"Deleting `{node}` would take away")


def _preview(seq: int, leaving: list[PodEviction], made: EvictionPreview, beginning: str) -> Preview:
    back = [one for one in leaving if one.fate in ("replaced", "requeued")]
    lost, blocked, stay = (_of(leaving, fate) for fate in ("lost", "blocked", "stays"))
    landed = [_landing(one, made) for one in back]
    wait = [line for line in landed if line.op == "wait"]
    parts = [
        Part(("finds another node", "find another node"), [line for line in landed if line.op == "add"]),
        Part(("would stay Pending",) * 2, wait),
        Part(("returns to the queue", "return to the queue"), [line for line in landed if line.op == "back"]),
        Part(("is lost", "are lost"), [Line("del", one.pod.key, one.why, "cross") for one in lost]),
        Part(BLOCKED, [Line("skip", one.pod.key, one.why, "lock") for one in blocked]),
        Part(("stays", "stay"), [Line("skip", one.pod.key, one.why, "minus") for one in stay]),
    ]
    goes = len(back) + len(lost)
    said = [f"{beginning} {count(goes, 'pod') if goes else 'no pod'}"]
    if back and lost:
        said.append(f"{len(lost)} would be lost and {len(back)} would return to the queue")
    elif goes:
        they = "it" if goes == 1 else "they"
        said.append(f"{they} would {'return to the queue' if back else 'be lost'}")
    if wait:
        said.append(_none_for(len(wait), len(back)))
    if blocked or stay:
        said.append(f"{count(len(blocked) + len(stay), 'pod')} would stay")
    others = made.others
    return Preview(seq, "; ".join(said) + ".", [part for part in parts if part.lines], made, len(blocked), others)


def _none_for(waiting: int, back: int) -> str:
    if waiting < back:
        return f"{waiting} of the {back} would find no node"
    return "it would find no node" if back == 1 else "none of them would find a node"


def _of(leaving: list[PodEviction], fate: str) -> list[PodEviction]:
    return [one for one in leaving if one.fate == fate]


def _landing(one: PodEviction, made: EvictionPreview) -> Line:
    found = made.landings.get(one.pod.key)
    if found is None:
        note = "made anew by its controller" if one.fate == "replaced" else "made anew under its name"
        return Line("back", one.pod.key, note, "cycle")
    who = "" if found.key == one.pod.key else "its successor "
    if found.node:
        return Line("add", one.pod.key, f"{who}on ", "tick", found.node)
    return Line("wait", one.pod.key, f"{who}waits: {found.message}", "wait")
