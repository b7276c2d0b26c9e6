"""Traces a workload whose pods do not reach its current revision to its root cause."""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from msgspec import structs

from scheduler.analysis.causes.cause_codes import Trait
from scheduler.analysis.causes.evidence import OPERATION_US, Evidence, find_condition, get_created_us, quote
from scheduler.analysis.causes.reported import ReportedReason
from scheduler.analysis.causes.root_causes import Link, Prognosis, Remedy, RootCause, format_key
from scheduler.analysis.room.blockers import find_absent_kinds
from scheduler.analysis.room.moves import MAX_MOVED_PODS, Moves, build_next_pod
from scheduler.analysis.workloads.old_pods import count_old_pods
from scheduler.analysis.workloads.subsets import describe_partitions, split_by_subset
from scheduler.analysis.workloads.summaries import WorkloadSummary, find_top_owner, summarize_workload
from scheduler.diagnosis.components import advise_on_component
from scheduler.engine.controllers.creation import spec_of
from scheduler.engine.controllers.deployments import REVISION
from scheduler.engine.controllers.pod_revisions import is_up_to_date
from scheduler.engine.controllers.writing import read_status_count, status_of
from scheduler.engine.formatting import count, join_sentences
from scheduler.engine.framework.fixes.change import Path, Put
from scheduler.engine.objects import Deployment, ObjectKey, Pod, UnitedDeployment, Workload
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.nested import get_path
from scheduler.engine.state.disruption import is_ready
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.daemon_template import pod_template
from scheduler.engine.workloads.deployment import resolve_rollout_limits
from scheduler.engine.workloads.in_place import flatten_update_strategy
from scheduler.engine.workloads.pod_identity import REVISION_HASH
from scheduler.engine.workloads.rollouts import read_rollout
from scheduler.fixes.kubectl import build_merge_arguments, describe_ownership, format_kubectl
from scheduler.fixes.remedies import build_patch_remedy, build_pod_deletion, redirect_to_generator

_PAUSE_FIELDS = (("paused",), ("updateStrategy", "paused"), ("updateStrategy", "rollingUpdate", "paused"))
_AFTER_CORRECTION = {
    "Job": "A Job's template cannot be changed, so a correction needs a new Job.",
    "Pod": "Most of a pod cannot be changed, so a correction may need a new pod.",
    "StatefulSet": "A StatefulSet does not replace a pod that is not ready, even after its template is corrected.",
}


def trace_held_volume(evidence: Evidence, pod: Pod, holder: Pod) -> RootCause | None:
    """Return the deadlock if `holder`, which has the volume that `pod` needs, is the old pod of the same Deployment."""
    key = evidence.find_owner(pod)
    deployment = evidence.state.cluster.get(*key)
    if not isinstance(deployment, Deployment) or evidence.find_owner(holder) != key:
        return None
    if controller_of(holder) == controller_of(pod) or (deployment.spec.replicas or 1) > 1:
        return None
    text = (
        f"The RollingUpdate of {format_key(key)} keeps the old pod, which holds the volume, until the new one is ready."
    )
    puts: dict[Path, Any] = {("spec", "strategy", "type"): "Recreate", ("spec", "strategy", "rollingUpdate"): None}
    title = f"Use the strategy Recreate in {format_key(key)}"
    remedy = build_patch_remedy(evidence.state, title, key, puts, "medium", "Each rollout has a short downtime.")
    title = f"Rollout of {format_key(key)} is deadlocked"
    return RootCause(
        text,
        code="rollout-deadlock",
        subject=key,
        title=title,
        source="simulated",
        remedies=(remedy,),
        allows_search=False,
    )


