"""Compares the end of a run with its baseline, workload by workload, and reaches the verdict."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass, field
from functools import cached_property
from itertools import compress

from msgspec import UNSET
from msgspec.json import encode
from msgspec.structs import replace

from scheduler.analysis.autoscaling.provider_nodes import ProviderNodes
from scheduler.analysis.causes.known_conflicts import recall_conflict
from scheduler.analysis.caveats.new_pods import judge_injectors
from scheduler.analysis.caveats.records import Caveat, Level, select_level
from scheduler.analysis.playing.eviction_loops import find_looping_owners
from scheduler.analysis.playing.operators import describe_replacements
from scheduler.analysis.room.partial_gangs import list_partial_gangs
from scheduler.analysis.room.suspects import Suspects
from scheduler.analysis.workloads.health import Health
from scheduler.analysis.workloads.lost_nodes import explain_unreplaced, list_lost_nodes
from scheduler.analysis.workloads.subsets import describe_reservation, find_composite
from scheduler.analysis.workloads.summaries import (
    ControllerFinder,
    Obstacle,
    WorkloadSummary,
    count_replicas,
    describe_job_end,
    find_controller,
    find_obstacle,
    find_top_owner,
    summarize_workload,
)
from scheduler.analysis.workloads.withdrawn_pods import (
    describe_withdrawal,
    list_withdrawn_pods,
    restore_withdrawn_pod,
    would_fit,
)
from scheduler.analysis.workloads.workload_changes import WorkloadChange, find_refusal
from scheduler.engine.admission.rejections import RejectionCode
from scheduler.engine.controllers.image_pulls import explain_failed_pull
from scheduler.engine.controllers.kubelet_admission import find_rejection, is_rejected
from scheduler.engine.explain.pending.conflict import Conflict, find_conflict
from scheduler.engine.formatting import capitalize, count, join_sentences, list_some, strip_markup
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.objects import Node, ObjectKey, Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.described import UNKNOWN_OWNER, has_unknown_owner
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.objects.pods import is_node_bound, uid_of
from scheduler.engine.objects.uniteddeployment import get_subset_name
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.attachments import describe_attachment, describe_conflict
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.job_failures import (
    describe_assumed_exit,
    doubt_job_losses,
    explain_job_failure,
)
from scheduler.engine.state.node_conditions import ZoneHealth
from scheduler.engine.state.objects import has_matching_profile
from scheduler.engine.state.operator_pods import is_stateful
from scheduler.engine.state.owners import MANAGED, is_orphan
from scheduler.engine.state.policies import explain_copy_refusal
from scheduler.engine.state.policy_rulings import has_policies
from scheduler.engine.values.requests import pod_requests
from scheduler.what_if.admission.mutations import doubt_replacement
from scheduler.what_if.admission.pods import doubt_pending_pod, list_unchecked, review_new_pods, review_updated_pods
from scheduler.what_if.doubts import unknowns
from scheduler.what_if.doubts.devices import judge_devices
from scheduler.what_if.doubts.lifecycle_hooks import judge_lifecycle_hooks
from scheduler.what_if.doubts.unavailable_budgets import judge_unavailable_budgets
from scheduler.what_if.doubts.unchecked import judge_ignored_fields
from scheduler.what_if.doubts.unsimulated import judge_unsimulated
from scheduler.what_if.outages.node_loss import find_stranding
from scheduler.what_if.result import (
    EVICTION_LOOP,
    FAILING,
    UNCHECKED_STARTS,
    Failure,
    Move,
    ObjectProblem,
    Pictures,
    Result,
    Status,
    Subject,
    WorkloadResult,
    decide_verdict,
    list_caveats,
    record_caveat,
    sort_workloads,
)
from scheduler.what_if.runs.arrivals import list_placements
from scheduler.what_if.runs.baseline import Baseline
from scheduler.what_if.runs.run import Run, TimedChange, needs_copy
from scheduler.what_if.verdicts.allocation import compare_allocation
from scheduler.what_if.verdicts.autoscalers import NoNode, judge_no_node, report_autoscalers
from scheduler.what_if.verdicts.deleted_claims import build_deletion_caveat, list_deleted_claims
from scheduler.what_if.verdicts.drawn_nodes import list_changed_nodes, mark_daemon_nodes, record_changed_nodes
from scheduler.what_if.verdicts.gangs import HeldPods, discount_held_pods
from scheduler.what_if.verdicts.in_place import list_updated_in_place, were_all_unready
from scheduler.what_if.verdicts.preemptions import Preemptions
from scheduler.what_if.wording.headings import TODAYS_NODES, list_failing_counts, rank_failing

MAX_DOUBTED = 50
"""How many workloads with a Pending pod are checked for causes that are not simulated, once one fails for certain."""
_CHEAP_PODS, _MAX_POOL_CHECKS = 300, 5
_VOLUME_PLUGINS = ("VolumeBinding", "VolumeZone")
_REFUSED_PODS = "The API server refuses its pods"
_STATEFUL_REASON = "a stateful pod on a lost node is not replaced"
_STATEFUL_EXPLANATION = "Its pod is replaced only once it is confirmed gone, and a lost node confirms nothing."


@dataclass
class TaskResult:
    """The result and steps of one what-if run. `repeat` is true if another seed may give another verdict.

    A release or an outage that fails keeps its `assessment` for the search for fixes.
    """

    result: Result
    steps: list[TimedChange] = field(default_factory=list)
    repeat: bool = False
    assessment: Assessment | None = field(default=None, compare=False)


class Assessment:
    """Compares a what-if run with its baseline to reach a verdict. Set its attributes, add caveats, then `finish`.

    `lost`: nodes whose pods stopped. `excused`: pods that need no replacement. `required`: workloads that must run
    completely, whatever they did before, each with its status if it does. `causes`: failure reasons that the analysis
    already knows. `failures`: workloads that fail although their counts are right. In both, a text is one clause.
    `webhooks`: the names of those that are assumed to accept a request. `server_judged`: the objects, with their pods,
    on which a dry run on the API server has decided. `blockers`, `unknowns`, `assumptions` and `not_checked` follow
    from `caveats`.
    """

    _names_preemptors = True
    _may_join_drains = True  # whether the run may empty at once the nodes that would really take turns

    def __init__(self, baseline: Baseline, run: Run, group_by: str = "") -> None:
        self.baseline, self.run, self.group_by = baseline, run, group_by
        self.lost: Collection[str] = ()
        self.cordoned: Collection[str] = ()
        self.excused: Collection[str] = ()
        self.required: dict[ObjectKey, Status] = {}
        self.deleted: set[ObjectKey] = set()
        self.superseded: set[ObjectKey] = set()  # workloads whose replicas another one takes over
        self.causes: dict[ObjectKey, Failure | str] = {}
        self.failures: dict[ObjectKey, Failure | str] = {}
        self.caveats: list[Caveat] = []
        self.blockers: list[ObjectProblem] = []
        self.unknowns: list[str] = []
        self.assumptions: list[str] = []
        self.not_checked: list[str] = []
        self.server_judged: set[ObjectKey] = set()
        self.webhooks: list[str] = []
        self.counts: dict[ObjectKey, WorkloadSummary] = {}
        self.deleted_claims = 0
        self._doubted, self._has_failure = 0, False
        self._controllers, self._controllers_seq = ControllerFinder(run.after, run.before), run.after.seq
        self._admission_doubts: dict[ObjectKey, Caveat] = {}
        self._rejected: dict[str, Failure | str] = {}

    def find_controller(self, pod: Pod) -> ObjectKey:
        """Return the key under which a pod of the run is counted, even if the run has deleted its owners."""
        if self._controllers_seq != self.run.after.seq:
            self._controllers = ControllerFinder(self.run.after, self.run.before)
            self._controllers_seq = self.run.after.seq
        return self._controllers.find(pod)

    def may_be_refused(self, pod: Pod) -> bool:
        """Return whether `finish` found that this new pod would, or might, not be admitted or started."""
        return pod.key in self._rejected or self.find_controller(pod) in self._admission_doubts

    def find_owner(self, controller: ObjectKey) -> ObjectKey:
        return find_top_owner(self.run.after, controller, self.run.before)

    def add(self, caveat: Caveat) -> None:
        record_caveat(self, caveat)

    def collect(self, caveats: Iterable[Caveat]) -> None:
        """Add a check's caveats as it yields them, so that it sees the earlier ones."""
        for caveat in caveats:
            self.add(caveat)

    def finish(self) -> TaskResult:
        run, state = self.run, self.run.after
        snapshot = state.cluster.peek_snapshot()  # held, so that all checks share it
        self._rejected = self._find_rejected_pods()
        self.collect(Caveat.assumption("switchover", text) for text in run.switchovers)
        self.collect(self._judge_admission())
        disrupted, placed = self._group(run.disrupted.values()), self._group(run.list_placed())
        self._count_changed_workloads(disrupted)
        if self.lost:
            self._explain_stranded_pods()
        owners = {summary.owner for summary in self.counts.values()}
        self.collect(judge_lifecycle_hooks(run, owners, self.deleted, self.lost))
        workloads, moves = [], []
        preemptions = Preemptions(run, lambda pod: self.find_owner(self.find_controller(pod)))
        for key, after in self.counts.items():
            before = self.baseline.replicas.get(key) or WorkloadSummary(key)
            workloads.append(self._judge(key, before, after, disrupted.get(key, []), placed.get(key, [])))
            self._has_failure |= workloads[-1].status in FAILING
            if run.victims:
                preemptions.explain(workloads[-1], disrupted.get(key, []), names_preemptors=self._names_preemptors)
            moves += self._match_replacements(after, disrupted.get(key, []))
        self.collect(unknowns.judge_storage_capacity(run))
        self._judge_gangs(workloads)
        if claims := list_deleted_claims(run):
            self.deleted_claims = len(claims)
            self.add(build_deletion_caveat(run, claims))
        self.collect(judge_devices(run))
        self.collect(judge_unsimulated(run))
        self.collect(judge_unavailable_budgets(run, self.baseline.source))
        self.collect(judge_ignored_fields(state, map(self.find_owner, self.counts)))
        self.collect(self._judge_quiet_pools(workloads))
        self.collect(Caveat.assumption("operator-pods", text) for text in describe_replacements(run.disrupted.values()))
        scaling = report_autoscalers(self.baseline, run)
        self.collect(scaling.caveats)
        unfinished = [run.explain_cut("The run did not end")] if run.is_exhausted else []
        caveats = [*select_level(self.baseline.caveats, Level.UNKNOWN), *unfinished, *list_caveats(self)]
        result = Result(
            decide_verdict(caveats, workloads),
            workloads=sort_workloads(workloads),
            exhausted=run.has_spent_budget or self.baseline.run.has_spent_budget,
            moves=[move for move in moves if not move.by],
            preempted=[move for move in moves if move.by],
            allocation=compare_allocation(run.before, state, self.group_by, {*self.lost, *self.cordoned}),
            launches=scaling.launches,
            nodes_added=len(scaling.launches),
            nodes_removed=scaling.removed,
            pictures=Pictures(placements=list_placements(run.before, (self.counts[key] for key in self.required))),
        )
        result.needs_no_admission = self._places_only_known_pods() or UNSET
        changed = list_changed_nodes(run.before, state)
        record_changed_nodes(result, run.before, state, changed, lost=self.lost, has_pods=self.baseline.records_pods)
        mark_daemon_nodes(result, (self.counts[key] for key in self.required))
        result.set_caveats(caveats)
        result.pod_owners = {
            pod.key: Subject(*self.find_owner(self.find_controller(pod)))
            for blocker in result.blockers
            if blocker.kind == "Pod" and (pod := run.before.pod(f"{blocker.namespace}/{blocker.name}"))
        }
        repeat = self._may_depend_on_ties(result, placed)
        del snapshot
        return TaskResult(result, run.steps, repeat)

    def _places_only_known_pods(self) -> bool:
        """Return whether pods get nodes, and all of them were Pending in the input already."""
        run, known = self.run, self.baseline.source.pods
        placed = run.list_placed()
        return bool(placed) and all(
            pod.key in known and pod.key not in run.deleted and uid_of(known[pod.key]) == uid_of(pod) for pod in placed
        )

    def _judge_gangs(self, rows: list[WorkloadResult]) -> None:
        state, earlier = self.run.after, self.baseline.partial_gangs
        if not state.cluster.objects.get("PodGroup"):
            return
        gangs = list_partial_gangs(state, unstarted={gang.key for gang in earlier})
        before, after = HeldPods(self.baseline.state, earlier), HeldPods(state, gangs)
        for row in rows:
            discount_held_pods(row, before, after, is_required=row.controller in self.required)
        failing = {row.controller for row in rows if row.status in FAILING}
        mentioned = {gang.key for gang in gangs if not failing.isdisjoint(map(self.find_controller, gang.bound))}
        doubts = unknowns.judge_gangs(self.run)
        self.collect(doubt for doubt in doubts if not (doubt.subject and doubt.subject.key in mentioned))

    def _group(self, pods: Iterable[Pod]) -> dict[ObjectKey, list[Pod]]:
        groups = defaultdict(list)
        for pod in pods:
            groups[self.find_controller(pod)].append(pod)
        return groups

    def _count_changed_workloads(self, disrupted: Collection[ObjectKey]) -> None:
        """Count the workloads that the run touched, with all their controllers. The others are as in the baseline."""
        state, before = self.run.after, self.baseline.replicas
        keys = defaultdict[ObjectKey, set[str]](set, {key: set() for key in (*self.required, *disrupted)})
        pods_after, pods_before = state.pods, self.run.before.pods
        for key in state.changes.objects:
            if key[0] in MANAGED:
                keys.setdefault(find_controller(state, key, self.run.before), set())
            elif key[0] == "Pod" and (pod := pods_after.get(name := f"{key[1]}/{key[2]}") or pods_before.get(name)):
                keys[self.find_controller(pod)].add(name)
        for owner in {before[key].owner if key in before else find_top_owner(state, key) for key in keys}:
            for key in self.baseline.controllers.get(owner, ()):
                keys.setdefault(key, set())
        for key, names in sorted(keys.items()):
            old = before.get(key)
            if old:
                names.update(pod.key for pod in (*old.pods, *old.stranded))
            pods = [pod for name in sorted(names) if (pod := pods_after.get(name))]
            summary = count_replicas(state, key, pods, before=old, rejected=self._rejected)
            if old or summary.pods or summary.desired or key in self.required:
                self.counts[key] = summary

    def _explain_stranded_pods(self) -> None:
        """Note the causes of the workloads whose pods stay on the nodes that the change has lost."""
        state, zones = self.run.after, ZoneHealth(self.run.after.cluster)
        for key, summary in self.counts.items():
            for pod in summary.stranded:
                if pod.node_name not in self.lost or summary.is_node_bound:
                    continue
                if cause := find_stranding(state, zones, pod):
                    self.causes.setdefault(key, cause)

    def _find_rejected_pods(self) -> dict[str, Failure | str]:
        """Find new pods that have a node but would not start. With spec.nodeName, only the kubelet checks them."""
        run, causes, down = self.run, dict[str, Failure | str](), list_lost_nodes(self.run.after)
        for pod in run.list_placed():
            if attachment := run.find_attachment(pod):
                causes[pod.key] = Failure(describe_conflict(*attachment), describe_attachment(*attachment))
            elif cause := explain_failed_pull(run.after.pod(pod.key) or pod):
                causes[pod.key] = Failure(cause, f"An image of {pod.key} does not start")
            elif pod.node_name in down:
                causes[pod.key] = f"{pod.key} is assigned to {pod.node_name}, which is not ready."
            elif pod.node_name in self.cordoned and not is_node_bound(pod):
                why = "tolerates the cordon" if pod.key in run.bound else "has spec.nodeName"
                causes[pod.key] = f"Its new pod {why}, and returns to the drained node {pod.node_name}."
            elif pod.key not in run.bound and (reason := _check_kubelet_admission(run.after, pod)):
                causes[pod.key] = f"spec.nodeName bypasses the scheduler, and {pod.node_name} {reason}."
        return causes

    def _judge_admission(self) -> Iterator[Caveat]:
        """Discount the new pods that a policy or webhook would refuse, and yield what is taken for granted."""
        run = self.run
        for pods, review in review_new_pods(run):
            key, cause = self.find_controller(pods[-1]), Failure.quote(_REFUSED_PODS, review.refusal)
            if find_top_owner(run.after, key) in self.server_judged or key in self.deleted:
                continue
            self.webhooks += review.webhooks
            if review.refusal and self.required.get(key) == "updated":
                self.failures[key] = cause
                old_pods = self.baseline.replicas.get(key, WorkloadSummary(key)).pods
                pods = pods[sum(pod.key in run.deleted for pod in old_pods) :]  # the replaced pods would stay
            if review.refusal:
                self._rejected |= dict.fromkeys((pod.key for pod in pods), cause)
            elif review.is_mutated and key not in self.required:
                if doubt := doubt_replacement(run, pods[-1]):
                    self._admission_doubts[key] = Caveat.unknown("admission", doubt)
            elif review.doubt:
                self._admission_doubts[key] = Caveat.unknown("admission", review.doubt)
        self._judge_updated_pods()
        if self.webhooks:
            names = list_some(sorted(set(self.webhooks)), 10)
            text = f"These admission webhooks are assumed to answer, and to accept everything: {names}."
            yield Caveat.assumption("webhooks", text)
            yield Caveat.not_checked("webhooks", "what admission webhooks answer")
        if run.bound or self.required:
            yield UNCHECKED_STARTS
        if (run.bound or self.not_checked) and not self.server_judged:
            yield from (Caveat.not_checked("unlisted-admission", name) for name in list_unchecked(run.before))

    def _judge_updated_pods(self) -> None:
        for pod, review in review_updated_pods(self.run):
            key = self.find_controller(pod)
            self.webhooks += review.webhooks
            if review.refusal:
                self.failures[key] = Failure.quote("The API server refuses to update its pods", review.refusal)
            elif review.doubt:
                self._admission_doubts[key] = Caveat.unknown("admission", review.doubt)

    def _judge(
        self, key: ObjectKey, before: WorkloadSummary, after: WorkloadSummary, disrupted: list[Pod], placed: list[Pod]
    ) -> WorkloadResult:
        state = self.run.after
        result = WorkloadResult.from_summary(after, before.ready, after.ready, after.desired)
        updated = list_updated_in_place(before, after)
        result.updated_in_place = 0 if key in self.failures else len(updated)
        for pod in (placed or after.pending)[-1:]:
            self.collect(found.attribute(key) for found in judge_injectors(state, pod, self.run.before))
        moved = [pod for pod in disrupted if not (is_node_bound(pod) and pod.key not in self.run.victims)]
        if owner_doubt := unknowns.judge_owning_pod(self.run, before.pods):
            self.add(result.mark_unknown(owner_doubt))
            return result
        if key in self.deleted and not state.cluster.get(*key):
            result.status, result.cause, result.desired = "removed", "The release deletes it.", 0
            result.health = Health.WHOLE
            return result
        excused = sum(pod.key in self.excused for pod in moved)
        has_lost_pods = len(moved) > excused
        doubt = doubt_job_losses(state, key) if has_lost_pods else ""
        caveat = Caveat.unknown("job-disruption", doubt) if doubt else None
        has_killed_pods = has_lost_pods and not any(pod.node_name in self.lost for pod in moved)
        if has_killed_pods and (assumption := describe_assumed_exit(state, key)):
            self.add(Caveat.assumption("exit-code", assumption, subject=key))
        job_failure = "" if excused and not has_lost_pods else self._explain_new_job_failure(key)
        change = WorkloadChange(before, after, key in self.required, excused)
        result.is_harmed = change.is_harmed
        failure = job_failure or self.failures.get(key)
        if change.is_required and not (failure or change.fails):
            failure = self._explain_denial(key)
        is_rejected = change.is_required and any(pod.key in self._rejected for pod in after.pods)
        if not (failure or is_rejected or change.fails) and self._is_in_eviction_loop(change):
            failure = EVICTION_LOOP
        if failure or is_rejected or change.fails:
            result.status = "degraded" if result.after else "down"
            if failure:
                _record_failure(result, failure)
            else:
                caveat = self._explain_failure(result, after, moved)
            if caveat and (self.run.is_exhausted or not failure):
                self.add(result.mark_unknown(caveat))
            elif self.run.is_exhausted:
                result.mark_unknown(Caveat.unknown("step-limit", "The run ended before its pods were all placed."))
            return result
        caveats = [caveat]
        if moved and not excused:
            caveats.append(unknowns.judge_controller(state, moved[0]))
        if placed or key in self.required:
            caveats += [self.baseline.workload_caveats.get(key), self._admission_doubts.get(key)]
            samples = placed if self.run.shared_claims else placed[-1:]
            caveats += [found for pod in samples for found in unknowns.judge_placement(self.run, pod)]
        if caveat := next(filter(None, caveats), None):
            self.add(result.mark_unknown(caveat))
        elif excused and after.scheduled < before.scheduled:
            result.status, result.cause = "removed", "The autoscalers' rules let its pods go without a replacement."
        elif key in self.required:
            result.status = self.required[key]
        elif moved or (after.scheduled > before.scheduled and not after.is_node_bound):
            result.status = "recovers"
            result.cause = self._describe_recovery(before, after, moved)
        if after.reserved:
            self.add(Caveat.assumption("reserved-pods", strip_markup(describe_reservation(after))).attribute(key))
        if result.status in ("recovers", "updated") and self._has_gap(before, placed):
            result.down_seconds = 0
        if result.status == "updated" and before.ready and were_all_unready(updated, after):
            result.down_seconds = 0
        return result

    @cached_property
    def _looping_owners(self) -> tuple[set[ObjectKey], set[ObjectKey]]:
        """The owners whose pods are evicted over and over, without the change and with it."""
        return find_looping_owners(self.run.before), find_looping_owners(self.run.after)

    def _is_in_eviction_loop(self, change: WorkloadChange) -> bool:
        """Return whether the workload keeps losing pods, and either must run or did not lose them before."""
        (was, now), owner = self._looping_owners, change.after.owner
        return owner in now and (change.is_required or owner not in was)

    def _explain_new_job_failure(self, key: ObjectKey) -> str:
        return "" if explain_job_failure(self.run.before, key) else explain_job_failure(self.run.after, key)

    def _explain_denial(self, key: ObjectKey) -> Failure | None:
        """Return why a workload that has enough pods cannot finish its change, if a policy is the cause."""
        obstacle = find_refusal(self.run.after, key) if has_policies(self.run.after) else None
        return explain_obstacle(obstacle) if obstacle and obstacle.code is RejectionCode.POLICY else None

    def _has_gap(self, before: WorkloadSummary, placed: list[Pod]) -> bool:
        """Return whether all the workload's ready pods were deleted before any new one had a node.

        If drains may be joined, evictions from several nodes count only if the new pods waited for a node's removal.
        """
        run = self.run
        if not placed or (before.is_node_bound and before.key not in self.required) or before.key[0] == "Job":
            return False
        ready = [pod for pod in before.pods if is_ready(run.before, pod)]
        if not ready or any(pod.key not in run.deleted_seq for pod in ready):
            return False
        nodes = {pod.node_name for pod in ready if pod.key in run.disrupted and pod.key not in run.victims}
        first_us = min(run.bound_us[pod.key] for pod in placed)
        is_joined = self._may_join_drains and len(nodes) > 1
        if is_joined and all(run.removed_us.get(name, first_us) >= first_us for name in nodes):
            return False
        return max(run.deleted_seq[pod.key] for pod in ready) < min(run.bound_seq[pod.key] for pod in placed)

    def _explain_failure(self, result: WorkloadResult, after: WorkloadSummary, moved: list[Pod]) -> Caveat | None:
        """Set the failing workload's `cause`. Return why it might not fail in the real cluster, if anything says so."""
        state, key = self.run.after, after.key
        if any(map(has_unknown_owner, (*moved, *after.unreplaced))):
            result.cause = UNKNOWN_OWNER
            return Caveat.unknown("described-input", UNKNOWN_OWNER)
        rejected = next((self._rejected[pod.key] for pod in after.pods if pod.key in self._rejected), "")
        if known := self.causes.get(key) or rejected:
            _record_failure(result, known)
            explain_stateful_loss(result, after, self.lost)
            return None
        if key[0] == "Pod" and not after.pods and moved and is_orphan(moved[0]):
            preemptor = self.run.victims.get(moved[0].key)
            fate = f"Preempted by {preemptor}" if preemptor else "Evicted"
            _record_failure(result, f"{fate}, and no controller recreates it.")
            return None
        if not after.pending and (refusal := self._explain_refused_copies(moved)):
            Failure.quote(_REFUSED_PODS, refusal).copy_to(result)
            return None
        failing = next(filter(None, (self.run.failing_pods.get(pod.key) for pod in after.pods)), "")
        if failing and not after.pending:
            _record_failure(result, f"Its new pods have the template with which {failing}.")
            return None
        if not after.pending:
            find_shortfall(state, key, after).copy_to(result)
            obstacle = find_creation_obstacle(state, key, after)
            caveat = unknowns.judge_obstacle(state, obstacle) or unknowns.judge_new_webhook(self.run, obstacle)
            return caveat or self._judge_withdrawn(key) or self._judge_ignored(key)
        self._doubted += 1
        pod = choose_pending(state, after)
        is_checked = self._doubted <= MAX_DOUBTED or not self._has_failure or not has_matching_profile(state, pod)
        caveat = unknowns.judge_pending_pod(self.baseline, state, pod, self._terminating) if is_checked else None
        if caveat and (bare := unknowns.strip_unknown_needs(self.baseline, state, pod, self._terminating)):
            pod, caveat, after = bare, None, copy(after)
            after.pods = [bare if other.key == bare.key else other for other in after.pods]
        no_node = judge_no_node(state, pod) if is_checked else NoNode()
        find_shortfall(state, key, after, no_node, self.lost).copy_to(result)
        if (
            key in self.required
            and result.key not in self.server_judged
            and (doubt := doubt_pending_pod(self.run, pod))
        ):
            return Caveat.unknown("admission", doubt)
        if key not in self.required and (doubt := doubt_replacement(self.run, pod)):
            return Caveat.unknown("admission", doubt)
        if not is_checked:
            return self._providers.judge_made_node(pod)
        return caveat or no_node.caveat

    def _explain_refused_copies(self, moved: list[Pod]) -> str:
        state = self.run.after
        return explain_copy_refusal(state, moved[0]) if moved and needs_copy(state, moved[0]) else ""

    @cached_property
    def _terminating(self) -> Suspects:
        return unknowns.suspect_terminating(self.baseline, self.run.after)

    @cached_property
    def _providers(self) -> ProviderNodes:
        return ProviderNodes(self.run.after)

    def _judge_quiet_pools(self, workloads: list[WorkloadResult]) -> Iterator[Caveat]:
        """Yield a managed pool whose growth would help. The code says whether it helps the failure in the heading."""
        state, failing = self.run.after, rank_failing(sort_workloads(workloads))
        waiting = [row for row in failing if self.counts[row.controller].pending and row.controller not in self.causes]
        is_blocked = any(caveat.code != "budget" for caveat in select_level(self.caveats, Level.BLOCKER))
        for row in waiting[:_MAX_POOL_CHECKS]:
            if caveat := self._providers.judge_quiet_pool(choose_pending(state, self.counts[row.controller])):
                yield replace(caveat, code=TODAYS_NODES) if row is failing[0] and not is_blocked else caveat
                return

    def _judge_withdrawn(self, key: ObjectKey) -> Caveat | None:
        """Return why the pods that an adaptive UnitedDeployment has withdrawn may yet get a node."""
        state = self.run.after
        for pod in list_withdrawn_pods(state, find_composite(state, key)):
            if would_fit(state, pod):
                return Caveat.unknown("subset-retry", "A subset has room, but its next try is after the run's end.")
            restored = restore_withdrawn_pod(state, pod.key)
            caveat = unknowns.judge_pending_pod(self.baseline, restored, pod) or judge_no_node(restored, pod).caveat
            if caveat:
                return caveat
        return None

    def _judge_ignored(self, key: ObjectKey) -> Caveat | None:
        if key not in self.run.after.ignored_workloads:
            return None
        no_template = Caveat.unknown("missing-template", "It has no pod template in the input.")
        return self.baseline.workload_caveats.get(key, no_template)

    def _describe_recovery(self, before: WorkloadSummary, after: WorkloadSummary, moved: list[Pod]) -> str:
        if not moved:
            return f"{count(after.scheduled - before.scheduled, 'Pending pod')} scheduled."
        preemptors = [by for pod in moved if (by := self.run.victims.get(pod.key))]
        if preemptors:
            return f"{count(len(preemptors), 'pod')} preempted by {list_some(preemptors)} and replaced."
        return f"{count(len(moved), 'pod')} replaced."

    def _match_replacements(self, after: WorkloadSummary, disrupted: list[Pod]) -> list[Move]:
        """Pair each disrupted pod with its replacement: the pod of the same name, or else the next new pod."""
        run = self.run
        old = [pod for pod in disrupted if pod.key in run.before.pods and run.before.pods[pod.key].node_name]
        new = {pod.key: pod.node_name for pod in after.pods if pod.key in run.bound and pod.key not in self._rejected}
        same = {pod.key: new.pop(pod.key) for pod in old if pod.key in new}
        others = iter(new.values())
        return [
            Move(pod.key, run.before.pods[pod.key].node_name, same.get(pod.key) or next(others, ""), by)
            for pod in old
            if (by := run.victims.get(pod.key, "")) or not is_node_bound(pod)
        ]

    def _may_depend_on_ties(self, result: Result, placed: dict[ObjectKey, list[Pod]]) -> bool:
        """Return whether the run should be repeated with other seeds, because tie-breaks could change its verdict.

        A small run is repeated unless its failure is unrelated to scheduling. A large run is repeated only if it barely
        failed or used up the free capacity.
        """
        run, baseline = self.run, self.baseline
        is_certain = any(
            key in self.causes and all(pod.key not in baseline.run.bound for pod in baseline.replicas[key].pods)
            for key in (workload.controller for workload in result.workloads if workload.status in FAILING)
        )
        if run.is_exhausted or is_certain:
            return False
        if not baseline.is_large and len(run.decisions) <= _CHEAP_PODS:
            return bool(run.decisions or baseline.run.bound)
        if result.verdict == "fails":
            pending = sum(len(self.counts[one.controller].pending) for one in result.workloads if one.status in FAILING)
            return not result.blockers and 0 < pending <= len(run.bound) // 100
        samples = {_describe_needs(pods[-1]): pods[-1] for pods in placed.values() if not is_node_bound(pods[-1])}
        return bool(run.victims) or not all(_has_room(run.after, pod) for pod in samples.values())


