"""Judges the run that follows a user's edit, as a what-if analysis would."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec import Struct
from msgspec.structs import replace

from scheduler.analysis.caveats.coverage import list_input_notices
from scheduler.analysis.caveats.records import Caveat
from scheduler.analysis.playing.settling import list_stuck_drains
from scheduler.analysis.workloads.health import Health
from scheduler.analysis.workloads.lost_nodes import list_lost_nodes
from scheduler.analysis.workloads.summaries import find_controller
from scheduler.analysis.workloads.workload_changes import is_updated
from scheduler.engine.admission.requests import Request
from scheduler.engine.controllers.job_cleanup import EXPIRED
from scheduler.engine.events import (
    DrainBlocked,
    DrainQueued,
    Event,
    ObjectAdded,
    ObjectDeleted,
    ObjectPatched,
    ObjectUpdated,
    ScenarioLoaded,
    TerminationPlanned,
    read_termination,
)
from scheduler.engine.formatting import format_name, join_sentences, list_names
from scheduler.engine.notices import format_omissions
from scheduler.engine.objects import HorizontalPodAutoscaler, Node, ObjectKey, Pod, key_of
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.described import is_unmanaged
from scheduler.engine.objects.pods import uid_of
from scheduler.engine.simulation.actions import get_action_name
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.autoscalers import Correction, find_correction, find_target
from scheduler.engine.state.draining import list_drained_pods, list_stuck_pods
from scheduler.engine.state.evictions import EvictionApi, PodEviction, list_empty_dirs, plan_drain
from scheduler.engine.state.owners import MANAGED, is_orphan
from scheduler.engine.state.policies import explain_staying, is_updating_request
from scheduler.engine.state.stopping import describe_node_failure
from scheduler.engine.state.write_requests import build_creation, build_eviction, build_stored_manifest, build_update
from scheduler.what_if.admission.reviews import has_reviewers, review_admitted
from scheduler.what_if.doubts.absent_kinds import judge_absent_kinds
from scheduler.what_if.doubts.unchecked import judge_edited, judge_finalizers
from scheduler.what_if.drains.drain import is_unreachable, judge_termination
from scheduler.what_if.drains.drain_gaps import record_gaps
from scheduler.what_if.edits.empty_nodes import judge_empty_nodes
from scheduler.what_if.outages.budgets import mark_broken_budgets
from scheduler.what_if.outages.outage import judge_deleted_nodes
from scheduler.what_if.question import Release
from scheduler.what_if.releases.dips import REPLICAS_CUT, Dips, describe_cut
from scheduler.what_if.releases.rollouts import explain_self_blocking, judge_rollouts
from scheduler.what_if.result import FAILING, Result, decide_verdict
from scheduler.what_if.runs.baseline import Baseline
from scheduler.what_if.runs.run import Run
from scheduler.what_if.verdicts.assessment import Assessment, TaskResult
from scheduler.what_if.wording.fit_errors import describe_cause
from scheduler.what_if.wording.tense import Tense

_Write = ObjectAdded | ObjectUpdated | ObjectDeleted
TIES = Caveat.unknown("ties", "With other tie-breaks or another order of pods, the result differs.")


class Unsimulated(Struct, frozen=True):
    """The Pending `pods` and the `workloads` that are stuck for a reason outside the simulation.

    The run of an edit leaves them alone, or any edit would seem to fix them.
    `faults` has the title of each such problem, and of crashes and the like, by top-level owner.
    """

    pods: frozenset[str] = frozenset()
    workloads: frozenset[ObjectKey] = frozenset()
    faults: dict[ObjectKey, str] = {}
    omissions: tuple[str, ...] = ()  # what the input lacks, if an earlier release did not log that

    def describe_placed(self, state: Simulation, tense: Tense = Tense.PRESENT) -> str:
        """Return a clause about those of the pods that have a node in `state`, as after Step or Run, or ""."""
        names = list_names(key for key in sorted(self.pods) if (pod := state.pod(key)) and pod.node_name)
        verb = tense.inflect("schedule")
        return names and f"the simulation {verb} {names}, but lacks the reason why the real cluster does not"


class EditAssessment(Assessment):
    """The assessment of a run that has just applied `edit`, of which `drains` are the events of drains.

    `edited` has the objects that the user wrote, and `edited_owners` the top-level owners that must run.
    `corrections` has the workloads that the edit leaves with more or fewer replicas than their autoscalers allow.
    `blocked_nodes` are those of the edit's own drain on which a disruption budget keeps a pod, and `unreached_nodes`
    those whose turn never comes.
    """

    _names_preemptors = False  # a forecast has a clause of its own for them
    _may_join_drains = False

    def __init__(
        self, baseline: Baseline, run: Run, edit: Sequence[Event], stuck: Unsimulated, drains: Sequence[Event]
    ) -> None:
        super().__init__(baseline, run)
        self.stuck, self.writes = stuck, _list_writes(edit)
        self.edited = list_written_keys(edit)
        nodes = {key for key in self.edited if key[0] == "Node"}
        self.added_nodes = [key[2] for key in sorted(nodes) if not run.before.cluster.get(*key)]
        blocks = (event for event in edit if isinstance(event.payload, DrainBlocked | TerminationPlanned))
        self.drained, self._plans_drains = list_drained_nodes([*drains, *blocks]), plans_drains(edit)
        self.edited_owners: set[ObjectKey] = set()
        self.corrections: dict[ObjectKey, Correction] = {}
        self.blocked_nodes: set[str] = set()
        self.unreached_nodes: list[str] = []
        self.stuck_pods: list[Pod] = []  # evicted, but their kubelets never confirm that they have stopped

    def note_changes(self) -> None:
        """Require the edited workloads to run, and excuse the deleted ones. Call this before the run goes on."""
        before, state = self.run.before, self.run.after
        for change in self.writes:
            key = get_written_key(change)
            old, new = before.cluster.get(*key), state.cluster.get(*key)
            if isinstance(change, ObjectDeleted):
                if change.cause != "evicted":
                    self.deleted.add(key)
            elif isinstance(change, ObjectUpdated) and not is_updated(old, new):
                continue
            elif key[0] in MANAGED or (isinstance(new, Pod) and is_orphan(new) and not new.is_finished):
                self.required[find_controller(state, key)] = "updated" if old else "created"
            elif isinstance(new, HorizontalPodAutoscaler):
                target = find_target(state, new)
                if target and find_correction(state, target):
                    self.required.setdefault(find_controller(state, target), "updated")
        self.corrections = {key: correction for key in self.required if (correction := find_correction(state, key))}
        self.edited_owners = set(map(self.find_owner, self.required))
        self.collect(judge_edited(before, state, self.edited))
        self.collect(self._judge_requests())

    def _judge_requests(self) -> Iterator[Caveat]:
        """Yield why a real API server might refuse the user's writes, which the engine has admitted."""
        run = self.run
        if not has_reviewers(run.after):
            return
        for change in self.writes:
            if (request := self._build_request(change)) is None:
                continue
            key, review = get_written_key(change), review_admitted(run, request)
            self.webhooks += review.webhooks
            if review.refusal:
                yield Caveat.about("admission", key, f"a real API server refuses it: {review.refusal}.")
            elif review.doubt:
                yield Caveat.about("admission", key, review.doubt)

    def _build_request(self, change: _Write) -> Request | None:
        """Return None for what the engine writes along with an edit, and for a deletion, which is judged at the end."""
        before, key = self.run.before, get_written_key(change)
        if isinstance(change, ObjectDeleted) or (new := self.run.after.cluster.get(*key)) is None:
            return None
        if before.cluster.get(*key) is None:
            return build_creation(self.run.after, key[0], change.manifest) if is_orphan(new) else None
        if isinstance(change, ObjectAdded):  # the copy of an evicted pod
            return None
        is_sent = is_updating_request(build_stored_manifest(before, key), build_stored_manifest(self.run.after, key))
        return build_update(before, key[0], change.manifest) if is_sent else None

    def finish(self) -> TaskResult:
        run = self.run
        ends = (event.payload for event in run.events if isinstance(event.payload, ObjectDeleted))
        self.deleted |= {get_written_key(end) for end in ends if end.cause in ("completed", EXPIRED, "owner deleted")}
        self.lost = list_lost_nodes(run.after) - list_lost_nodes(run.before)
        written = (change for change in self.writes if isinstance(change, ObjectAdded | ObjectUpdated))
        homes = {("Namespace", "", key[1]) for key in self.required}
        release = Release(
            [one.manifest for one in written if (key := get_written_key(one)) in self.required or key in homes]
        )
        finalizers = list(self._judge_finalizers())
        self.collect(self._judge_nodes(awaits_finalizer=bool(finalizers)))
        deleted_nodes = (key[2] for key in self.deleted if key[0] == "Node")
        self.collect(judge_empty_nodes(self, self.drained, {*self.lost, *deleted_nodes}))
        self.collect(self._judge_cuts())
        self.collect(caveat for caveat in judge_rollouts(self, release) if caveat.code != "validation")
        omissions = format_omissions(list_input_notices(run.before, release.objects))
        self.collect(Caveat.unknown("input-omission", text) for text in (*omissions, *self.stuck.omissions))
        for pod in self.baseline.run.list_placed():  # also count the pods that the edit only keeps from a node
            run.after.changes.objects.add(get_key("Pod", pod))
        task = super().finish()
        explain_self_blocking(self, task.result)
        self._doubt_held(task.result, finalizers)
        self._doubt_faulty(task.result)
        if self.drained or self._plans_drains:
            record_gaps(self, task.result.workloads)
        deleted_pods = self._find_pods_of_deleted_nodes()
        if deleted_pods or self.lost:
            mark_broken_budgets(self, task.result, deleted_pods)
        if task.result.verdict != "fails":
            task.result.add_caveats(*judge_absent_kinds(run.source, task.result, evicts=bool(self.drained)))
            task.result.verdict = decide_verdict(task.result.caveats, task.result.workloads)
        return task

    def _find_pods_of_deleted_nodes(self) -> set[str]:
        """Return the keys of the pods that go with or after the edit's deleted nodes, unless a drain evicted them."""
        nodes = {key[2] for key in self.deleted if key[0] == "Node"}
        gone, pods = nodes - set(self.drained), set()
        for event in self.run.events if nodes else ():
            if (deletion := read_deletion(event)) is None:
                continue
            if deletion.object_kind == "Node" and deletion.name in nodes:
                if isinstance(event.payload, ObjectDeleted):  # until then, Karpenter drains it
                    gone.add(deletion.name)
            elif deletion.by in gone and not deletion.has_stopped:
                pods.add(format_name(get_written_key(deletion)))
        return pods

    def _judge_cuts(self) -> Iterator[Caveat]:
        """Yield the workloads that lose too many pods before their autoscalers restore the replicas."""
        causes = {
            key: (REPLICAS_CUT, describe_cut(correction.old, correction.new))
            for key, correction in self.corrections.items()
            if correction.old < correction.new
        }
        if causes:
            yield from Dips(self).judge(causes, exempt=self.required.keys() - causes.keys())

    def _judge_finalizers(self) -> Iterator[Caveat]:
        """Yield the objects that finalizers newly keep, and say which of them a drain waits for."""
        state = self.run.after
        for caveat in judge_finalizers(self.run.before, state, sorted(state.changes.objects)):
            pod = state.cluster.get(*caveat.subject.key) if caveat.subject else None
            is_awaited = isinstance(pod, Pod) and pod.node_name in self.drained
            yield replace(caveat, text=f"{caveat.text} The drain waits for it.") if is_awaited else caveat

    def _doubt_held(self, result: Result, finalizers: Sequence[Caveat]) -> None:
        """Add the doubts about finalizers. Neither a deleted bare pod nor the lack of a held pod's successor fails."""
        pods = ((self.run.after.cluster.get(*one.subject.key), one) for one in finalizers if one.subject)
        by_controller = {self.find_controller(pod): caveat for pod, caveat in pods if isinstance(pod, Pod)}
        for row in result.workloads:
            if row.status not in FAILING or row.controller not in by_controller or row.pending:
                continue
            if row.controller in self.deleted:
                row.status, row.desired, row.health, row.is_harmed = "removed", 0, Health.WHOLE, False
            elif row.kind != "Pod":
                row.mark_unknown(by_controller[row.controller])
                row.is_harmed = False
        result.set_caveats([*finalizers, *result.caveats])

    def _doubt_faulty(self, result: Result) -> None:
        """Make the outcome unknown for the touched workloads whose real pods fail, although simulated ones do not."""
        touched = (
            row for row in result.workloads if row.status not in ("unaffected", "removed") or row.after > row.before
        )
        rows = (row for row in touched if row.key in self.stuck.faults and self.run.after.cluster.get(*row.key))
        text = "The snapshot has a problem that is not simulated, so its pods may not run. {}."
        doubts = []
        for row in rows:
            shortfall = describe_cause(row) if row.pending else ""  # that holds whether or not its pods would run
            doubts.append(row.mark_unknown(Caveat.unknown("real-fault", text.format(self.stuck.faults[row.key]))))
            if shortfall:
                row.set_cause(join_sentences(shortfall, row.cause))
        result.set_caveats([*doubts, *result.caveats])
        result.verdict = decide_verdict(result.caveats, result.workloads)

    def _judge_nodes(self, *, awaits_finalizer: bool) -> Iterator[Caveat]:
        """Yield what the edit's deletions of nodes and its drains come to."""
        state = self.run.after
        if deleted := [key[2] for key in self.deleted if key[0] == "Node" and not state.cluster.get(*key)]:
            yield from judge_deleted_nodes(self, deleted)
        terminations = state.node_timers.drains.terminations
        for name in () if self.run.is_exhausted else terminations:
            yield from judge_termination(self.run.before, state, name)
        planned = (name for name in list_stuck_drains(state) if name not in self.run.before.node_timers.drains.blocked)
        waiting = set(state.node_timers.drains.list_waiting())
        for name in dict.fromkeys([*self.drained, *(planned if self._plans_drains else ())]):
            node = state.cluster.get("Node", "", name)
            if name in terminations or (node is None and name in deleted):
                yield from self._doubt_evictions(name)
                continue
            if not isinstance(node, Node) or not node.spec.unschedulable:  # a later step has ended the drain
                continue
            if name in waiting:
                self.unreached_nodes += [name] if list_drained_pods(state, name) else []
            elif not self.run.is_exhausted:
                yield from self._judge_remaining(node)
            yield from self._doubt_evictions(name)
        if not (self.blockers or awaits_finalizer or self.run.is_exhausted):  # nothing else says why
            for name in self.unreached_nodes:
                yield Caveat.blocker("eviction", ("Node", "", name), "Its turn never comes.", node=name)

    def _judge_remaining(self, node: Node) -> Iterator[Caveat]:
        """Yield a blocker for each pod that a drain has left on the node, or one for a node that it never began."""
        state, name = self.run.after, node.name
        evictions = [plan for plan in plan_drain(state, name, ignore_budgets=False) if plan.fate != "stays"]
        pods = [eviction.pod for eviction in evictions]
        is_untouched = set(map(uid_of, pods)) == set(map(uid_of, list_drained_pods(self.run.before, name)))
        stuck = {pod.key for pod in list_stuck_pods(state, name)}
        if pods and is_untouched and not stuck and name not in state.node_timers.drains.blocked:
            yield Caveat.blocker("eviction", ("Node", "", name), _explain_refusal(state, node, pods), node=name)
            return
        for eviction in evictions:
            key = get_key("Pod", eviction.pod)
            if eviction.pod.key in stuck:
                self.stuck_pods.append(eviction.pod)
                why = f"its node is {describe_node_failure(state, eviction.pod)}"
                yield Caveat.blocker("stuck-deletion", key, f"{key[2]} stays Terminating, because {why}.", node=name)
                continue
            holding = EvictionApi(state).find_holding_budget(eviction.pod)
            why = holding.refusal if holding else _explain_remaining(state, eviction)
            may_be_deleted = not explain_staying(state, eviction.pod, is_eviction=False)
            may_be_deleted &= not (holding and holding.protects_against("DELETE"))
            if eviction.fate == "blocked" and may_be_deleted and name in self.drained:
                self.blocked_nodes.add(name)
            yield Caveat.blocker("eviction", key, f"It is still on {name}", f"{why and ': '}{why}.", node=name)

    def _doubt_evictions(self, node: str) -> Iterator[Caveat]:
        """Yield what a real API server might say to the evictions that the engine has carried out."""
        evicted = (pod for pod in self.run.disrupted.values() if pod.node_name == node)
        for pod in evicted if has_reviewers(self.run.after) else ():
            review = review_admitted(self.run, build_eviction(pod))
            self.webhooks += review.webhooks
            if doubt := f"a real API server refuses it: {review.refusal}." if review.refusal else review.doubt:
                yield Caveat.unknown("admission", f"The eviction of {pod.key}: {doubt}", subject=get_key("Pod", pod))