def trace_stale_pod(evidence: Evidence, pod: Pod) -> RootCause | None:
    """Return the cause if an unready pod has an old revision of its StatefulSet, which will not replace it."""
    key = controller_of(pod)
    workload = evidence.state.cluster.get(*key) if key and key[0].endswith("StatefulSet") else None
    if key is None or not isinstance(workload, Workload):
        return None
    is_current = partial(is_up_to_date, evidence.state.cluster.objects, key, workload)
    own, ordinal = pod.labels.get(REVISION_HASH), pod.name.rpartition("-")[2]
    if is_current(pod) is not False or not ordinal.isdecimal():
        return None
    rollout = read_rollout(key[0], spec_of(workload))
    if rollout.keeps_revision(int(ordinal), count_outdated(evidence.state, key, workload)):
        return None
    siblings = evidence.workloads[find_top_owner(evidence.state, key)].pods
    unready = (other for other in siblings if controller_of(other) == key and not is_ready(evidence.state, other))
    if any(map(is_current, unready)):
        return None  # the current template fails too
    is_parallel = key[0] == "StatefulSet" and workload.spec.pod_management_policy == "Parallel"
    if is_parallel and not rollout.is_on_delete and evidence.state.settings.behavior.replaces_unready_stateful_pods:
        return None  # this controller does replace it
    if rollout.is_on_delete:
        rule = "its update strategy is OnDelete"
    elif rollout.is_paused:
        rule = "its rollout is paused"
    else:
        rule = "it waits for the pod to become ready first"
    text = (
        f"The pod has an old revision (`{own}`). The template of {format_key(key)} has changed since, but the "
        f"controller does not replace the pod: {rule}."
    )
    remedy = build_pod_deletion(pod, "so that it is recreated from the current template")
    return RootCause(
        text, code="stale-revision", subject=key, predicate="is stuck on a pod of an old revision", remedies=(remedy,)
    )


def format_resume(evidence: Evidence, key: ObjectKey) -> str:
    """Return the command that resumes a workload, or the UnitedDeployment whose template pauses it."""
    top = find_top_owner(evidence.state, key)
    owner, workload = evidence.state.cluster.get(*top), evidence.state.cluster.get(*key)
    if isinstance(owner, UnitedDeployment) and (puts := _list_resuming_puts(owner)):
        return format_kubectl("patch", top, *build_merge_arguments(puts))
    if key[0] != "Deployment" and isinstance(workload, Workload):  # `kubectl rollout` knows no OpenKruise kind
        return format_kubectl("patch", key, *build_merge_arguments(_list_resuming_puts(workload)))
    return format_kubectl("rollout resume", key)


def _list_resuming_puts(workload: Workload | UnitedDeployment) -> list[Put]:
    manifest = {"spec": spec_of(workload)}
    paths = ((*workload.spec_path, *field) for field in _PAUSE_FIELDS)
    return [Put(path, False) for path in paths if get_path(manifest, path)]


def add_rollback(evidence: Evidence, pod: Pod, cause: RootCause) -> RootCause:
    """Add a rollback to the remedies if the failing pod is of a new revision, and old pods are ready."""
    key = evidence.find_owner(pod)
    if cause.subject != key or cause.has(Trait.NO_ROLLBACK) or not cause.progress.is_problem:
        return cause
    if (summary := evidence.workloads.get(key)) is None:
        return cause
    if key[0] == "Deployment" and (working := _find_working_revision(evidence, summary, key, pod)):
        title = f"Meanwhile, roll back to revision {working}, whose pods are ready"
        commands = [format_kubectl("rollout undo", key, f"--to-revision={working}")]
    elif key[0] == "UnitedDeployment" and _has_working_template(evidence, summary, pod):
        title = f"Meanwhile, apply the earlier manifest of {format_key(key)}, whose pods are ready"
        commands = []  # kubectl cannot undo it, and its controller owns the templates of the subsets' workloads
    else:
        return cause
    risks = filter(
        None, ("Everything else in the new template is undone too.", describe_ownership(evidence.state, key))
    )
    rollback = redirect_to_generator(evidence.state, Remedy(title, "low", tuple(risks), tuple(commands)), key)
    first = cause.remedies or ((Remedy(cause.advice.removesuffix(".")),) if cause.advice else ())
    cause = replace(cause, origin=None)  # a shared finding would show only one workload's rollback
    return replace(cause, remedies=(*first, rollback), advice=cause.advice if cause.remedies else "")