def _record_failure(row: WorkloadResult, failure: Failure | str) -> None:
    (Failure(failure) if isinstance(failure, str) else failure).copy_to(row)


def _describe_needs(pod: Pod) -> bytes:
    spec = pod.spec
    rules = spec.node_selector, spec.tolerations, spec.affinity and spec.affinity.node_affinity, spec.scheduler_name
    return encode((dict(pod_requests(pod)), rules))


def _has_room(state: Simulation, pod: Pod) -> bool:
    """Return whether some node that the pod may use has the resources for another pod of its size."""
    spec = replace(pod.spec, node_name=None, topology_spread_constraints=None, volumes=None, resource_claims=None)
    if spec.affinity:
        spec = replace(spec, affinity=replace(spec.affinity, pod_affinity=None, pod_anti_affinity=None))
    bare = Pod(replace(pod.metadata, labels=None), spec)
    return bool(len(state.new_cycle(bare).run_filters().feasible))


def _check_kubelet_admission(state: Simulation, pod: Pod) -> str:
    if pod.key not in state.pods:
        return ""
    if state.cluster.get("Node", "", pod.node_name) is None:
        return "does not exist"
    if is_rejected(present := state.pods[pod.key]) and present.status:
        return f"would reject the pod ({present.status.reason})"
    rejection = find_rejection(state, pod, pod.node_name)  # no kubelet has seen a pod that what-if itself has added
    return f"would reject the pod ({rejection.reason})" if rejection else ""


