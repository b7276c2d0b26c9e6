"""Settles a cluster after an edit under what-if's assumptions, only for the released routes with `?settle=1`."""

from collections.abc import Sequence
from itertools import takewhile

from msgspec.structs import replace

from scheduler.analysis.workloads import count_all_replicas, find_controller, summarize_workload, summarize_workloads
from scheduler.engine.commands import CompleteDeletions
from scheduler.engine.controllers import injection
from scheduler.engine.controllers.writing import status_of
from scheduler.engine.events import (
    Entry,
    Event,
    ObjectAdded,
    ObjectPatched,
    PodMoved,
    ProfileChanged,
    Reconciled,
    ScenarioLoaded,
)
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.queue.entry import UNSCHEDULABLE
from scheduler.engine.simulation.autoscaler_inputs import AutoscalerInputs
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.state import ManifestLoader
from scheduler.what_if.assessment import TaskResult
from scheduler.what_if.assumptions import WHAT_IF
from scheduler.what_if.baseline import Baseline
from scheduler.what_if.edit_assessment import TIES, EditAssessment, Unsimulated, get_written_key
from scheduler.what_if.result import (
    Result,
)
from scheduler.what_if.run import LARGEST_FIRST, SMALLEST_FIRST, Progress, Run, needs_copy

_SETTLING = replace(WHAT_IF, keeps_pods_running=False)  # the stored cluster's pods do end


def simulate_edit(
    before: Simulation,
    edit: Sequence[Event],
    load: ManifestLoader,
    max_steps: int,
    progress: Progress | None = None,
    stuck: Unsimulated | None = None,
    *,
    is_drain: bool = False,
) -> tuple["EditRun", Result]:
    """Return the run, whose events are `edit` and what follows it with controllers on, and its result.

    `before` is the state before the edit, and `load` gives the stored manifests after it.
    """
    inputs = AutoscalerInputs(no_autoscaler=before.settings.get_autoscaling().mode == "off")
    baseline = Baseline(before, max_steps=max_steps, progress=progress, keep_events=True, inputs=inputs)
    stuck = stuck or Unsimulated()
    if stuck.pods or stuck.workloads:
        for key, replicas in count_all_replicas(before).items():
            if key in stuck.workloads or any(pod.key in stuck.pods for pod in replicas.pending):
                baseline.replicas[key] = replicas
    run = EditRun(baseline, edit, stuck, is_drain)
    with run.after.use_manifests(load):
        task = run.play()
    result = task.result
    if result.verdict == "ok" and task.repeat and not baseline.is_large:
        others = (
            EditRun(baseline, edit, stuck, is_drain, seed).play().result for seed in (SMALLEST_FIRST, LARGEST_FIRST)
        )
        if any(other.verdict != "ok" for other in others):
            result.verdict = "unknown"
            result.add_caveats(TIES)
    return run, result