def add_restart_advice(evidence: Evidence, pod: Pod, cause: RootCause) -> RootCause:
    """Add to a cause that lies in a pod's template what it takes for a corrected template to reach the pod."""
    kind = (controller_of(pod) or evidence.find_owner(pod))[0]
    is_own = cause.subject == evidence.find_owner(pod) and not cause.has(Trait.OLD_TEMPLATE)
    extra = _AFTER_CORRECTION.get(kind, "") if is_own and cause.progress is Prognosis.STUCK else ""
    return replace(cause, advice=join_sentences(cause.advice, extra))


def _list_ready_revisions(evidence: Evidence, summary: WorkloadSummary) -> list[Pod]:
    """Return one ready pod of each revision of each of the workload's controllers."""
    ready = (pod for pod in summary.pods if is_ready(evidence.state, pod))
    return evidence.remember(
        ("rollback", summary.key),
        lambda: list({(controller_of(pod), pod.labels.get(REVISION_HASH)): pod for pod in ready}.values()),
    )


def _find_working_revision(evidence: Evidence, summary: WorkloadSummary, key: ObjectKey, pod: Pod) -> str:
    """Return an earlier revision of the Deployment `key` that has a ready pod, if `pod` is of its newest. Else ""."""
    revisions: dict[ObjectKey | None, str] = {
        member: workload.annotations.get(REVISION, "")
        for member, workload in summary.members.items()
        if key in (member, controller_of(workload))
    }
    if key not in revisions or revisions.get(controller_of(pod)) != revisions[key]:
        return ""
    ready = (revisions.get(controller_of(other), "") for other in _list_ready_revisions(evidence, summary))
    return next((revision for revision in ready if revision.isdecimal() and revision != revisions[key]), "")


def _has_working_template(evidence: Evidence, summary: WorkloadSummary, pod: Pod) -> bool:
    """Return whether the pod has the newest template of its subset, and a pod with an earlier one is ready."""
    composite = evidence.remember(("subsets", summary.key), lambda: split_by_subset(summary))
    subset = composite.find_subset(pod) if composite else None
    if subset is None or subset.key is None or subset.workload is None:
        return False
    if subset.key[0] == "Deployment":
        return bool(_find_working_revision(evidence, summary, subset.key, pod))
    own, newest = pod.labels.get(REVISION_HASH), (subset.workload.status or {}).get("updateRevision")
    if not own or not str(newest).endswith(own):
        return False
    ready = _list_ready_revisions(evidence, summary)
    return any(controller_of(other) == subset.key and other.labels.get(REVISION_HASH) != own for other in ready)


