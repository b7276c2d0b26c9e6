"""Accounts for every workload, pod, node, claim and custom resource: each is as it should be, or is a symptom."""

from collections.abc import Container, Hashable, Iterator, Mapping
from dataclasses import replace
from typing import cast

import msgspec

from scheduler.analysis.causes.cause_codes import Trait
from scheduler.analysis.causes.evidence import Evidence, find_condition
from scheduler.analysis.causes.root_causes import Prognosis, RootCause, format_key
from scheduler.analysis.placement.workload_spreads import list_idle_spreads
from scheduler.analysis.room.partial_gangs import discount_gangs
from scheduler.analysis.workloads.health import NO_STANDING, Health
from scheduler.analysis.workloads.summaries import WorkloadSummary, is_workload, list_owners
from scheduler.diagnosis.findings import ClusterDiagnosis, Status, Symptom, convert_problem, group_symptoms
from scheduler.diagnosis.invalid_objects import list_invalid_notes
from scheduler.diagnosis.lifecycle.containers import trace_assigned, trace_pod_resize
from scheduler.diagnosis.lifecycle.disruptions import list_disruption_reports
from scheduler.diagnosis.lifecycle.exits import find_crash
from scheduler.diagnosis.lifecycle.failures import trace_failures
from scheduler.diagnosis.notes import list_notes
from scheduler.diagnosis.objects import may_fall_short, trace_object
from scheduler.diagnosis.pods import Diagnosis, Outcome
from scheduler.diagnosis.problems import Problem, ProblemFinder, rank_problem
from scheduler.diagnosis.scope import count_checked, describe_all_clear, list_lacking
from scheduler.diagnosis.workloads.creation import (
    describe_held_name,
    trace_cron_job,
    trace_failed_job,
    trace_inaction,
    trace_unreported,
)
from scheduler.diagnosis.workloads.custom_resources import get_subject, list_owner_reports
from scheduler.diagnosis.workloads.rollouts import describe_rollout_wait, list_held_rollouts, trace_revision
from scheduler.diagnosis.workloads.subsets import trace_reconcile_error
from scheduler.diagnosis.workloads.surplus import trace_surplus
from scheduler.engine.formatting import join_sentences
from scheduler.engine.objects import ObjectKey, Opaque, Pod, Workload
from scheduler.engine.objects.base import get_key
from scheduler.engine.objects.kinds import identify
from scheduler.engine.objects.pods import get_pending_resize, has_failed, is_active
from scheduler.engine.objects.uniteddeployment import get_subset_name


