"""Presents a dry run of draining or deleting a node, with the outcome for each pod."""

from dataclasses import dataclass, field, replace

from dashboard.common.formatting import count
from scheduler.engine.commands import OWN_GRACE_PERIOD as AT_ONCE_IF_READY
from scheduler.engine.commands import DrainNodes
from scheduler.engine.commands import DrainNodes as DeleteNodes
from scheduler.engine.objects.described import has_unknown_owner
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.evictions import DAEMON, PodEviction
from scheduler.selectors.evictions import preview_evictions
from scheduler.what_if.preview import EvictionPreview, Landing, LandingStatus
from scheduler.what_if.result import Result

SHOWN = 200
BLOCKED = ("is blocked by a PodDisruptionBudget", "are blocked by PodDisruptionBudgets")
_STYLES: dict[LandingStatus, tuple[str, str]] = {  # a line's `op` and icon
    "rescheduled": ("add", "tick"),
    "pending": ("wait", "wait"),
    "fails": ("del", "cross"),
    "unknown": ("back", "cycle"),
    "stuck": ("skip", "lock"),
    "terminating": ("skip", "minus"),
}


@dataclass(frozen=True)
class Line:
    """One pod's outcome in a drain or delete preview.

    `op` selects the style: "add" (rescheduled to `node`), "wait" (stays Pending), "back" (unknown), "del" (not running
    again) or "skip" (ignored or blocked).
    """

    op: str
    pod: str
    note: str
    icon: str
    node: str = ""


@dataclass(frozen=True)
class Part:
    """A group of pods with the same outcome. `fate` is the outcome's phrase in singular and plural."""

    fate: tuple[str, str]
    lines: list[Line]

    @property
    def title(self) -> str:
        one, many = self.fate
        return count(len(self.lines), f"pod {one}", f"pods {many}")

    @property
    def note(self) -> str:
        """The note shared by all pods in the group, or "" if their notes differ or there is only one pod."""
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
    """The preview of draining or deleting a node."""

    sentence: str
    parts: list[Part]
    rehearsed: EvictionPreview
    blocked: int
    others: list[str] = field(default_factory=list)

    @property
    def result(self) -> Result:
        return self.rehearsed.result


def drain_preview(simulation: Simulation, cluster_id: int, node: str, *, ignore_budgets: bool) -> Preview:
    result = preview_evictions(simulation, cluster_id, DrainNodes((node,), ignore_budgets, AT_ONCE_IF_READY))
    preview = _build_preview(result, f"Draining `{node}` would evict")
    if with_data := sum(one.loses_local_data for one in result.evictions):
        loss = f"{count(with_data, 'pod')} would lose emptyDir data, so kubectl drain needs `--delete-emptydir-data`."
        return replace(preview, sentence=f"{preview.sentence} {loss}")
    return preview


def delete_preview(simulation: Simulation, cluster_id: int, node: str) -> Preview:
    result = preview_evictions(simulation, cluster_id, DeleteNodes((node,)))
    return _build_preview(result, f"Deleting `{node}` would delete")


def _build_preview(result: EvictionPreview, beginning: str) -> Preview:
    def list_pods(fate: str, op: str, icon: str) -> list[Line]:
        return [Line(op, one.pod.key, one.why, icon) for one in result.evictions if one.fate == fate]

    recreated: dict[LandingStatus, list[Line]] = {status: [] for status in _STYLES}
    for eviction in result.evictions:
        if eviction.fate in ("replaced", "requeued"):
            landing = result.landings.get(eviction.pod.key) or Landing(eviction.pod.key, "", "not simulated")
            recreated[landing.status].append(_describe_landing(eviction, landing))
    lost, blocked = list_pods("lost", "del", "cross"), list_pods("blocked", "skip", "lock")
    unknown = {eviction.pod.key for eviction in result.evictions if has_unknown_owner(eviction.pod)}
    op, icon = _STYLES["unknown"]
    recreated["unknown"] += [line for line in list_pods("lost", op, icon) if line.pod in unknown]
    lost = [line for line in lost if line.pod not in unknown]
    unconfirmed = list_pods("terminating", "skip", "lock")
    parts = [
        Part(("would stay Terminating",) * 2, unconfirmed),
        Part(("cannot be evicted",) * 2, recreated["stuck"]),
        Part(BLOCKED, blocked),
        Part(("would stay Pending",) * 2, recreated["pending"]),
        Part(("would not run again",) * 2, recreated["fails"]),
        Part(("is not recreated", "are not recreated"), lost),
        Part(("has an unknown outcome", "have an unknown outcome"), recreated["unknown"]),
        Part(("is rescheduled", "are rescheduled"), recreated["rescheduled"]),
        Part(("is already terminating", "are already terminating"), recreated["terminating"]),
        Part(("is ignored", "are ignored"), list_pods("stays", "skip", "minus")),
    ]
    evicted = len(lost) + len(unconfirmed)
    evicted += sum(len(lines) for status, lines in recreated.items() if status != "stuck")
    clauses = [f"{beginning} {count(evicted, 'pod')}"]
    for lines, text in (
        (unconfirmed, "stay Terminating"),
        (lost, "not be recreated"),
        (recreated["pending"], "stay Pending"),
        (recreated["fails"], "not run again"),
        (blocked, "be blocked by a PodDisruptionBudget"),
        (recreated["stuck"], "stay on the node"),
    ):
        clauses += [f"{len(lines):,} would {text}"] if lines else []
    sentence = "; ".join(clauses) + "."
    if daemons := sum(one.fate == "stays" and one.why == DAEMON for one in result.evictions):
        sentence += f" Ignoring {count(daemons, 'DaemonSet-managed pod')}."
    return Preview(sentence, [part for part in parts if part.lines], result, len(blocked), result.others)


def _describe_landing(eviction: PodEviction, landing: Landing) -> Line:
    op, icon = _STYLES[landing.status]
    note = "loses its emptyDir data; " if eviction.loses_local_data and landing.status != "stuck" else ""
    note += landing.message
    if landing.node and landing.message:
        note += " Simulated on "
    elif landing.node:
        note += "for example on " if landing.key == eviction.pod.key else "replacement, for example on "
    return Line(op, eviction.pod.key, note, icon, landing.node)
