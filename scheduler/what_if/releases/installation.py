"""Applies a release to a run as its tool would: hooks first, then its objects, then the removals and the last hooks."""

from collections.abc import Collection, Iterable

from scheduler.analysis.caveats.records import Caveat, format_title
from scheduler.analysis.workloads.summaries import WORKLOAD_KINDS, find_controller, summarize_workload
from scheduler.engine.admission.admission import admit
from scheduler.engine.autoscalers.cluster_autoscaler.expanders import PRIORITY_CONFIG_MAP
from scheduler.engine.clock import SECOND_US, parse_time
from scheduler.engine.controllers import injection
from scheduler.engine.controllers.creation import build_admission_context
from scheduler.engine.controllers.initialization import needs_initializing
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.formatting import list_some
from scheduler.engine.objects import ObjectKey, get_kind
from scheduler.engine.objects.base import Manifest, get_controller, get_key, read_field
from scheduler.engine.objects.hooks import is_deleted_after_success, is_replaced_by_force
from scheduler.engine.objects.karpenter import NodeClass, NodePool
from scheduler.engine.objects.kinds import identify_manifest
from scheduler.engine.objects.pods import get_ready_condition
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.workloads.rollouts import read_rollout
from scheduler.what_if.question import Question
from scheduler.what_if.releases.autoscaling import apply_autoscalers, autoscale, count_autoscaled, list_scaled
from scheduler.what_if.releases.checks import check_creation, check_namespace, check_update, refuse
from scheduler.what_if.releases.custom import apply_custom_resources, start_waiting_groups
from scheduler.what_if.releases.dips import RECREATED, REPLICAS_CUT, describe_cut
from scheduler.what_if.releases.rollouts import judge_rollouts
from scheduler.what_if.releases.server_answers import add_injected, get_injected, record_server_answers
from scheduler.what_if.releases.stand_ins import Rollout
from scheduler.what_if.releases.tool_checks import (
    check_takeover,
    judge_leftover_hook,
    judge_tool_limits,
    list_tool_assumptions,
)
from scheduler.what_if.releases.tools import infer_tool
from scheduler.what_if.releases.unread_fields import judge_unread_fields
from scheduler.what_if.releases.updates import Guess, Update, changes_templates, plan_update
from scheduler.what_if.verdicts.assessment import Assessment

_FIRST_KINDS = ("Namespace", "PriorityClass", "RuntimeClass", "StorageClass", "ResourceQuota", "LimitRange")
_POD_SOURCES = (*WORKLOAD_KINDS, "Pod")
_AWAITED_HOOKS = ("Job", "Pod")
_UNMERGED_METADATA = ("finalizers", "generateName", "ownerReferences")  # a workload's are judged, but not stored
_CUT_RECONCILES = 8  # enough for a rollout to start, but not for a new pod to be ready
_SIZE_FIELDS = {"replicas": 1, "parallelism": 1, "completions": None, "suspend": False}


