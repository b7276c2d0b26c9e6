"""Runs a stored cluster after a user's edit until it settles, and judges the result as a what-if analysis would."""

from collections.abc import Iterator, Sequence
from itertools import takewhile

from msgspec import Struct
from msgspec.structs import replace

from scheduler.analysis.caveats import Caveat
from scheduler.analysis.coverage import list_input_notices
from scheduler.analysis.workload_changes import is_updated, list_lost_nodes
from scheduler.analysis.workloads import count_all_replicas, find_controller, summarize_workload, summarize_workloads
from scheduler.engine.commands import CompleteDeletions
from scheduler.engine.controllers import injection
from scheduler.engine.controllers.writing import status_of
from scheduler.engine.events import (
    DrainBlocked,
    Entry,
    Event,
    ObjectAdded,
    ObjectDeleted,
    ObjectPatched,
    ObjectUpdated,
    PodMoved,
    ProfileChanged,
    Reconciled,
    ScenarioLoaded,
)
from scheduler.engine.notices import format_omissions
from scheduler.engine.objects import ObjectKey, Pod, ResourceList, key_of
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.pods import is_active
from scheduler.engine.queue.entry import UNSCHEDULABLE
from scheduler.engine.simulation.autoscaler_inputs import AutoscalerInputs
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.evictions import plan_drain
from scheduler.engine.state.owners import MANAGED, controller_of, is_orphan
from scheduler.engine.state.state import ManifestLoader
from scheduler.what_if.assessment import Assessment, TaskResult
from scheduler.what_if.baseline import Baseline
from scheduler.what_if.drain import is_unreachable
from scheduler.what_if.nodes import get_node
from scheduler.what_if.outage import judge_control_plane
from scheduler.what_if.question import Release
from scheduler.what_if.releases.rollouts import explain_self_blocking, judge_rollouts
from scheduler.what_if.result import (
    Result,
    decide_verdict,
)
from scheduler.what_if.run import LARGEST_FIRST, SMALLEST_FIRST, Progress, Run, needs_copy
from scheduler.what_if.unchecked import judge_edited

_Write = ObjectAdded | ObjectUpdated | ObjectDeleted
_TIES = "With other tie-breaks or another order of pods, the result differs."


class Unsimulated(Struct, frozen=True):
    """The Pending `pods` and the `workloads` that are stuck for a reason outside the simulation.

    A run leaves them alone, or any edit would seem to fix them. `quota_usage` is that of objects that the input lacks.
    `faults` has the title of each such problem, and of crashes and the like, by top-level owner.
    """

    pods: frozenset[str] = frozenset()
    workloads: frozenset[ObjectKey] = frozenset()
    quota_usage: dict[tuple[str, str], ResourceList] = {}
    faults: dict[ObjectKey, str] = {}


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
            result.add_caveats(Caveat.unknown("ties", _TIES))
    return run, result