def count_outdated(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Return how many pods have an old revision, if the workload's controller has reported a rollout."""
    status = workload.status or {}
    has_two_revisions = status.get("updateRevision") not in (None, status.get("currentRevision"))
    may_roll_out = key[0] in ("DaemonSet", "Deployment") or has_two_revisions
    return count_old_pods(state, key, workload) if may_roll_out and "observedGeneration" in status else 0


def list_held_rollouts(evidence: Evidence, summary: WorkloadSummary) -> Iterator[ReportedReason]:
    """Yield a report if a DaemonSet or StatefulSet that has unready pods is in a rollout, which those hold up."""
    for key, workload in summary.members.items():
        if key[0] == "Deployment" or not isinstance(workload, Workload):
            continue
        if outdated := count_outdated(evidence.state, key, workload):
            message = f"{count(outdated, 'pod')} not updated. Pods that are not ready count against maxUnavailable."
            yield ReportedReason(f"status of {key[0]} {key[2]}", "Rollout unfinished", message)


def trace_revision(
    evidence: Evidence, summary: WorkloadSummary, key: ObjectKey, workload: Workload
) -> RootCause | None:
    """Return why a workload whose pods are all healthy still has old ones, or None if it has none."""
    if not (outdated := count_outdated(evidence.state, key, workload)):
        return None
    subject, rollout = format_key(key), read_rollout(key[0], spec_of(workload))
    link = Link(f"{subject} has {count(outdated, 'pod')} of an old revision.", subject=key)
    held = RootCause(
        "",
        code="rollout-held",
        subject=key,
        title=f"Rollout of {subject} is on hold",
        path=(link,),
        progress=Prognosis.NOTE,
    )

    def describe_hold(**fields: Any) -> RootCause:
        return _check_updated_pods(evidence, key, workload, replace(held, **fields))

    if rollout.is_paused and not rollout.is_on_delete and outdated > rollout.kept:
        risk = "Its pods are replaced." if key[0] == "Deployment" else "More of its pods are updated."
        remedy = Remedy("Resume it", "medium", (risk,), (format_resume(evidence, key),))
        remedy = redirect_to_generator(evidence.state, remedy, summary.key if summary.key in summary.members else key)
        if key[0] != "Deployment":  # no condition says since when
            return describe_hold(text="It is paused.", remedies=(remedy,))
        paused = find_condition(workload, "Progressing")
        is_recent = paused is not None and evidence.is_recent(paused.at_us, OPERATION_US)
        progress, since_us = Prognosis.WAITING if is_recent else Prognosis.STUCK, paused.at_us if paused else None
        return describe_hold(text="It is paused.", remedies=(remedy,), progress=progress, since_us=since_us)
    if rollout.is_on_delete:
        return describe_hold(
            text="Its update strategy is OnDelete.", advice="A pod is updated only when it is deleted."
        )
    if rollout.kept and (partitions := describe_partitions(evidence.state, summary.key)):
        title = f"Rollout of {format_key(summary.key)} is on hold"
        advice = "The rest wait for a lower `spec.updateStrategy.manualUpdate.partitions`."
        return describe_hold(subject=summary.key, title=title, text=f"It has {partitions}.", advice=advice)
    if overrun := _trace_overrun(held, workload, outdated):
        return overrun
    if rollout.kept:
        text = f"Its partition is {rollout.partition}."
        return describe_hold(text=text, advice="The rest wait for a lower partition.")
    leaving = (get_key("Pod", pod) for pod in evidence.inactive.get(summary.key, ()) if pod.is_terminating)
    if cause := evidence.follow_problem(leaving):
        return cause.prepend(link)
    progressing = find_condition(workload, "Progressing")
    began_us = max(filter(None, map(get_created_us, (*summary.pods, *summary.members.values()))), default=None)
    if not (progressing and progressing.status == "False") and evidence.is_recent(began_us, OPERATION_US):
        return RootCause(link.text, code="rollout", subject=key, predicate="is rolling out", progress=Prognosis.WAITING)
    events = [event for member in summary.members for event in evidence.list_warnings(member)]
    reports = [*events, *([progressing] if progressing and progressing.status == "False" else [])]
    text = f"It reports {quote(reports[0])}" if reports else "Its pods are ready, and it reports no failure."
    advice = "Check what the message names." if events else advise_on_component(evidence, "kube-controller-manager")
    if not events and workload.spec.min_ready_seconds:
        advice = f"Each new pod must first be ready for its minReadySeconds. If that has passed: {advice}"
    progress = Prognosis.STUCK if events else Prognosis.UNEXPLAINED
    return RootCause(
        text,
        advice,
        code="rollout",
        subject=key,
        title=f"Rollout of {subject} has stopped",
        path=(link,),
        progress=progress,
    )


def _check_updated_pods(evidence: Evidence, key: ObjectKey, workload: Workload, held: RootCause) -> RootCause:
    """Withdraw the advice to let a rollout go on, if its next pod or any later one would not fit."""
    state = evidence.state
    placed = (pod for pod in summarize_workload(state, key).pods if pod.node_name)
    running = sorted(placed, key=lambda pod: get_created_us(pod) or 0)
    misfit = _describe_misfit(state, key, workload, running[:1])
    if not misfit and 1 < len(running) <= MAX_MOVED_PODS:
        misfit = _describe_misfit(state, key, workload, running)
    if not misfit:
        return held
    advice = "Check the template, and the room for it, before the rollout goes on."
    return replace(held.extend_text(misfit), advice=advice, remedies=())


def _describe_misfit(state: SimulationState, key: ObjectKey, workload: Workload, pods: list[Pod]) -> str:
    """Say why updated pods would not all fit in place of these. Return "" if they would, or that is unknown."""
    moves = Moves(state, pods)
    for updated, old in enumerate(pods):
        template = workload.pod_template
        template = pod_template(template, old.node_name) if key[0] == "DaemonSet" else template
        if (new := build_next_pod(state, key, template, old.name)) is None:
            return ""
        if workload.spec.volume_claim_templates:
            new = structs.replace(new, spec=structs.replace(new.spec, volumes=old.spec.volumes))
        if find_absent_kinds(state, new):
            return ""
        if not moves.place(new):
            when = f", after {updated:,} of {count(len(pods), 'pod')}" if updated else ""
            obstacle = moves.explain_failure(new)
            return obstacle and f"An updated `{old.name}` would fit on no node{when}. {obstacle}"
    return ""


def _trace_overrun(held: RootCause, workload: Workload, outdated: int) -> RootCause | None:
    """Return the note for a rollout that has updated more pods than its partition allows, as after raising that."""
    rollout = read_rollout(held.subject[0], spec_of(workload))
    replicas, partition = read_status_count(status_of(workload), "replicas"), rollout.partition
    updated, allowed = replicas - outdated, max(replicas - rollout.kept, 0)
    if updated <= allowed:
        return None
    text = (
        f"{count(updated, 'pod is', 'pods are')} already updated, and its partition of {partition} allows {allowed}. "
        "Raising a partition rolls nothing back."
    )
    is_counted = rollout.first_updated_ordinal is None
    pods = count(updated - allowed, "updated pod") if is_counted else "the updated pods below the partition"
    advice = f"If deleted, {pods} would return at the old revision."
    return replace(held, title=f"Rollout of {format_key(held.subject)} is past its partition", text=text, advice=advice)


def describe_rollout_wait(evidence: Evidence, pod: Pod) -> str:
    """Say that a StatefulSet's rolling update waits for this pod, if it has no node, or return ""."""
    key = controller_of(pod)
    workload = evidence.state.cluster.get(*key) if key and key[0].endswith("StatefulSet") else None
    if key is None or pod.node_name or not isinstance(workload, Workload):
        return ""
    rollout = read_rollout(key[0], spec_of(workload))
    max_unavailable = flatten_update_strategy(workload.spec.update_strategy).get("maxUnavailable")
    if rollout.is_on_delete or rollout.is_paused or max_unavailable not in (None, 1):
        return ""
    is_outdated = pod.labels.get(REVISION_HASH) != status_of(workload).get("updateRevision")
    has_more = count_outdated(evidence.state, key, workload) - is_outdated > rollout.kept
    return f"The rollout of `{key[2]}` waits for `{pod.name}`." if has_more else ""


def suggest_no_surge(evidence: Evidence, summary: WorkloadSummary) -> tuple[Remedy, ...]:
    """Return a remedy that rolls a Deployment out without surge, if only its extra pods are refused."""
    deployment = summary.members.get(summary.key)
    if not isinstance(deployment, Deployment) or summary.missing or not summary.pods:
        return ()
    if resolve_rollout_limits(deployment.spec.strategy or {}, summary.desired).unavailable:
        return ()
    puts: dict[Path, Any] = {
        ("spec", "strategy", "rollingUpdate", "maxSurge"): 0,
        ("spec", "strategy", "rollingUpdate", "maxUnavailable"): 1,
    }
    risk = f"Only {summary.desired - 1} of {count(summary.desired, 'replica')} run during a rollout."
    title = "Roll out without extra pods: set maxSurge to 0 and maxUnavailable to 1"
    return (
        build_patch_remedy(evidence.state, title, summary.key, puts, "medium" if summary.desired > 1 else "high", risk),
    )