def choose_pending(state: Simulation, replicas: WorkloadSummary) -> Pod:
    """Return the pod that was tried last, because its message is up to date."""
    return max(replicas.pending, key=lambda pod: one.entry.timestamp_us if (one := state.queued(pod.key)) else 0)


def _is_lack_of_room(conflict: Conflict) -> bool:
    return conflict.is_crowding and conflict.blocker.reason.code.plugin == "NodeResourcesFit"


def describe_shortfall(state: Simulation, key: ObjectKey, replicas: WorkloadSummary) -> str:
    """Say why a workload has fewer ready pods than it wants."""
    return find_shortfall(state, key, replicas).cause


def explain_stateful_loss(row: WorkloadResult, replicas: WorkloadSummary, lost: Collection[str]) -> None:
    """Give the row the reason that all workloads share whose stateful pod is on a lost node, if it is one of them."""
    if any(is_stateful(pod) and pod.node_name in lost for pod in replicas.stranded):
        Failure(row.cause, reason=_STATEFUL_REASON, explanation=_STATEFUL_EXPLANATION).copy_to(row)


def find_shortfall(
    state: Simulation,
    key: ObjectKey,
    replicas: WorkloadSummary,
    no_node: NoNode | None = None,
    lost: Collection[str] = (),
) -> Failure:
    """Explain a shortfall, with the autoscalers' answer for a Pending pod. A limit that stops them comes first."""
    if not replicas.pending:
        composite = find_composite(state, key)
        for pod in list_withdrawn_pods(state, composite):
            if composite and (conflict := find_conflict(state.new_cycle(pod, all_nodes=True).run_filters())):
                cause = join_sentences(strip_markup(conflict.text), describe_withdrawal(composite))
                reason = f"{strip_markup(conflict.summary)} in subset {get_subset_name(pod)}"
                return Failure(cause, "", reason, cause, _is_lack_of_room(conflict))
        failure = _explain_missing_pods(state, key, replicas)
        return failure._replace(explanation=failure.cause)
    pod, no_node = choose_pending(state, replicas), no_node or NoNode()
    message = state.last_message(pod.key).partition(" preemption: ")[0].partition(" no new claims")[0]
    reason, text, lacks_room = "", "", False
    if not has_matching_profile(state, pod):
        message = f"waiting for scheduler {pod.spec.scheduler_name}."
    elif message and (conflict := recall_conflict(state, pod, lost)):
        reason, text = strip_markup(conflict.summary), strip_markup(conflict.text)
        message = f"{reason}. {text}" if conflict.groups else text
        if _are_all_down(state, conflict.nodes):
            reason = "only nodes that are down suit its pods"
            if conflict.blocker.reason.code is ReasonCode.UNTOLERATED_TAINT:
                message = text = _describe_down_nodes(state, conflict)
        else:
            lacks_room = _is_lack_of_room(conflict)
    is_gated = (queued := state.queued(pod.key)) is None or queued.is_gated
    message = message or ("SchedulingGated." if is_gated else "not tried in the simulation.")
    lead = f"{count(len(replicas.pending), 'pod')} Pending:"
    if len(subsets := set(map(get_subset_name, replicas.pending))) > 1:  # each has its own nodes, and its own cause
        lead = f"{count(len(replicas.pending), 'pod')} Pending in {count(len(subsets), 'subset')}. In one of them:"
    if no_node.limit:
        return Failure(join_sentences(lead, no_node.text, capitalize(message)), "", no_node.limit, no_node.brief)
    cause = join_sentences(lead, message, no_node.text)
    if not reason:
        reason = message.removesuffix(".")
        return Failure(cause, reason.partition(": ")[0], reason, cause)  # only kube-scheduler's message has a colon
    return Failure(cause, "", reason, join_sentences(text, no_node.brief) if text else cause, lacks_room)


