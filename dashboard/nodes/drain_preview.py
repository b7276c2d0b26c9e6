"""Preview of draining or deleting a node: where each of its pods would be scheduled."""

from dataclasses import dataclass, field
from typing import Any

from dashboard.common.formatting import count
from dashboard.common.previews import check_preview_limits, describe_pending_reason
from scheduler import store
from scheduler.engine.analysis.drain import plan_evictions, simulate_drain
from scheduler.engine.commands import DeleteNodes, DrainNodes
from scheduler.engine.errors import PodiumError
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.evictions import DAEMON, PodEviction
from scheduler.selectors.cache import LRUCache

SHOWN = 200
BLOCKED = ("is blocked by a PodDisruptionBudget", "are blocked by PodDisruptionBudgets")

OBJECTS = 40_000
KEPT = 8
_kept: LRUCache[Any, "EvictionPreview"] = LRUCache(KEPT)


@dataclass(frozen=True)
class Landing:
    """A replacement pod: on `node`, or Pending with a `message`."""

    key: str
    node: str
    message: str = ""


@dataclass
class EvictionPreview:
    """`landings`: by the key of the evicted pod. `others`: preempted pods. `why_not`: why there was no dry run."""

    evictions: list[PodEviction]
    landings: dict[str, Landing] = field(default_factory=dict)
    others: list[str] = field(default_factory=list)
    is_over: bool = True
    why_not: str = ""


def preview_evictions(simulation: Simulation, cluster_id: int, command: DrainNodes | DeleteNodes) -> EvictionPreview:
    if why_not := check_preview_limits(simulation, OBJECTS):
        return EvictionPreview(plan_evictions(simulation, command), why_not=why_not)
    identity, _ = store.identity_of(cluster_id)
    return _kept.of((identity, simulation.seq, command), lambda: _simulate_evictions(simulation, command))


def _simulate_evictions(simulation: Simulation, command: DrainNodes | DeleteNodes) -> EvictionPreview:
    try:
        result = simulate_drain(simulation, command)
    except PodiumError as error:
        return EvictionPreview(plan_evictions(simulation, command), why_not=str(error))
    run, pods = result.run, result.replacements
    landings = {old: Landing(pod.key, pod.node_name, describe_pending_reason(run, pod)) for old, pod in pods.items()}
    victims = sorted(key for key in run.preempted if key in simulation.pods)
    return EvictionPreview(result.evictions, landings, victims, not run.is_exhausted)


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
    result = preview_evictions(simulation, cluster_id, DrainNodes((node,), ignore_budgets))
    subject = "Draining"
    if with_data := sum(one.loses_local_data for one in result.evictions):
        subject = (
            f"kubectl drain would evict nothing: {count(with_data, 'pod has', 'pods have')} local storage (emptyDir). "
            "With `--delete-emptydir-data`, as here, that data is lost and draining"
        )
    return _build_preview(simulation.seq, result, f"{subject} `{node}` would evict")


def delete_preview(simulation: Simulation, cluster_id: int, node: str) -> Preview:
    result = preview_evictions(simulation, cluster_id, DeleteNodes((node,)))
    return _build_preview(simulation.seq, result, f"Deleting `{node}` would delete")


def _build_preview(seq: int, result: EvictionPreview, beginning: str) -> Preview:
    def list_pods(fate: str, op: str, icon: str) -> list[Line]:
        return [Line(op, one.pod.key, one.why, icon) for one in result.evictions if one.fate == fate]

    recreated = [_describe_replacement(one, result) for one in result.evictions if one.fate in ("replaced", "requeued")]
    pending = [line for line in recreated if line.op == "wait"]
    lost, blocked = list_pods("lost", "del", "cross"), list_pods("blocked", "skip", "lock")
    parts = [
        Part(("is rescheduled", "are rescheduled"), [line for line in recreated if line.op == "add"]),
        Part(("would stay Pending",) * 2, pending),
        Part(("has an unknown outcome", "have an unknown outcome"), [line for line in recreated if line.op == "back"]),
        Part(("is not recreated", "are not recreated"), lost),
        Part(BLOCKED, blocked),
        Part(("is ignored", "are ignored"), list_pods("stays", "skip", "minus")),
    ]
    clauses = [f"{beginning} {count(len(recreated) + len(lost), 'pod')}"]
    for lines, text in (
        (lost, "not be recreated"),
        (pending, "stay Pending"),
        (blocked, "be blocked by a PodDisruptionBudget"),
    ):
        clauses += [f"{len(lines):,} would {text}"] if lines else []
    sentence = "; ".join(clauses) + "."
    if daemons := sum(one.fate == "stays" and one.why == DAEMON for one in result.evictions):
        sentence += f" Ignoring {count(daemons, 'DaemonSet-managed pod')}."
    return Preview(seq, sentence, [part for part in parts if part.lines], result, len(blocked), result.others)


def _describe_replacement(one: PodEviction, result: EvictionPreview) -> Line:
    found = result.landings.get(one.pod.key)
    loss = "loses its emptyDir data; " if one.loses_local_data else ""
    if found is None:
        return Line(
            "back", one.pod.key, loss + ("not simulated" if result.why_not else "no replacement was created"), "cycle"
        )
    prefix = loss + ("" if found.key == one.pod.key else "replacement ")
    if found.node:
        return Line("add", one.pod.key, f"{prefix}on ", "tick", found.node)
    return Line("wait", one.pod.key, f"{prefix}Pending: {found.message}", "wait")
