"""Finds what is under way in a cluster, and lets a dry run go on with it. A dump has none of the cluster's timers."""

from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from scheduler.analysis.causes.evidence import Evidence, get_created_us
from scheduler.analysis.causes.root_causes import Prognosis
from scheduler.analysis.playing.expansion import start_controllers
from scheduler.analysis.playing.holds import (
    find_stuck_workloads,
    has_just_changed,
    is_job_backing_off,
    is_real_workload,
)
from scheduler.analysis.playing.preparation import Preparation, prepare_object
from scheduler.analysis.playing.resumption import find_resumption, leave_out
from scheduler.analysis.workloads.health import Health
from scheduler.analysis.workloads.summaries import WorkloadSummary, is_controllable, summarize_workloads
from scheduler.diagnosis.unscheduled.retries import has_recent_change
from scheduler.diagnosis.workloads.creation import trace_inaction
from scheduler.diagnosis.workloads.rollouts import count_outdated
from scheduler.engine.clock import SECOND_US
from scheduler.engine.commands import AdvanceClock, Resume
from scheduler.engine.controllers.resumption import list_resumed_pods
from scheduler.engine.objects import ObjectKey, Pod, Workload
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pod_status import is_from_cluster
from scheduler.engine.queue.entry import ACTIVE
from scheduler.engine.simulation.driver import is_controller_due
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.families import find_pod_owners, get_families
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.work import Work


@dataclass(frozen=True, slots=True)
class Motion:
    """What is under way in a real cluster, and the workloads that have just changed.

    `controllable` are the workloads whose controllers may react, and `behind` those where one has yet to.
    `queue` has the Pending pods, oldest first: pods that are retried together keep their order.
    """

    resumption: Resume
    changing: list[WorkloadSummary]
    controllable: list[WorkloadSummary]
    behind: list[ObjectKey]
    queue: list[Pod]
    now_us: int

    def resume(self, state: Simulation) -> None:
        """Set the timers on a fork of the cluster. A pod takes its whole grace period."""
        if self.queue and self.now_us > state.now_us:
            state.handle(AdvanceClock(self.now_us))
        if self.changing:
            self._start_controllers(state)
        state.handle(self.resumption)
        for lead_us, pod in enumerate(reversed(self.queue), 1):
            if (queued := state.queue.get_queued(pod.key)) and queued.place == ACTIVE and not queued.entry.attempts:
                state.queue.put(queued.pod, replace(queued.entry, timestamp_us=state.start_us - lead_us), ACTIVE)
        state.take_emitted()

    def _start_controllers(self, state: Simulation) -> None:
        if not state.settings.controllers:
            start_controllers(state, [])
            state.work = Work()
        members = (summary.members for summary in self.controllable)
        state.ignored_workloads = state.ignored_workloads.difference(*members)
        pods = [pod for summary in self.changing for pod in summary.pods]
        Preparation(state, partial(prepare_object, state), pods)
        for key in (key for summary in self.changing for key in summary.members if key[0] in MANAGED):
            state.work.reconciles.mark(key, state.now_us + state.settings.controller_us)


def find_motion(evidence: Evidence, state: Simulation, pending: list[Pod]) -> Motion | None:
    """Return what is under way beside the `pending` pods. What is overdue, or reports a failure, is not."""
    queue = sorted(filter(is_from_cluster, pending), key=lambda pod: (get_created_us(pod) or 0, pod.key))
    resumption = find_resumption(state, evidence.now_us)
    # A long grace period is a cause of its own.
    resumption = leave_out(state, resumption, lambda pod: pod.is_terminating and not _is_on_its_way(evidence, pod))
    retried = [pod for pod in queue if _is_on_its_way(evidence, pod)] if has_recent_change(evidence, queue) else []
    behind = [key for key, summary in evidence.workloads.items() if _is_behind(evidence, summary)]
    owners = {*behind, *map(evidence.find_owner, (*list_resumed_pods(state, resumption), *retried))}
    changing = [summary for summary in evidence.workloads.values() if _is_changing(evidence, summary, owners)]
    changing = [summary for summary in changing if _acts_like_real_controller(evidence, summary)]
    has_timers = len(state.node_timers.stops) or len(state.work.readying) or is_controller_due(state, SECOND_US)
    if not (owners or changing or has_timers):
        return None
    summaries = evidence.workloads.values() if changing else ()
    controllable = [summary for summary in summaries if _acts_like_real_controller(evidence, summary)]
    return Motion(resumption, changing, controllable, behind, queue, evidence.now_us)


def _is_on_its_way(evidence: Evidence, pod: Pod) -> bool:
    cause = evidence.follow(get_key("Pod", pod))
    return cause is not None and cause.progress is Prognosis.WAITING


def _is_behind(evidence: Evidence, summary: WorkloadSummary) -> bool:
    """Return whether its controller has not seen the latest change, which may be only a moment old."""
    inaction = trace_inaction(evidence, summary)
    return inaction is not None and inaction.progress is Prognosis.UNEXPLAINED


def list_unfinished_workloads(state: Simulation, resumption: Resume) -> list[WorkloadSummary]:
    """Return a real cluster's workloads whose controllers still have work, or get it from what is under way."""
    owners, families = find_pod_owners(state, list_resumed_pods(state, resumption)), get_families(state).by_owner
    unfinished = [
        summary
        for key, summary in summarize_workloads(state).items()
        if summary.members
        if key in owners or (summary.has_status and is_real_workload(summary) and _is_unfinished(state, summary))
        if not (summary.omitted or summary.is_too_large) and families[key].recall(is_controllable)
    ]
    stuck = find_stuck_workloads(state) if unfinished else ()
    return [summary for summary in unfinished if summary.key not in stuck]


def _is_changing(evidence: Evidence, summary: WorkloadSummary, owners: set[ObjectKey]) -> bool:
    """Return whether its pods come and go, or it is incomplete or rolling out, and has just changed."""
    if summary.key in owners or is_job_backing_off(summary):
        return True
    is_unfinished = _is_unfinished(evidence.state, summary)
    return is_unfinished and any(map(is_from_cluster, summary.pods)) and has_just_changed(evidence, summary)


def _is_unfinished(state: SimulationState, summary: WorkloadSummary) -> bool:
    """Return whether the workload lacks ready pods, has too many pods, or is rolling out."""
    workloads = ((key, member) for key, member in summary.members.items() if isinstance(member, Workload))
    has_wrong_count = summary.health is not Health.WHOLE or len(summary.pods) > summary.desired
    return has_wrong_count or any(count_outdated(state, *workload) for workload in workloads)


def _acts_like_real_controller(evidence: Evidence, summary: WorkloadSummary) -> bool:
    """Return whether a simulated controller would do as the real one does."""
    family = get_families(evidence.state).by_owner[summary.key]
    if not summary.members or summary.is_too_large or not family.recall(is_controllable):
        return False
    if not (summary.pods or summary.key in evidence.inactive or is_job_backing_off(summary)):
        return False
    inaction = trace_inaction(evidence, summary)
    return not (evidence.reports.list_creation_failures(summary) or (inaction and inaction.progress is Prognosis.STUCK))
