"""Checks, after a run has settled, that a release's rollouts have finished."""

from collections.abc import Iterator

from scheduler.analysis.caveats.records import Caveat, format_title
from scheduler.analysis.room.blockers import trace_rollout
from scheduler.analysis.room.rescaling import find_rescalings
from scheduler.analysis.workloads.old_pods import count_old_pods
from scheduler.analysis.workloads.reconcile_errors import find_reconcile_error
from scheduler.analysis.workloads.subsets import describe_partitions, list_abandoned_claims
from scheduler.analysis.workloads.summaries import (
    summarize_workload,
)
from scheduler.analysis.workloads.workload_changes import list_waiting
from scheduler.engine.controllers.creation import spec_of
from scheduler.engine.controllers.image_pulls import awaits_image
from scheduler.engine.formatting import capitalize, list_some, strip_markup
from scheduler.engine.objects import (
    ObjectKey,
    Workload,
)
from scheduler.engine.state.owners import MANAGED
from scheduler.engine.state.state import SimulationState
from scheduler.engine.workloads.rollouts import read_rollout
from scheduler.what_if.doubts.unchecked import judge_later_effects
from scheduler.what_if.doubts.unknowns import judge_new_webhook, judge_obstacle
from scheduler.what_if.question import Release
from scheduler.what_if.releases.checks import judge_release
from scheduler.what_if.releases.deadlines import judge_deadlines
from scheduler.what_if.releases.stale_pods import explain_stale_pods
from scheduler.what_if.releases.starts import explain_defect
from scheduler.what_if.releases.tools import Tool
from scheduler.what_if.result import Failure, Result
from scheduler.what_if.verdicts.assessment import Assessment, choose_pending, describe_shortfall, find_creation_obstacle


def judge_rollouts(assessment: Assessment, release: Release, tool: Tool | None = None) -> Iterator[Caveat]:
    """Fail the workloads whose old pods are still there, and check the release as a whole."""
    before, state = assessment.run.before, assessment.run.after
    keys = [key for key in assessment.required if key[0] in MANAGED and state.cluster.get(*key)]
    summaries = {key: summarize_workload(state, key) for key in keys}
    for key, failure in () if assessment.run.is_exhausted else explain_stale_pods(state, summaries.values()):
        assessment.causes.setdefault(key, failure)
    for key, summary in summaries.items():
        if refusal := _explain_refused_subset(state, key):
            assessment.failures[key] = refusal
        partitions = strip_markup(describe_partitions(state, key))
        is_new = before.cluster.get(*key) is None
        if partitions and not is_new:
            text = f"{format_title(key)} has {partitions}, so some pods keep the old template."
            yield Caveat.assumption("held-rollout", text, subject=key)
        for member, workload in summary.members.items():
            if not isinstance(workload, Workload) or member[0] in ("ReplicaSet", "ReplicationController", "Job"):
                continue
            if held := _explain_hold(member, workload, is_new=is_new, names_partition=not partitions):
                yield Caveat.assumption("held-rollout", held, subject=member)
            if not list_waiting(summary) and _count_outdated(state, member, workload) > 0:
                cause, obstacle = describe_shortfall(state, key, summary), find_creation_obstacle(state, key, summary)
                cause = next(filter(None, (assessment.run.explain_attaching(pod) for pod in summary.pods)), cause)
                if caveat := judge_obstacle(state, obstacle) or judge_new_webhook(assessment.run, obstacle):
                    yield caveat.attribute(assessment.find_owner(key))
                else:
                    defect = explain_defect(workload) if any(map(awaits_image, summary.pods)) else None
                    assessment.failures[key] = defect or Failure.join("The rollout does not finish.", cause)
        if key not in assessment.failures:
            yield from judge_deadlines(assessment.run, summary)
    yield from judge_release(assessment, release, tool or Tool())
    for key in assessment.required:
        for rescaling in find_rescalings(before, state, key) if before.cluster.get(*key) else ():
            build = Caveat.unknown if rescaling.is_expected_to_grow else Caveat.assumption
            yield build("rescaling", strip_markup(rescaling.describe())).attribute(key)
        if claims := list_abandoned_claims(before, state, key):
            text = (
                f"The change abandons the data in {list_some(claims)}. "
                "Claims do not move between subsets, and a pod with a new claim starts empty."
            )
            yield Caveat.assumption("abandoned-claims", text).attribute(key)
    yield from judge_later_effects(before, state)


def explain_self_blocking(assessment: Assessment, result: Result) -> None:
    """Extend the `cause` of each degraded workload whose rollout is blocked by its own old pods."""
    for one in [one for one in result.workloads if one.controller in assessment.required and one.status == "degraded"][
        :20
    ]:
        if (replicas := assessment.counts[one.controller]).pending:
            pod = choose_pending(assessment.run.after, replicas)
            for cause in trace_rollout(assessment.run.after, pod):
                one.extend_cause(strip_markup(cause.text))


def _explain_refused_subset(state: SimulationState, key: ObjectKey) -> Failure | None:
    """Return why a UnitedDeployment cannot create or update a subset's workload."""
    error = find_reconcile_error(state, key)
    return Failure.quote(capitalize(error.clause), error.message.removesuffix(".")) if error and error.subset else None


def _explain_hold(key: ObjectKey, workload: Workload, *, is_new: bool, names_partition: bool) -> str:
    rollout = read_rollout(key[0], spec_of(workload))
    if rollout.is_paused:
        return f"{format_title(key)} is paused, so a new pod template is not rolled out."
    if is_new:
        return ""
    if rollout.is_on_delete:
        return f"{format_title(key)} has the OnDelete strategy, so its pods keep the old template until deleted."
    if rollout.kept and names_partition:
        return f"{format_title(key)} has a partition, so some pods keep the old template."
    return ""


def _count_outdated(state: SimulationState, key: ObjectKey, workload: Workload) -> int:
    """Return how many pods the rollout has yet to replace."""
    rollout = read_rollout(key[0], spec_of(workload))
    if rollout.is_on_delete or rollout.is_paused:
        return 0
    return count_old_pods(state, key, workload) - rollout.kept
