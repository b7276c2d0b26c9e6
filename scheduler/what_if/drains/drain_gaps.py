"""Finds the workloads that a drain can leave without a ready pod, because it does not wait for new pods to start.

In a run, old pods take their whole grace period and new ones start in a second, which is the best case for a workload.
If the input suggests a slower start, its ready pods are counted with that, and as if old pods stopped soon.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import chain

from scheduler.analysis.causes.evidence import STARTUP_US
from scheduler.analysis.causes.reported import find_binding_us
from scheduler.analysis.lives.readiness import ReadyChange
from scheduler.analysis.workloads.availability import measure_budget
from scheduler.engine.clock import LATEST_US, SECOND_US, parse_time
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod, Workload
from scheduler.engine.objects.pods import get_ready_condition
from scheduler.engine.state.disruption import PodIndex, is_ready
from scheduler.engine.state.evictions import EvictionApi
from scheduler.engine.state.state import SimulationState
from scheduler.what_if.result import WorkloadResult
from scheduler.what_if.verdicts.assessment import Assessment
from scheduler.what_if.verdicts.known_failures import read_probe_delay_seconds

_QUICK_STOP_US = 5 * SECOND_US
"""How soon a node is empty if its containers handle SIGTERM."""
_UNSEEN_START_US = 10 * SECOND_US
"""How long a start is taken to last if no pod shows it: a pull of the image, or one period of a probe."""
_Span = tuple[int, int]


class Pace:
    """When a drain waited for the evicted pods of each node to stop, until it turned to the next node."""

    def __init__(self, waits: Iterable[_Span]) -> None:
        self._begins_us: list[int] = []
        self._quick_spans: list[tuple[int, int, int]] = []  # its end, then its begin and end if pods stop soon
        skipped_us = 0
        for begin_us, end_us in waits:
            quick_begin_us = begin_us - skipped_us
            skipped_us += max(end_us - begin_us - _QUICK_STOP_US, 0)
            self._begins_us.append(begin_us)
            self._quick_spans.append((end_us, quick_begin_us, end_us - skipped_us))

    def hasten(self, at_us: int) -> int:
        """Return when a moment of the run would come if evicted pods stopped soon."""
        if (index := bisect_right(self._begins_us, at_us) - 1) < 0:
            return at_us
        end_us, quick_begin_us, quick_end_us = self._quick_spans[index]
        return min(quick_begin_us + at_us - self._begins_us[index], quick_end_us + max(at_us - end_us, 0))


def record_gaps(assessment: Assessment, rows: Iterable[WorkloadResult]) -> None:
    """Mark the rows that recover, but are without a ready pod on the way unless their new pods start soon enough."""
    run, changes = assessment.run, defaultdict[ObjectKey, list[ReadyChange]](list)
    for change in chain.from_iterable(run.readiness.changes.values()):
        changes[assessment.find_controller(change.pod)].append(change)
    api, index, ready_us = EvictionApi(run.before), PodIndex(run.before), run.after.settings.ready_us
    pace = Pace(run.drain_waits)
    for row in rows:
        before = assessment.baseline.replicas.get(row.controller)
        if not before or row.status != "recovers" or row.down_seconds is not None or before.key[0] == "Job":
            continue
        ready = [pod for pod in before.pods if is_ready(run.before, pod)]
        if not ready or before.is_node_bound or any(pod.key not in run.deleted_seq for pod in ready):
            continue
        spans = _list_ready_spans(ready, changes[row.controller])
        start_us = _estimate_start_us(run.before.cluster.get(*row.controller), ready)
        if start_us > ready_us and not _is_kept_up(run.before, api, index, ready):
            spans = [(pace.hasten(begin_us - ready_us) + start_us, pace.hasten(end_us)) for begin_us, end_us in spans]
        if _has_gap(spans):
            row.down_seconds, row.may_stay_up = 0, True


def _list_ready_spans(ready: Sequence[Pod], changes: Iterable[ReadyChange]) -> list[_Span]:
    """Return from when until when each of a workload's pods was ready. `ready` are those before the changes."""
    spans, since_us = [], dict.fromkeys((pod.key for pod in ready), -LATEST_US)
    for _, at_us, pod, amount in changes:
        if amount > 0:
            since_us[pod.key] = at_us
        elif pod.key in since_us:
            spans.append((since_us.pop(pod.key), at_us))
    return [*spans, *((begin_us, LATEST_US) for begin_us in since_us.values())]


def _has_gap(spans: Iterable[_Span]) -> bool:
    (_, covered_us), *later = sorted(spans)
    for begin_us, end_us in later:
        if begin_us > covered_us:
            return True
        covered_us = max(covered_us, end_us)
    return False


def _is_kept_up(state: SimulationState, api: EvictionApi, index: PodIndex, ready: Sequence[Pod]) -> bool:
    """Return whether a budget needs one of these pods, even if all its other pods are ready."""
    own = {pod.key for pod in ready}
    budgets = {number: budget for pod in ready for number, budget in api.find_budgets(pod).items()}
    measured = (measure_budget(state, budget, index) for budget in budgets.values())
    return any((budget.required or 0) > sum(pod.key not in own for pod in budget.healthy) for budget in measured)


def _estimate_start_us(workload: KubernetesObject | None, ready: Sequence[Pod]) -> int:
    """Return how long a new pod needs: as long as the quickest of these did, and at least its probes' delay."""
    seen_us = min((took_us for took_us in map(_measure_start_us, ready) if took_us is not None), default=None)
    delay_us = read_probe_delay_seconds(workload) * SECOND_US if isinstance(workload, Workload) else 0
    return max(_UNSEEN_START_US if seen_us is None else seen_us, delay_us)


def _measure_start_us(pod: Pod) -> int | None:
    """Return how long after its binding the pod became ready. After a few minutes, that was probably a restart."""
    condition, bound_us = get_ready_condition(pod), find_binding_us(pod)
    ready_us = parse_time(condition.last_transition_time) if condition else None
    if ready_us is None or bound_us is None or ready_us - bound_us > STARTUP_US:
        return None
    return ready_us - bound_us
