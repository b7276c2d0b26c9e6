"""Which pods leave a node that is drained or deleted, which stay, and which come back: decided before anything is done.

Source: kubectl v0.34.1 pkg/drain/filters.go; kube-apiserver v1.34.1 registry/core/pod/storage/eviction.go.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from scheduler.engine.errors import Invalid
from scheduler.engine.labels import Selector, label_selector
from scheduler.engine.objects import Pod, PodDisruptionBudget
from scheduler.engine.objects.pods import MIRROR
from scheduler.engine.state.objects import has_active_controller
from scheduler.engine.state.state import SimulationState

Fate = Literal["replaced", "requeued", "lost", "stays", "blocked"]
BARE = "no controller owns it, so nothing makes it anew"
DAEMON = "its DaemonSet ignores cordons and would start it again at once"
STATIC = "a static pod: the kubelet itself runs it"


@dataclass(frozen=True, slots=True)
class PodEviction:
    """A pod on the node. `replaced`: its controller makes a new one; `requeued`: no controller is at work here, so the
    same pod is made anew; `blocked`: a budget forbids its eviction; `stays`: a drain leaves it. `why`: in words.
    """

    pod: Pod
    fate: Fate
    why: str = ""

    @property
    def goes(self) -> bool:
        return self.fate in ("replaced", "requeued", "lost")


def plan_drain(simulation: SimulationState, node: str, *, ignore_budgets: bool = False) -> list[PodEviction]:
    """What an eviction of each pod would do, in the scheduler's order; each counts against the budgets."""
    budgets = [] if ignore_budgets else _load_budgets(simulation)
    return [_plan_eviction(simulation, info.pod, budgets) for info in simulation.cluster.pods_on(node)]


def plan_node_deletion(simulation: SimulationState, node: str) -> list[PodEviction]:
    """What becomes of the pods of a node that is deleted: all go, and no budget is asked."""
    return [_plan_deletion(simulation, info.pod) for info in simulation.cluster.pods_on(node)]


def _plan_eviction(simulation: SimulationState, pod: Pod, budgets: list[_Budget]) -> PodEviction:
    if MIRROR in pod.annotations:
        return PodEviction(pod, "stays", STATIC)
    if _is_daemon(pod):
        return PodEviction(pod, "stays", DAEMON)
    if why := _consume_budget(pod, budgets):
        return PodEviction(pod, "blocked", why)
    return _plan_replacement(simulation, pod)


def _plan_deletion(simulation: SimulationState, pod: Pod) -> PodEviction:
    if MIRROR in pod.annotations or _is_daemon(pod):
        return PodEviction(pod, "lost", "belongs to this node alone")
    return _plan_replacement(simulation, pod)


def _plan_replacement(simulation: SimulationState, pod: Pod) -> PodEviction:
    if not any(one.controller for one in pod.metadata.owner_references or ()):
        return PodEviction(pod, "lost", BARE)
    return PodEviction(pod, "replaced" if has_active_controller(simulation, pod) else "requeued")


def _is_daemon(pod: Pod) -> bool:
    return any(one.controller and one.kind == "DaemonSet" for one in pod.metadata.owner_references or ())


# --- budgets ----------------------------------------------------------------------------------------------------------


@dataclass(slots=True)
class _Budget:
    namespace: str
    name: str
    selector: Selector
    left: int


def _load_budgets(simulation: SimulationState) -> list[_Budget]:
    """With the disruptions that their status allows: no controller keeps these up here."""
    found = []
    for one in simulation.objects("PodDisruptionBudget"):
        if isinstance(one, PodDisruptionBudget):
            try:
                selector = label_selector(one.spec.selector)
            except Invalid:
                continue
            left = one.status.disruptions_allowed if one.status else 0
            found.append(_Budget(one.namespace or "default", one.name, selector, left))
    return found


def _consume_budget(pod: Pod, budgets: list[_Budget]) -> str:
    """Why the eviction API would refuse; "" if it would not, and then the budget has one disruption less."""
    namespace = pod.namespace or "default"
    own = [one for one in budgets if one.namespace == namespace and one.selector.matches(pod.labels)]
    if len(own) > 1:
        names = ", ".join(one.name for one in own)
        return f"more than one budget protects it ({names}), which evictions do not support"
    if not own:
        return ""
    if own[0].left <= 0:
        return f"budget {own[0].name} allows no disruption now"
    own[0].left -= 1
    return ""