def diagnose_cluster(
    finder: ProblemFinder,
    forbidden: Mapping[ObjectKey, str] | None = None,
    namespace: str = "",
    *,
    with_notes: bool = True,
) -> ClusterDiagnosis:
    """Diagnose everything in the finder's simulation. `forbidden` has the error of each object that admission refused.

    With a `namespace`, only the findings that affect it are returned.
    """
    evidence, problems = finder.evidence, finder.find(forbidden)
    decided = [problem for problem in problems if not (problem.is_unfinished and finder.run.is_exhausted)]
    symptoms = [symptom for problem in decided if (symptom := _describe_problem(evidence, problem))]
    symptoms += _list_pod_symptoms(evidence, {pod for problem in problems for pod in problem.pods})
    symptoms = [
        item if evidence.shows_replicas(item.subject) else replace(item, ready=0, desired=0, standing=NO_STANDING)
        for item in symptoms
    ]
    symptoms = [_mention_owning_pod(evidence, symptom) for symptom in symptoms]
    symptoms += _list_reconcile_errors(evidence, {symptom.cause.identity for symptom in symptoms})
    expanded = {summary.key for summary in finder.expandable}
    symptoms += _list_workload_symptoms(
        evidence,
        {
            symptom.subject
            for symptom in symptoms
            if symptom.cause.progress is not Prognosis.NOTE and symptom.state != "Terminating"
        },
        expanded,
    )
    symptoms += _list_object_symptoms(evidence, symptoms)
    symptoms = [_join_awaited(evidence, item, symptoms) if item.awaits_pod else item for item in symptoms]
    if with_notes:
        blamed = {symptom.cause.subject for symptom in symptoms if symptom.cause.has(Trait.ADD_ON)}
        notes = (note for note in list_notes(evidence) if not (note.subject in blamed and note.has(Trait.PLACEMENT)))
        refused = {symptom.subject for symptom in symptoms if symptom.is_own_refusal}
        faults = (*list_invalid_notes(evidence.state, refused), *list_idle_spreads(evidence.state))
        symptoms += [Symptom(note.subject, note) for note in (*faults, *notes)]
    problems = sorted([*problems, *_list_other_rows(problems, symptoms)], key=rank_problem)
    short = _find_short_workloads(evidence, symptoms, expanded)
    if namespace:
        related = {key for key, summary in evidence.workloads.items() if namespace in summary.namespaces}
        related.add(("Namespace", "", namespace))
        problems = [problem for problem in problems if problem.workload[1] == namespace or problem.workload in related]
        symptoms = [symptom for symptom in symptoms if symptom.subject[1] == namespace or symptom.subject in related]
        short = {key: health for key, health in short.items() if key in related}
    state = finder.simulation
    is_incomplete = any(notice.is_omission for notice in state.settings.get_coverage().list_notices())
    is_incomplete |= not (state.pods or expanded) or not any(state.objects("Node"))
    is_incomplete |= any(summary.omitted and namespace in ("", key[1]) for key, summary in evidence.workloads.items())
    findings = [replace(found, provenance=evidence.provenance) for found in group_symptoms(symptoms, evidence.now_us)]
    is_cut_short = any(problem.is_unfinished for problem in problems) and finder.run.is_exhausted
    checked, lacking = count_checked(evidence, namespace), list_lacking(evidence, state)
    cut_short = join_sentences("The simulation was cut short.", finder.run.describe_rest()) if is_cut_short else ""
    diagnosis = ClusterDiagnosis(
        problems, findings, checked, lacking, is_incomplete or is_cut_short, cut_short=cut_short, short=short
    )
    troubled = (symptom.subject for symptom in symptoms if symptom.status is not Status.NOTE)
    diagnosis = replace(diagnosis, has_uncounted=not all(map(evidence.shows_replicas, troubled)))
    return (
        diagnosis
        if diagnosis.has_problems
        else replace(diagnosis, all_clear=describe_all_clear(evidence, diagnosis, namespace))
    )


def _join_awaited(evidence: Evidence, waiting: Symptom, symptoms: list[Symptom]) -> Symptom:
    """Put an object that waits for an unschedulable pod into that pod's finding, with a sentence on its own state."""
    keys = [link.subject for link in waiting.cause.path]
    pods = [f"{namespace}/{name}" for kind, namespace, name in keys if kind == "Pod"]
    owners = (item for item in symptoms if item.subject in keys or any(pod in item.pods for pod in pods))
    group = next((item.group for item in owners if item.group and item.cause.identity == waiting.cause.identity), None)
    node = evidence.get_node(waiting.subject[2]) if waiting.subject[0] == "Node" else None
    ready = find_condition(node, "Ready") if node else None
    state = "is NotReady, probably because it" if ready and ready.status != "True" else "probably"
    return replace(waiting, group=group, consequence=f"{format_key(waiting.subject)} {state} waits for such a pod.")


def _list_other_rows(problems: list[Problem], symptoms: list[Symptom]) -> Iterator[Problem]:
    """Yield a row for each workload that is short although no pod of it waits, as a failed Job is."""
    listed = {problem.workload for problem in problems}
    for symptom in symptoms:
        key, cause, health = symptom.subject, symptom.cause, symptom.health
        if key in listed or not (is_workload(key) and health.is_short and symptom.status.is_problem):
            continue
        listed.add(key)
        outcome, reason = (Outcome.FAILED, "Failed") if health is Health.FAILED else (Outcome.NOT_READY, "Not ready")
        diagnosis = Diagnosis(outcome, reason, root_causes=(cause,), cause=cause)
        lacking = max(symptom.desired - symptom.ready, 0)
        yield Problem(key, symptom.ready, symptom.desired, diagnosis, lacking, standing=symptom.standing)


def _find_short_workloads(
    evidence: Evidence, symptoms: list[Symptom], expanded: set[ObjectKey]
) -> dict[ObjectKey, Health]:
    """Leave out what has never had pods, and what only a note is about, such as an old failed Job."""
    noted = {symptom.subject for symptom in symptoms if symptom.status is Status.NOTE and symptom.health.is_down}
    short = {}
    for key, summary in discount_gangs(evidence.state, evidence.workloads).items():
        if not (summary.health.is_short and is_workload(key) and evidence.shows_replicas(key)):
            continue
        if key in expanded and not summary.has_status:
            continue
        if not (summary.health is Health.FAILED and key in noted):
            short[key] = summary.health
    return short