def _explain_refusal(state: Simulation, node: Node, pods: Sequence[Pod]) -> str:
    """Say why a drain never began. The edit does not have its options, so name a cause only if no other can apply."""
    obstacles = {"emptyDir data": any(map(list_empty_dirs, pods)), "no controller": any(map(is_unmanaged, pods))}
    named = " or ".join(obstacle for obstacle, is_present in obstacles.items() if is_present)
    has_other_cause = is_unreachable(node) or state.node_timers.drains.blocked
    has_terminating_pod = any(info.pod.is_terminating for info in state.cluster.pods_on(node.name))
    if not named or has_other_cause or has_terminating_pod:
        return "No pod is evicted."
    return f"kubectl refuses pods with {named}."


def _explain_remaining(state: Simulation, eviction: PodEviction) -> str:
    """Return why a drain has left a pod on its node, or "". It may have tried to evict the pod, or to delete it."""
    denials = [explain_staying(state, eviction.pod, is_eviction=is_eviction) for is_eviction in (True, False)]
    return denials[0] or eviction.why or denials[1]


def list_written_keys(edit: Iterable[Event]) -> list[ObjectKey]:
    """Return the objects that the user wrote, without those that went in consequence."""
    return [get_written_key(change) for change in _list_writes(edit) if not getattr(change, "cause", "")]