class Installation:
    """One application of a release. Call `start`, let the run settle, then call `finish`.

    `assumed` has the guesses that are taken to be right. `dip_causes` has a code and a sentence for each workload
    that loses pods outside its own rollout.
    """

    def __init__(self, assessment: Assessment, question: Question, assumed: Collection[str] = ()) -> None:
        assert question.release is not None
        self._assessment, self._run, self._release = assessment, assessment.run, question.release
        self._tool = infer_tool(self._run.after, question)
        self._assumed = {*assumed, *([Guess.WHOLE_RELEASE] if question.release_scope == "whole" else [])}
        self._methods: dict[str, None] = {}
        self._is_stopped = False
        self._rollouts: list[Rollout] = []
        self._cuts: dict[ObjectKey, int] = {}
        self.dip_causes: dict[ObjectKey, tuple[str, str]] = {}
        self.scaled_to_zero: set[ObjectKey] = set()  # on purpose, although one pod of each is tried

    def start(self) -> None:
        """Run the first hooks, apply the objects, and mark the workloads that change as required."""
        assessment, release = self._assessment, self._release
        regular = [manifest for manifest in release.objects if not self._tool.is_hook(manifest)]
        record_server_answers(assessment, release)
        self._run_hooks("pre")
        if self._is_stopped:
            return
        self._apply_all(regular)
        apply_autoscalers(assessment, release)
        keeps_values = Guess.CHANGED_VALUES not in self._assumed
        self._rollouts = apply_custom_resources(assessment, release, keeps_values=keeps_values)
        if Guess.WHOLE_RELEASE in self._assumed:
            self._remove_missing()
        self._run.check_demand(
            summarize_workload(self._run.after, key) for key in assessment.required if key[0] in MANAGED
        )
        assessment.collect(judge_tool_limits(assessment, release, self._tool))
        assessment.collect(list_tool_assumptions(release, self._tool, self._methods))

    def finish(self) -> None:
        """Run the last hooks and the Jobs that wait for others, and check that the rollouts have finished."""
        if not self._is_stopped:
            self._run_hooks("post")
        start_waiting_groups(self._assessment, self._rollouts)
        self._assessment.collect(judge_rollouts(self._assessment, self._release, self._tool))
        has_grown = any(not self._run.before.cluster.get("Node", "", name) for name in self._run.bound.values())
        if has_grown and any(other["metadata"].get("name") == PRIORITY_CONFIG_MAP for other in self._release.others):
            text = "The release sets cluster-autoscaler's priorities, and the new nodes were chosen without them."
            self._assessment.add(Caveat.unknown("expander", text))

    # --- hooks --------------------------------------------------------------------------------------------------------

    def _run_hooks(self, phase: str) -> None:
        """Apply the hooks of a phase one by one. Each Job or Pod must be able to run, and then frees its room."""
        hooks = [
            hook
            for hook in self._release.objects
            if self._tool.is_hook(hook) and self._tool.is_hook_run(hook, (phase,))
        ]
        for hook in sorted(hooks, key=self._tool.rank_hook):
            key = identify_manifest(hook)
            self._assessment.collect(judge_leftover_hook(self._assessment, self._tool, hook))
            runner = self._tool.name_runner(hook)
            is_recreated = key[0] in MANAGED and self._run.after.cluster.get(*key) and self._tool.deletes_first(hook)
            if key[0] in _AWAITED_HOOKS or is_recreated:
                self._delete(key, is_immediate=True)  # the tool waits until it is gone
            self._apply_all([hook])
            if is_recreated and key[0] not in _AWAITED_HOOKS and self._run.after.cluster.get(*key):
                self._record_recreation(key, f"It is a hook, which {runner} deletes and creates again.")
            if key[0] in _AWAITED_HOOKS and not self._complete_hook(key, hook):
                self._is_stopped = True
                text = f"{runner} stops at its {phase} hook {format_title(key)}, which does not run."
                self._assessment.add(Caveat.assumption("hook-stops", text, subject=key))
                return
        for hook in filter(is_deleted_after_success, hooks):
            self._delete(identify_manifest(hook))
        if phase == "post" and any(hook["kind"] not in _AWAITED_HOOKS for hook in hooks):
            self._run.settle()

    def _complete_hook(self, key: ObjectKey, hook: Manifest) -> bool:
        """Schedule a hook's pods. If all get a node, remove the hook as if it had completed, and return True."""
        run = self._run
        if run.after.cluster.get(*key) is None:  # it was refused
            return False
        if key[0] in MANAGED:
            run.check_demand([summarize_workload(run.after, key)])
        run.settle()
        summary = summarize_workload(run.after, key)
        if hook["spec"].get("suspend") or not (summary.pods or summary.missing or run.is_exhausted):
            self._assessment.add(Caveat.blocker("hook-idle", key, "This hook starts no pod, so it never completes."))
        if key[0] == "Pod" and (hook["spec"].get("restartPolicy") or "Always") == "Always":
            self._assessment.failures[key] = "This hook has the restart policy Always, so it never completes."
            return False
        if run.is_exhausted or not summary.pods or summary.pending or summary.missing:
            return False
        self._delete(key, grace_seconds=0)  # its pods have ended
        text = f"The {self._tool.name_runner(hook)} hook {format_title(key)} fits, and is assumed to complete."
        self._assessment.add(Caveat.assumption("hook-completes", text, subject=key))
        return True

    def _delete(self, key: ObjectKey, **options: int) -> None:
        """Delete an object if it exists. `options` are those of `DeleteObject`."""
        state = self._run.after
        if state.cluster.get(*key) is None:
            return
        controllers = [other for other in self._assessment.baseline.replicas if state.cluster.get(*other)]
        self._run.change("delete", key, options)
        collected = (other for other in controllers if state.cluster.get(*other) is None)
        for deleted in (key, *collected):
            self._assessment.required.pop(deleted, None)
            self._assessment.deleted.add(deleted)

    def _record_recreation(self, key: ObjectKey, cause: str) -> None:
        self._assessment.deleted.discard(key)
        self._assessment.required[key] = "updated"
        self.dip_causes[key] = RECREATED, cause

    # --- objects ------------------------------------------------------------------------------------------------------

    def _apply_all(self, manifests: Iterable[Manifest]) -> None:
        assessment, run, new = self._assessment, self._run, []
        for manifest in sorted(
            manifests, key=lambda item: (item["kind"] not in _FIRST_KINDS, item["kind"] in _POD_SOURCES)
        ):
            key = identify_manifest(manifest)
            try:
                check_namespace(assessment, key)
                if self._apply_object(key, manifest) and needs_initializing(manifest):
                    new.append(key)
            except Invalid as error:
                refuse(assessment, key, error)
        jobs = {get_key("Job", job) for job in run.after.objects("Job")}
        run.change("initialize", body={"keys": new})
        for key in sorted({get_key("Job", job) for job in run.after.objects("Job")} - jobs):
            assessment.required[key] = "created"
            text = f"{format_title(key)} stands for one run of its CronJob."
            assessment.add(Caveat.assumption("cron-job-run", text, subject=key))
        self._restore_replicas()

    def _restore_replicas(self) -> None:
        """Let the controllers act on each cut of replicas, and then the autoscalers undo it."""
        run = self._run
        if self._cuts:
            run.change("pause")
            run.wait_until(run.after.now_us + _CUT_RECONCILES * max(run.after.settings.controller_us, 1))
        while self._cuts:
            key, replicas = self._cuts.popitem()
            run.change("patch", key, {"spec": {"replicas": replicas}})

    def _apply_object(self, key: ObjectKey, manifest: Manifest) -> bool:
        """Create or update one object, and return whether it needs initializing. Raise `Invalid` if it is refused."""
        state, kind = self._run.after, key[0]
        answer = self._release.server_answers.get(format_title(key))
        if answer and answer.refusal:
            return False
        if answer and answer.spec is not None and not state.cluster.get(*key):
            manifest = manifest | {"spec": answer.spec}
        admitted, live = admit(kind, manifest, build_admission_context(state)), state.cluster.get(*key)
        if live is None:
            self._create(key, admitted)
            return True
        is_workload = get_kind(kind).is_workload
        update = plan_update(
            state, key, admitted if is_workload else manifest, self._release, self._tool, self._assumed
        )
        if not self._tool.is_hook(manifest) and not check_takeover(self._assessment, self._tool, manifest, update):
            return False
        if is_workload:
            self._methods[update.method] = None
        if kind in MANAGED and self._tool.runs_hooks and not self._tool.is_helm and is_replaced_by_force(manifest):
            self._delete(key, is_immediate=True)
            self._create(key, admitted)
            self._record_recreation(key, "It has Force=true,Replace=true, so Argo CD deletes and creates it again.")
            return True
        stated = {name: value for name, value in manifest["metadata"].items() if name in _UNMERGED_METADATA}
        sent = update.new | {"metadata": update.new["metadata"] | stated}
        is_stored = check_update(self._assessment, key, update.old, sent)
        if key not in self._assessment.server_judged:
            self._assessment.collect(judge_unread_fields(state, key, manifest, may_remove=self._tool.is_helm))
        if not is_stored:
            return False
        if kind in MANAGED:
            self._update_workload(key, update)
            stays_paused = _is_paused(key[0], update.new) and not _is_paused(key[0], manifest)
            if stays_paused and changes_templates(update.old, update.new):
                self._assessment.failures[key] = "It has been paused in the cluster, so its rollout does not start."
            return False
        stored = (
            update.stored if is_workload else admitted | {"metadata": update.old["metadata"] | admitted["metadata"]}
        )
        if kind == "Service":  # it keeps the addresses that its manifest omits
            stored["spec"] = update.new.get("spec", {})
        elif get_kind(kind).type in (NodePool, NodeClass):
            stored["spec"] = update.stored.get("spec", {})
        status = {"status": update.old["status"]} if "status" in update.old else {}
        self._run.change("update", key, add_injected(self._release, key, stored) | status)
        return kind == "PodDisruptionBudget" or (kind == "CronJob" and changes_templates(update.old, update.new))

    def _create(self, key: ObjectKey, admitted: Manifest) -> None:
        assessment, answer = self._assessment, self._release.server_answers.get(format_title(key))
        check_creation(assessment, key, admitted, is_answer=bool(answer and answer.spec))
        if (
            key[0] in MANAGED
            and get_injected(self._release, key) is None
            and (sidecars := assessment.baseline.sidecars.get(key[1]))
        ):
            admitted["metadata"].setdefault("annotations", {})[injection.ANNOTATION] = sidecars
            text = f"New workloads in {key[1]} get the sidecars that its running pods were given."
            assessment.add(Caveat.assumption("sidecars", text))
        self._run.add(key[0], add_injected(self._release, key, autoscale(assessment, key, admitted, self._release)))
        if key[0] in (*MANAGED, "Pod"):
            assessment.required[key] = "created"

    def _update_workload(self, key: ObjectKey, update: Update) -> None:
        assessment, state = self._assessment, self._run.after
        if key in state.ignored_workloads:
            cause = "its present pod template or its pods' owner is not in the input."
            assessment.add(Caveat.about("missing-template", key, cause))
        stored = (
            update.stored if self._loses_autoscaler(key) else autoscale(assessment, key, update.stored, self._release)
        )
        old, applied, restored = (
            manifest["spec"].get("replicas", 1) for manifest in (update.old, update.stored, stored)
        )
        if applied < min(old, restored):
            cause = describe_cut(applied, restored)
            stored, self._cuts[key], self.dip_causes[key] = update.stored, restored, (REPLICAS_CUT, cause)
            if count_autoscaled(state, key, applied, self._release) == 0:
                self.scaled_to_zero.add(key)
        if _get_size(key[0], update.old) != _get_size(key[0], stored) or changes_templates(update.old, update.new):
            assessment.required[find_controller(state, key)] = "updated"
        if (stored["spec"].get("minReadySeconds") or 0) > (update.old["spec"].get("minReadySeconds") or 0):
            self._keep_available(key, stored["spec"]["minReadySeconds"] * SECOND_US)
        self._run.change("update", key, add_injected(self._release, key, stored))

    def _keep_available(self, key: ObjectKey, ready_us: int) -> None:
        """Drop the recent Ready times of a workload's pods. The clock stands at the input's newest timestamp, so a
        pod can seem new although it has long been ready when the release is applied.
        """
        state = self._run.after
        for pod in summarize_workload(state, key).pods:
            ready = get_ready_condition(pod)
            if ready and (parse_time(ready.last_transition_time) or 0) + ready_us > state.now_us:
                conditions = [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": ready.status}]
                self._run.change("patch", get_key("Pod", pod), {"status": {"conditions": conditions}})

    def _loses_autoscaler(self, key: ObjectKey) -> bool:
        """Return whether the release deletes the workload's autoscaler, or its owner, and brings no other."""
        autoscaler = find_autoscaler(self._run.after, key)
        if not autoscaler or Guess.WHOLE_RELEASE not in self._assumed or key in list_scaled(self._release):
            return False
        owner = get_controller(autoscaler)
        kind, name = (owner.kind, owner.name) if owner else ("HorizontalPodAutoscaler", autoscaler.name)
        return (kind, key[1], name) in self._tool.missing

    def _remove_missing(self) -> None:
        for key in self._tool.missing:
            try:
                self._delete(key)
            except Refused as error:
                text = f"{format_title(key)} stays: {error}"
                self._assessment.add(Caveat.assumption("kept-object", text, subject=key))
        if removed := list_some(map(format_title, self._tool.missing)):
            text = f"Helm deletes what the release no longer has: {removed}."
            self._assessment.add(Caveat.assumption("helm-deletes", text))


def _is_paused(kind: str, workload: Manifest) -> bool:
    return read_rollout(kind, workload.get("spec") or {}).is_paused


def _get_size(kind: str, workload: Manifest) -> tuple[object, ...]:
    """Return the fields that decide which pods a workload has, and how many of them have its current template."""
    spec = workload.get("spec") or {}
    first = read_field(spec.get("ordinals"), Manifest, {}).get("start") or 0
    subset_partitions = read_field(spec.get("updateStrategy"), Manifest, {}).get("manualUpdate") or None
    sizes = (spec.get(name, default) for name, default in _SIZE_FIELDS.items())
    return *sizes, first, read_rollout(kind, spec), subset_partitions