def _describe_problem(evidence: Evidence, problem: Problem) -> Symptom | None:
    """Return a row's symptom, with what its owners report. Pods with one conflict get the same group."""
    symptom, pod = convert_problem(problem), evidence.state.pod(problem.pods[0]) if problem.pods else None
    if symptom and symptom.group and not problem.pods and (summary := evidence.workloads.get(problem.workload)):
        awaited = (pod for pod in summary.pending if get_subset_name(pod) == symptom.cause.variant)
        pod = next(awaited, None)  # the pod that missing replicas wait for
    if symptom is None:
        return None
    if pod is None:
        summary = evidence.workloads.get(problem.workload)
        return replace(symptom, consequence=describe_held_name(evidence, summary)) if summary else symptom
    group = symptom.group
    if group and not symptom.cause.variant:  # the specs of subsets differ, even if they share a cause
        group = symptom.cause.title, symptom.cause.obstacle or _identify_spec(pod)
    summary = evidence.workloads.get(problem.workload)
    reports = (*list_owner_reports(evidence, pod), *(list_held_rollouts(evidence, summary) if summary else ()))
    reports += tuple(list_disruption_reports(evidence, problem.workload))
    consequence = "" if symptom.cause.has(Trait.OLD_TEMPLATE) else describe_rollout_wait(evidence, pod)
    is_minor = not pod.node_name and (symptom.subject[0] == "Pod" or (pod.spec.priority or 0) < 0)
    return replace(symptom, group=group, reports=reports, is_minor=is_minor, consequence=consequence)


def _mention_owning_pod(evidence: Evidence, symptom: Symptom) -> Symptom:
    """Say where a pod that another pod owns is defined. Those of one owner share a finding, as replicas do."""
    pod = evidence.state.pod(symptom.pods[0]) if symptom.pods else None
    if pod is None or (owner := evidence.find_owning_pod(pod)) is None:
        return symptom
    cause = symptom.cause
    if cause.subject == symptom.subject and not cause.origin:
        cause = replace(cause, origin=owner)
    consequence = f"Any change belongs where its owner, {format_key(owner)}, defines it."
    return replace(symptom, cause=cause, is_owned=True, consequence=consequence if cause.progress.is_problem else "")


def _identify_spec(pod: Pod) -> Hashable:
    """Return a value that is equal for pods that ask the same of a node, whoever owns them."""
    claims = [volume.persistent_volume_claim for volume in pod.spec.volumes or () if volume.persistent_volume_claim]
    return pod.namespace, msgspec.json.encode((msgspec.structs.replace(pod.spec, volumes=None), claims))


def _build_symptom(evidence: Evidence, pods: list[Pod], state: str, cause: RootCause) -> Symptom:
    owner = evidence.find_owner(pods[0])
    summary = evidence.workloads.get(owner) or WorkloadSummary(owner)
    keys = tuple(pod.key for pod in pods)
    return Symptom(owner, cause, summary.ready, summary.desired, state, len(pods), keys, standing=summary.standing)


def _names_missing_node(evidence: Evidence, pod: Pod) -> bool:
    """Return whether a pod without a status, which would otherwise count as running, has no such node."""
    return pod.status is None and bool(pod.node_name) and is_active(pod) and evidence.get_node(pod.node_name) is None


def _may_be_symptom(pod: Pod) -> bool:
    return pod.status is None or _has_restarted(pod) or get_pending_resize(pod) is not None


def _has_restarted(pod: Pod) -> bool:
    return pod.status is not None and any(status.restart_count for status in pod.status.container_statuses or ())