def _list_writes(events: Iterable[Event]) -> list[_Write]:
    """Return the additions, updates and deletions. An object that becomes Terminating counts as deleted."""
    changes = (read_deletion(event) or event.payload for event in events)
    return [change for change in changes if isinstance(change, _Write)]


def read_deletion(event: Event) -> ObjectDeleted | None:
    """Return the deletion of an event that removes an object or makes it Terminating, or else None."""
    change = event.payload
    if isinstance(change, ObjectPatched) and (termination := read_termination(change.patch)):
        return ObjectDeleted(change.object_kind, change.namespace, change.name, *termination)
    return change if isinstance(change, ObjectDeleted) else None


def list_drained_nodes(drains: Iterable[Event]) -> list[str]:
    """Return the nodes that the events of drains cordon, queue or evict from. Some may have been cordoned before."""
    names = []
    for event in drains:
        match change := read_deletion(event) or event.payload:
            case ObjectUpdated(object_kind="Node") if (change.manifest.get("spec") or {}).get("unschedulable"):
                names.append(get_written_key(change)[2])
            case DrainQueued():
                names += [change.node, *change.rest]
            case DrainBlocked() | TerminationPlanned():
                names.append(change.node)
            case ObjectDeleted(object_kind="Pod", cause="evicted") if change.by:
                names.append(change.by)
    return list(dict.fromkeys(names))


def plans_drains(edit: Iterable[Event]) -> bool:
    """Return whether the edit loads a scenario that has a drain."""
    scenarios = (event.payload for event in edit if isinstance(event.payload, ScenarioLoaded))
    return any(get_action_name(step) == "drain" for scenario in scenarios for step in scenario.steps)


def get_written_key(change: _Write) -> ObjectKey:
    if isinstance(change, ObjectDeleted):
        return change.object_kind, change.namespace, change.name
    return key_of(change.object_kind, change.manifest)
