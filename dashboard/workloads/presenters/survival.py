"""Says what is left of a workload after the loss of a node or a zone, and what a drain does to it."""

from collections import Counter
from dataclasses import dataclass
from typing import Literal

from dashboard.workloads.presenters.replicas import ReplicaBar, find_floor
from scheduler.analysis.availability import Availability, Loss
from scheduler.analysis.causes import format_key
from scheduler.analysis.workloads import WorkloadSummary
from scheduler.engine.formatting import count, join_sentences
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.state import SimulationState
from scheduler.engine.volumes.zones import ZONE
from scheduler.what_if.preview import EvictionPreview

Tone = Literal["ok", "warn", "no", "line"]
_ICONS = {"ok": "tick", "warn": "warn", "no": "cross", "line": "info"}


@dataclass(frozen=True)
class Check:
    """One answer. `question` and `selector` are those of the what-if that simulates all of it, if there is one."""

    tone: Tone
    title: str
    text: str
    question: str = ""
    selector: str = ""
    bar: ReplicaBar | None = None

    @property
    def icon(self) -> str:
        return _ICONS[self.tone]


def describe_losses(workload: WorkloadSummary, availability: Availability) -> list[Check]:
    """Return the checks of the worst node and the worst zone, or none if no pod is ready."""
    if availability.node is None:
        return []
    node = _describe_loss(workload, availability, availability.node, "Node", availability.node.domain)
    loss, zone = availability.zone, None
    if loss:
        zone = _describe_loss(workload, availability, loss, "Zone", f"{ZONE}={loss.domain}")
    if zone is None or (availability.unzoned and zone.tone != "no"):
        pods = count(availability.unzoned, "ready pod is on a node", "ready pods are on nodes")
        zone = Check("line", "Zone loss is unknown", f"{pods} without a known zone.")
    return [node, zone]


def _describe_loss(
    workload: WorkloadSummary, availability: Availability, loss: Loss, noun: str, selector: str
) -> Check:
    tone: Tone = "no"
    text = f"Without `{loss.domain}`, it has {loss.left:,} of its {count(workload.ready, 'ready pod')}."
    if not loss.left:
        title, text = "leaves no ready pod", f"Every ready pod is {'on' if noun == 'Node' else 'in'} `{loss.domain}`."
    elif loss.emptied:
        title, text = "stops a part of it", f"{text} {format_key(loss.emptied[0])} has none left."
    elif loss.broken:
        name, healthy, required = loss.broken[0]
        title, text = "breaks the budget", f"{text} Budget `{name}`: {healthy:,} healthy, {required:,} required."
        text += " That lasts until the lost pods are replaced."
    elif availability.budgets and all(budget.is_exact and budget.required for budget in availability.budgets):
        tone, title = "ok", "stays within the budget"
    else:  # nothing says how many are enough
        tone, title = "line", f"leaves {count(loss.left, 'ready pod')}"
    floor = find_floor(availability.budgets)
    counts = [("ready", loss.left, "ready"), ("pending", workload.ready - loss.left, "lost")]
    bar = ReplicaBar(counts, max(workload.ready, floor or 0), floor)
    return Check(tone, f"{noun} loss {title}", text, "outage", selector, bar)


def choose_drained_node(workload: WorkloadSummary) -> str:
    """Return the node with most of the workload's pods, or "" if none has a node."""
    nodes = Counter(pod.node_name for pod in workload.pods if pod.node_name)
    return min(nodes, key=lambda name: (-nodes[name], name), default="")


def describe_drain(state: SimulationState, workload: WorkloadSummary, node: str, preview: EvictionPreview) -> Check:
    tone, title, text = _judge_drain(workload, node, preview)
    api = EvictionApi(state)  # the simulation first lets missing replicas start, which a budget may be waiting for
    if tone in ("ok", "warn") and any(api.check(pod) for pod in workload.pods if pod.node_name == node):
        tone, text = "warn", join_sentences(text, "Its budget refuses the eviction until more replicas are ready.")
    return Check(tone, title, text, "drain", node)


def _judge_drain(workload: WorkloadSummary, node: str, preview: EvictionPreview) -> tuple[Tone, str, str]:
    keys = {pod.key for pod in workload.pods}
    evictions = [eviction for eviction in preview.evictions if eviction.pod.key in keys]
    if evictions and all(eviction.fate == "stays" for eviction in evictions):
        return "line", "A drain skips it", f"Its pod on `{node}` is {evictions[0].why}."
    if preview.why_not or not evictions:
        return "line", "The drain was not simulated", preview.why_not or f"No pod of it is on `{node}`."
    if blocked := [eviction for eviction in evictions if eviction.fate == "blocked"]:
        return "no", "It blocks a drain", f"{count(len(blocked), 'pod')} cannot leave `{node}`: {blocked[0].why}."
    if stuck := [eviction for eviction in evictions if eviction.fate == "terminating"]:
        text = f"{count(len(stuck), 'pod')} would stay Terminating, because `{node}` is not ready."
        return "warn", "The drain does not finish", text
    landings = [preview.landings[eviction.pod.key] for eviction in evictions if eviction.pod.key in preview.landings]
    outcomes: tuple[tuple[str, Tone, str], ...] = (
        ("pending", "no", "A drain leaves pods Pending"),
        ("fails", "no", "Drained pods do not run again"),
        ("stuck", "warn", "The drain does not finish"),
        ("unknown", "line", "The outcome of a drain is unknown"),
    )
    for status, tone, title in outcomes:
        if found := [landing for landing in landings if landing.status == status]:
            return (
                tone,
                title,
                f"That holds for {len(found):,} of {count(len(evictions), 'pod')} on `{node}`. {found[0].message}",
            )
    moved = sum(landing.status == "rescheduled" for landing in landings)
    text = f"{moved:,} of {count(len(evictions), 'pod')} on `{node}` {'is' if moved == 1 else 'are'} rescheduled."
    caveats = []
    if workload.ready <= len(evictions):
        caveats.append("It may have no ready pod meanwhile.")
    if {launch.node for launch in preview.result.launches} & {landing.node for landing in landings}:
        caveats.append("That needs a new node, which an autoscaler is assumed to deliver.")
    if keys.intersection(preview.others):
        caveats.append("Other evicted pods preempt some of its own.")
    if any(eviction.loses_local_data for eviction in evictions):
        caveats.append("Their emptyDir data is lost.")
    if preview.result.verdict != "ok":
        caveats.append(
            f"The drain as a whole {'fails' if preview.result.verdict == 'fails' else 'has an unknown outcome'}."
        )
    tone = "warn" if caveats or moved < len(evictions) else "ok"
    return tone, "Drained pods are rescheduled", join_sentences(text, *caveats)