class EditRun(Run):
    """A run whose events can be appended to the log: it starts from the stored state, not from the settled baseline."""

    def __init__(
        self, baseline: Baseline, edit: Sequence[Event], stuck: Unsimulated, is_drain: bool, seed: int = 0
    ) -> None:
        source, steps, progress = baseline.source, baseline.max_steps, baseline.progress
        super().__init__(source, max_steps=steps, seed=seed, progress=progress, keep_events=True)
        self.baseline, self.stuck, self.assessment = baseline, stuck, Assessment(baseline, self)
        self._changes = [event.happening for event in edit]
        self._writes = [change for change in self._changes if isinstance(change, _Write)]
        self.edited = [_get_key(change) for change in self._writes if not getattr(change, "cause", "")]
        self.is_only_run = isinstance(self._changes[0], ProfileChanged)
        self.after.departures = source.departures.copy()  # the stored cluster's pods do end
        for event in edit:
            self.after.apply(event)
        self._record(edit)
        cordoned = [key[2] for key in self.edited if is_drain and key[0] == "Node"]
        blocked = [change.node for change in self._changes if isinstance(change, DrainBlocked)]
        self._drained = [name for name in dict.fromkeys(cordoned + blocked) if self.after.cluster.get("Node", "", name)]
        self.adds_nodes = any(isinstance(new, ObjectAdded) and new.object_kind == "Node" for new in self._changes)
        self.has_scenario = any(isinstance(new, ScenarioLoaded) for new in self._changes) and not is_drain

    def play(self) -> TaskResult:
        state, prepared = self.after, self.baseline.state.settings
        settings = replace(state.settings, controllers=True).change_autoscaling(mode=prepared.get_autoscaling().mode)
        self._prepare()
        self.configure(replace(settings, cycle_us=prepared.cycle_us))
        self.apply([CompleteDeletions()])
        self._note_changes()
        for key in sorted(self.stuck.pods):
            state.control.remove(key)
        self.check_demand(summarize_workloads(state).values())
        self.settle()
        self._clear_refusals()
        self._keep_daemon_counts()
        self._park_stuck()
        if settings.cycle_us != prepared.cycle_us:
            self.configure(settings)
        return self._assess()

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
            elif isinstance(change, ObjectAdded) and not state.cluster.get(*(key := _get_key(change))):
                self.change("add", key, change.manifest)

    def _note_changes(self) -> None:
        """Require the edited workloads to run, and excuse the deleted ones."""
        state, assessment = self.after, self.assessment
        for change in self._writes:
            key = _get_key(change)
            old, new = self.before.cluster.get(*key), state.cluster.get(*key)
            if isinstance(change, ObjectDeleted):
                if change.cause != "evicted":
                    assessment.deleted.add(key)
                if isinstance(old, Pod) and not (new or change.cause) and needs_copy(state, old):
                    self.replace_pod(old, old.name)
            elif isinstance(change, ObjectUpdated) and not is_updated(old, new):
                continue
            elif key[0] in MANAGED or (isinstance(new, Pod) and is_orphan(new) and not new.is_finished):
                assessment.required[find_controller(state, key)] = "updated" if old else "created"
                if not old:
                    injection.inherit_sidecars(state, key)
        assessment.collect(judge_edited(self.before, state, self.edited))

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

    def _assess(self) -> TaskResult:
        assessment = self.assessment
        ends = (event.happening for event in self.events if isinstance(event.happening, ObjectDeleted))
        assessment.deleted |= {_get_key(end) for end in ends if end.cause in ("completed", "owner deleted")}
        self._note_lost_jobs()
        written = (change for change in self._changes if isinstance(change, ObjectAdded | ObjectUpdated))
        release = Release([change.manifest for change in written if _get_key(change) in assessment.required])
        assessment.collect(self._judge_nodes())
        assessment.collect(caveat for caveat in judge_rollouts(assessment, release) if caveat.code != "validation")
        omissions = format_omissions(list_input_notices(self.before, release.objects))
        assessment.collect(Caveat.unknown("input-omission", text) for text in omissions)
        for pod in self.baseline.run.list_placed():  # also count the pods that the edit only keeps from a node
            self.after.changes.objects.add(get_key("Pod", pod))
        task = assessment.finish()
        explain_self_blocking(assessment, task.result)
        self._doubt_faulty(task.result)
        return task

    def _note_lost_jobs(self) -> None:
        """Count a pod against its Job although it stays Terminating on a lost node."""
        self.assessment.lost = list_lost_nodes(self.after) - list_lost_nodes(self.before)
        for name in sorted(self.assessment.lost):
            for info in self.after.cluster.pods_on(name):
                old, owner = self.before.pod(info.pod.key), controller_of(info.pod)
                if old and is_active(old) and info.pod.is_terminating and owner and owner[0] == "Job":
                    self.disrupted.setdefault(old.key, old)

    def _doubt_faulty(self, result: Result) -> None:
        """Make the outcome unknown for the touched workloads whose real pods fail, although simulated ones do not."""
        touched = (
            row for row in result.workloads if row.status not in ("unaffected", "removed") or row.after > row.before
        )
        rows = (row for row in touched if row.key in self.stuck.faults and self.after.cluster.get(*row.key))
        text = "The snapshot has a problem that is not simulated, so its pods may not run. {}."
        doubts = [
            row.mark_unknown(Caveat.unknown("real-fault", text.format(self.stuck.faults[row.key]))) for row in rows
        ]
        result.set_caveats([*doubts, *result.caveats])
        result.verdict = decide_verdict(result.caveats, result.workloads)

    def _judge_nodes(self) -> Iterator[Caveat]:
        state = self.after
        if deleted := [key[2] for key in self.assessment.deleted if key[0] == "Node"]:
            yield from judge_control_plane(self.assessment, deleted)
        for name in self._drained:
            if is_unreachable(get_node(state, name)) and any(end.by == name for end in self.deleted.values()):
                text = "Its kubelet is unreachable, so a real drain never finishes. Here, its pods were deleted anyway."
                yield Caveat.blocker("unreachable-node", ("Node", "", name), text, node=name)
            for eviction in () if self.is_exhausted else plan_drain(state, name, ignore_budgets=False):
                if eviction.fate != "stays":
                    text = f"It is still on {name}{eviction.why and ': '}{eviction.why}."
                    yield Caveat.blocker("eviction", get_key("Pod", eviction.pod), text, node=name)


def _get_key(change: _Write) -> ObjectKey:
    if isinstance(change, ObjectDeleted):
        return change.object_kind, change.namespace, change.name
    return key_of(change.object_kind, change.manifest)