def _are_all_down(state: Simulation, names: Sequence[str]) -> bool:
    nodes = (state.cluster.get("Node", "", name) for name in names)
    return bool(names) and all(isinstance(node, Node) and is_down(node) for node in nodes)


def _describe_down_nodes(state: Simulation, conflict: Conflict) -> str:
    """Say what ties a pod to nodes that are down. Their taints reject it, but a toleration would not help."""
    names = state.cluster.snapshot().names
    for constraint in conflict.constraints:
        is_volume = constraint.plugin in _VOLUME_PLUGINS and constraint.qualifier
        if is_volume and _are_all_down(state, list(compress(names, ~constraint.rows))):
            return f"Its volume is out of reach: every node {strip_markup(constraint.qualifier)} is down."
    return f"Only nodes that are down suit it: {list_some(conflict.nodes)}."


def _explain_missing_pods(state: Simulation, key: ObjectKey, replicas: WorkloadSummary) -> Failure:
    if replicas.failed:
        return Failure(describe_job_end(state, key, only_failure=True))
    if replicas.unreplaced and (cause := explain_unreplaced(state, replicas.unreplaced[0])):
        return Failure(cause)
    if obstacle := find_creation_obstacle(state, key, replicas):
        return explain_obstacle(obstacle)
    if unready := [pod.key for pod in replicas.pods if not is_ready(state, pod)]:
        return Failure.quote("Not ready", list_some(unready))
    lacking = replicas.needed - replicas.scheduled
    return Failure(f"{count(lacking, 'pod')} not created." if lacking > 0 else "")


