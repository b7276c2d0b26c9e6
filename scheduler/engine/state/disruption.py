"""Computes and stores the status of PodDisruptionBudgets. Source: v1.34.1 pkg/controller/disruption."""

from collections import Counter
from collections.abc import Iterable
from functools import cache, partial
from typing import cast

from msgspec import to_builtins
from msgspec.structs import replace

from scheduler.engine.errors import Invalid
from scheduler.engine.labels import NOTHING, Selector, label_selector
from scheduler.engine.labels.index import find_candidates
from scheduler.engine.objects import ObjectKey, Pod, PodDisruptionBudget, PodDisruptionBudgetStatus, Workload, get_kind
from scheduler.engine.objects.base import namespace_of, read_field
from scheduler.engine.state.objects import patch
from scheduler.engine.state.owners import controller_of, is_orphan
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.amounts import resolve_int_or_percent

KIND = "PodDisruptionBudget"


def list_budgets(state: SimulationState) -> list[PodDisruptionBudget]:
    return cast(list[PodDisruptionBudget], list(state.objects(KIND)))


def compile_selector(budget: PodDisruptionBudget) -> Selector:
    try:
        return label_selector(budget.spec.selector)
    except Invalid:
        return NOTHING


def is_ready(state: SimulationState, pod: Pod) -> bool:
    """Return whether the pod counts as healthy for a disruption budget.

    A bound pod without a Ready condition counts as ready, unless it is Pending or its simulated startup is not over.
    """
    if not pod.node_name or pod.is_finished or pod.is_terminating:
        return False
    for condition in (pod.status and pod.status.conditions) or ():
        if condition.type == "Ready":
            return condition.status == "True"
    return not (pod.status and pod.status.phase == "Pending") and state.work.readying.get_due_us(pod.key) is None


class PodIndex:
    """An index for finding the pods that a selector or budget selects, built once per namespace and label key.

    Pods must not change while the index is in use.
    """

    def __init__(self, state: SimulationState) -> None:
        self._list_pods = cache(lambda namespace: cast(list[Pod], state.list_namespace("Pod", namespace)))
        self._by_label: dict[tuple[str, str], dict[str, list[Pod]]] = {}

    def select(self, budget: PodDisruptionBudget) -> list[Pod]:
        return self.find(namespace_of(budget), compile_selector(budget))

    def find(self, namespace: str, selector: Selector) -> list[Pod]:
        found = find_candidates(selector, partial(self._group, namespace))
        return [pod for pod in (self._list_pods(namespace) if found is None else found) if selector.matches(pod.labels)]

    def _group(self, namespace: str, key: str) -> dict[str, list[Pod]]:
        if (namespace, key) not in self._by_label:
            groups = self._by_label[namespace, key] = {}
            for pod in self._list_pods(namespace):
                if (value := pod.labels.get(key)) is not None:
                    groups.setdefault(value, []).append(pod)
        return self._by_label[namespace, key]


def get_current_status(
    state: SimulationState, budget: PodDisruptionBudget, pods: PodIndex | None = None
) -> PodDisruptionBudgetStatus:
    """Return the budget's status: the one from the input if it still applies, or else a newly computed one.

    The input's status applies until Podium overwrites it, and only while controllers are off.
    """
    if budget.status is not None and has_supplied_status(budget) and not state.settings.controllers:
        return budget.status
    return compute_status(state, budget, pods or PodIndex(state))


def has_supplied_status(budget: PodDisruptionBudget) -> bool:
    return budget.status is not None and budget.status.disrupted_pods != {}


def sync_budgets(state: SimulationState, budgets: Iterable[PodDisruptionBudget]) -> None:
    pods = PodIndex(state)
    for budget in budgets:
        write_status(state, budget, compute_status(state, budget, pods))


def write_status(state: SimulationState, budget: PodDisruptionBudget, status: PodDisruptionBudgetStatus) -> None:
    """Store the budget's status if it has changed.

    An empty `disruptedPods`, which an API server omits, marks the status as written by Podium rather than imported.
    """
    if status != budget.status:
        evicted = dict.fromkeys(status.disrupted_pods or ())
        fields = {"disruptionsAllowed": status.disruptions_allowed, "disruptedPods": evicted, "conditions": None}
        patch(state, KIND, budget, {"status": to_builtins(status) | fields})


def compute_status(state: SimulationState, budget: PodDisruptionBudget, index: PodIndex) -> PodDisruptionBudgetStatus:
    old, spec, pods = budget.status or PodDisruptionBudgetStatus(), budget.spec, index.select(budget)
    if isinstance(spec.max_unavailable, int | str):
        expected = _count_expected(state, pods, old)
        desired = max(expected - resolve_int_or_percent(spec.max_unavailable, expected, up=True), 0)
    elif isinstance(spec.min_available, int | str):
        expected = len(pods) if isinstance(spec.min_available, int) else _count_expected(state, pods, old)
        desired = resolve_int_or_percent(spec.min_available, expected, up=True)
    else:
        return old
    healthy = sum(is_ready(state, pod) for pod in pods)
    allowed = max(healthy - desired, 0) if expected else 0
    return replace(
        old, disruptions_allowed=allowed, current_healthy=healthy, desired_healthy=desired, expected_pods=expected
    )


def _count_expected(state: SimulationState, pods: list[Pod], old: PodDisruptionBudgetStatus) -> int:
    """Return the budget's expected pod count: the sum of the replicas of the pods' controllers.

    Return 0, which allows no disruptions, if a controller has no scale subresource.
    """
    replicas: dict[ObjectKey, int] = {}
    unknown = 0
    for key, count in Counter(controller_of(pod) for pod in pods if not is_orphan(pod)).items():
        if key is not None and not get_kind(key[0]).scales:
            return 0
        owner = state.cluster.get(*key) if key else None
        if owner and (parent := controller_of(owner)) and parent[0] == "Deployment" and state.cluster.get(*parent):
            key, owner = parent, state.cluster.get(*parent)
        if key and isinstance(owner, Workload):
            replicas[key] = 1 if owner.spec.replicas is None else owner.spec.replicas
        else:
            unknown += count
    total = sum(replicas.values()) + unknown
    return max(total, read_field(old.expected_pods, int, 0)) if unknown else total