def _list_pod_symptoms(evidence: Evidence, listed: set[str]) -> Iterator[Symptom]:
    """Yield the pods that workloads do not count as lacking: ready but crashing, not resized, failed or terminating."""
    has_nodes = any(evidence.state.objects("Node"))
    for pod in evidence.state.cluster.select("Pod", _may_be_symptom):
        if has_nodes and pod.key not in listed and _names_missing_node(evidence, pod):
            yield _build_symptom(evidence, [pod], "not-started", trace_assigned(evidence, pod))
        if pod.status is None or pod.key in listed or not is_active(pod):
            continue
        if _has_restarted(pod) and find_crash(evidence, pod):
            yield _build_symptom(evidence, [pod], "restarting", trace_assigned(evidence, pod))
        elif cause := trace_pod_resize(evidence, pod):
            yield _build_symptom(evidence, [pod], "not resized", cause)
    for owner, pods in evidence.inactive.items():
        for pod in pods:
            if pod.is_terminating and (cause := evidence.follow(get_key("Pod", pod))):
                yield _build_symptom(evidence, [pod], "Terminating", cause)
        failed = [pod for pod in pods if has_failed(pod) and not pod.is_terminating and pod.key not in listed]
        if failed and (cause := trace_failures(evidence, owner, failed, is_latest=failed[-1] is pods[-1])):
            yield _build_symptom(evidence, failed, "Failed", cause)


def _list_reconcile_errors(evidence: Evidence, known: Container[Hashable]) -> Iterator[Symptom]:
    """Yield the UnitedDeployments whose controller fails, whatever their pods do, unless that cause is `known`."""
    for key, summary in evidence.workloads.items() if any(evidence.state.objects("UnitedDeployment")) else ():
        if (cause := trace_reconcile_error(evidence, key)) and cause.identity not in known:
            reports = tuple(evidence.list_warnings(key))
            yield Symptom(key, cause, summary.ready, summary.desired, reports=reports, standing=summary.standing)


def _list_workload_symptoms(
    evidence: Evidence, affected: set[ObjectKey], expanded: set[ObjectKey]
) -> Iterator[Symptom]:
    """Yield the workloads that are not as they should be, although none of their pods is a symptom."""
    for key, summary in evidence.workloads.items():
        if not summary.members or key in affected:
            continue
        workloads = [(member, value) for member, value in summary.members.items() if isinstance(value, Workload)]
        outdated = (trace_revision(evidence, summary, *item) for item in workloads if item[0][0] != "ReplicaSet")
        cause = (
            trace_failed_job(evidence, summary)
            or trace_inaction(evidence, summary)
            or (trace_unreported(summary) if summary.omitted else None)
            or next(filter(None, outdated), None)
        )
        if cause is None and key in expanded:
            cause = trace_unreported(summary)
        cause = cause or trace_cron_job(evidence, summary)
        if cause is None and len(summary.pods) > summary.desired:
            cause = trace_surplus(evidence, summary)
        if cause and key in expanded and not summary.omitted:
            yield Symptom(key, cause, summary.ready)
        elif cause:
            yield Symptom(key, cause, summary.ready, summary.desired, standing=summary.standing)


def _list_object_symptoms(evidence: Evidence, known: list[Symptom]) -> Iterator[Symptom]:
    """Yield the nodes, claims, custom resources and other objects that have a shortfall of their own.

    A custom resource is left out if it only echoes the symptom of a pod that it owns, and a node on its way if that
    is part of why something is stuck.
    """
    state = evidence.state
    explained = {
        owner
        for symptom in known
        if symptom.cause.progress.is_problem or (symptom.problem and symptom.cause.progress is Prognosis.WAITING)
        for owner in _list_involved(evidence, symptom)
    }
    stuck = (symptom.cause for symptom in known if symptom.cause.progress is Prognosis.STUCK)
    blamed = {link.subject for cause in stuck for link in cause.path}
    for kind in state.cluster.objects:
        for value in state.cluster.select(kind, may_fall_short) if kind not in ("Pod", "Event") else ():
            key = identify(kind, value)
            if (
                isinstance(value, Opaque)
                and not value.metadata.deletion_timestamp
                and not explained.isdisjoint((key, get_subject(key, value)))
            ):
                continue
            cause = evidence.follow(key) if key not in evidence.workloads else trace_object(evidence, key, value)
            if cause and not (cause.has(Trait.NODE_COMING) and cause.subject in blamed):
                yield Symptom(get_subject(key, value) if isinstance(value, Opaque) else key, cause)


def _list_involved(evidence: Evidence, symptom: Symptom) -> Iterator[ObjectKey]:
    for key in (symptom.subject, *(("Pod", *pod.split("/", 1)) for pod in symptom.pods[:1])):
        for owner in list_owners(evidence.state, cast(ObjectKey, key)):
            yield owner
            yield from evidence.list_custom_dependents(owner)