class EditRun(Run):
    """A run whose events can be appended to the log: it starts from the stored state, not from the settled baseline."""

    def __init__(
        self, baseline: Baseline, edit: Sequence[Event], stuck: Unsimulated, is_drain: bool, seed: int = 0
    ) -> None:
        source, steps, progress = baseline.source, baseline.max_steps, baseline.progress
        super().__init__(source, max_steps=steps, seed=seed, progress=progress, keep_events=True, assumptions=_SETTLING)
        self.baseline, self.stuck = baseline, stuck
        self.is_only_run = isinstance(edit[0].happening, ProfileChanged)
        for event in edit:
            self.after.apply(event)
        self._record(edit)
        self.assessment = EditAssessment(baseline, self, edit, stuck, edit if is_drain else ())
        self.edited, self.adds_nodes = self.assessment.edited, bool(self.assessment.added_nodes)
        self.has_scenario = any(isinstance(event.happening, ScenarioLoaded) for event in edit) and not is_drain

    def play(self) -> TaskResult:
        state, prepared = self.after, self.baseline.state.settings
        settings = replace(state.settings, controllers=True).change_autoscaling(mode=prepared.get_autoscaling().mode)
        self._prepare()
        self.configure(replace(settings, cycle_us=prepared.cycle_us))
        self.apply([CompleteDeletions()])
        self.assessment.note_changes()
        self._complete_changes()
        for key in sorted(self.stuck.pods):
            state.control.remove(key)
        self.check_demand(summarize_workloads(state).values())
        self.settle()
        self._clear_refusals()
        self._keep_daemon_counts()
        self._park_stuck()
        if settings.cycle_us != prepared.cycle_us:
            self.configure(settings)
        return self.assessment.finish()

    def _prepare(self) -> None:
        """Repeat what the baseline has done so that new pods resemble the real ones."""
        state, prepared = self.after, self.baseline.state
        state.ignored_workloads = prepared.ignored_workloads | self.stuck.workloads
        state.paused_autoscalers = prepared.paused_autoscalers
        state.unseen_quota_usage = self.stuck.quota_usage or prepared.unseen_quota_usage
        for key in state.ignored_workloads:
            state.work.forget(key)
        changes = (event.happening for event in self.baseline.run.events)
        for change in takewhile(lambda change: not isinstance(change, ProfileChanged), changes):
            if isinstance(change, ObjectPatched):
                key = change.object_kind, change.namespace, change.name
                is_edited_usage = key[0] == "ResourceQuota" and self.stuck.quota_usage != prepared.unseen_quota_usage
                if state.cluster.get(*key) and not is_edited_usage:  # pods deleted since the snapshot are not unseen
                    self.change("patch", key, change.patch)
            elif isinstance(change, ObjectAdded) and not state.cluster.get(*(key := get_written_key(change))):
                self.change("add", key, change.manifest)

    def _complete_changes(self) -> None:
        """Give new workloads their namespace's sidecars, and copy the deleted pods of unknown controllers."""
        state = self.after
        for key in self.edited:
            old, new = self.before.cluster.get(*key), state.cluster.get(*key)
            if isinstance(old, Pod) and not new and needs_copy(state, old):
                self.replace_pod(old, old.name)
            elif new and not old and find_controller(state, key) in self.assessment.required:
                injection.inherit_sidecars(state, key)

    def _clear_refusals(self) -> None:
        """Drop the reported failures of workloads that have got their pods, as their real controllers would."""
        state = self.after
        held = {*state.ignored_workloads, *state.work.failures}
        for old in summarize_workloads(self.before).values():
            if not (old.reported_failure and state.cluster.get(*old.key)):
                continue
            new = summarize_workload(state, old.key)
            is_changed = old.missing or {pod.uid for pod in old.pods} != {pod.uid for pod in new.pods}
            if is_changed and not new.missing and held.isdisjoint(new.members):
                for key in new.members:
                    self.change("patch", key, {"status": {"conditions": None}})
                self.settle()

    def _keep_daemon_counts(self) -> None:
        """Restore the counts of DaemonSets that kept their pods. A real one does not recount a tainted node at once."""
        state = self.after
        for old in self.before.objects("DaemonSet"):
            key, status = get_key("DaemonSet", old), status_of(old)
            if key in self.assessment.required or status.get("numberMisscheduled") or not state.cluster.get(*key):
                continue
            new = summarize_workload(state, key)
            is_kept = all(self.before.pod(pod.key) for pod in new.pods)
            if is_kept and new.desired < len(new.pods) == status.get("desiredNumberScheduled"):
                self.change("patch", key, {"status": {"numberMisscheduled": None, **status}})
                state.emit(Reconciled(*key))

    def _park_stuck(self) -> None:
        """Leave the stored cluster no work on what the run left alone."""
        state = self.after
        for key in sorted(state.ignored_workloads):
            state.emit(Reconciled(*key))
        for pod in filter(None, map(state.pod, sorted(self.stuck.pods))):
            if not (pod.node_name or state.queued(pod.key)) and self.before.queued(pod.key):
                state.emit(PodMoved(pod.key, "", UNSCHEDULABLE, "UnschedulablePodAdd", "", Entry(state.now_us)))
        self.flush()