def explain_obstacle(obstacle: Obstacle) -> Failure:
    return Failure(f"{capitalize(obstacle.cause)}.", obstacle.clause or f"{obstacle.cause}.")


def find_creation_obstacle(state: Simulation, key: ObjectKey, replicas: WorkloadSummary) -> Obstacle | None:
    """Find what keeps a running controller from creating the pods that `replicas` wants."""
    if key[0] not in MANAGED or not state.cluster.get(*key) or state.owners is None:
        return None
    summary = summarize_workload(state, key)
    summary.desired = replicas.desired
    return find_refusal(state, key) or find_obstacle(state, summary)


def list_all_workloads(baseline: Baseline, judged: list[WorkloadResult]) -> list[WorkloadResult]:
    """Return the rows of a result, and one for each controller that its run did not touch."""
    listed = {row.key for row in judged}
    rest = (summary for summary in baseline.replicas.values() if summary.owner not in listed)
    untouched = [WorkloadResult.from_summary(same, same.ready, same.ready, same.desired) for same in rest]
    if baseline.partial_gangs:
        held = HeldPods(baseline.state, baseline.partial_gangs)
        for row in untouched:
            discount_held_pods(row, held, held)
    return [*judged, *untouched]


def list_short(state: Simulation, summaries: Iterable[WorkloadSummary]) -> list[ObjectProblem]:
    short = (summary for summary in summaries if summary.health is not Health.WHOLE)
    return [ObjectProblem(*summary.owner, describe_shortfall(state, summary.key, summary)) for summary in short]


def list_existing_problems(baseline: Baseline) -> list[ObjectProblem]:
    short = list_short(baseline.state, (baseline.replicas[key] for key in sorted(baseline.replicas)))
    victims = (
        (baseline.run.disrupted[key], by) for key, by in baseline.run.victims.items() if key in baseline.run.disrupted
    )
    return short + [
        ObjectProblem(
            *get_key("Pod", pod), f"The Pending pod {by} is about to preempt it, and no controller recreates it."
        )
        for pod, by in victims
        if is_orphan(pod)
    ]


def summarize_damage(result: Result) -> str:
    """Say in one clause why the verdict is not `ok`."""
    parts = list_failing_counts(result.workloads)
    if result.blockers:
        first = result.blockers[0]
        more = f" and {len(result.blockers) - 1:,} more" if len(result.blockers) > 1 else ""
        parts.insert(0, f"blocked by {first.title}{more}")
    return ", ".join(parts) or (
        "the step budget ran out" if result.exhausted else "something that matters is not simulated"
    )
