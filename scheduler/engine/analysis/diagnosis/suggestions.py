"""Chooses what to suggest for a finding: remedies for its root cause, and the best simulated fix for its pods."""

from functools import cache
from typing import Any

from scheduler.engine.analysis.diagnosis.causes import Remedy
from scheduler.engine.analysis.diagnosis.findings import Finding
from scheduler.engine.analysis.diagnosis.pool_refusals import REFUSAL_CODES
from scheduler.engine.analysis.diagnosis.problems import Problem, ProblemFinder
from scheduler.engine.analysis.fixes.report import fix_report
from scheduler.engine.analysis.fixes.search import Search, ranked
from scheduler.engine.analysis.what_if.baseline import LARGE_PODS, Baseline
from scheduler.engine.analysis.what_if.question import Question
from scheduler.engine.analysis.what_if.remedies import try_on_drain, try_on_workload
from scheduler.engine.errors import PluginError, Refused
from scheduler.engine.framework.fixes.change import Aim, get_aim
from scheduler.engine.simulation.autoscaler_inputs import AutoscalerInputs
from scheduler.engine.simulation.simulation import Simulation

MAX_SCALED_PODS = 500
_SEARCH_LEADS = ("conflict", "unschedulable", "rollout-deadlock", "claim-unbound")
"""The codes of the causes that a search for fixes addresses directly."""
_OF_POOLS = ("autoscaler-limit", "pool-not-ready", "scale-up-unknown", *REFUSAL_CODES)
"""The codes of the causes whose remedies come from the search's fixes that rely on a node autoscaler."""


def search_finding(finder: ProblemFinder, finding: Finding) -> dict[str, Any] | None:
    """Return the best simulated fix for a finding's pods as `fix_report` data, or None if none works.

    Equal pods of several owners are fixed together.
    """
    if (problem := finding.searchable) is None or (finding.cause.code in _OF_POOLS and not has_pool_remedies(finding)):
        return None
    return search_problem(finder, problem, finding.pods if is_fixed_as_one(finding) else problem.pods)


def is_fixed_as_one(finding: Finding) -> bool:
    """Return whether the finding's searched fix has to schedule the pods of all its rows."""
    return finding.cause.code in ("conflict", *_OF_POOLS)


def _get_search(finder: ProblemFinder, problem: Problem, pods: tuple[str, ...]) -> Search:
    key = problem.pods[0]
    return finder.evidence.remember(("search", key, pods), lambda: Search(finder.get_state(key), key, pods))


def search_problem(finder: ProblemFinder, problem: Problem, pods: tuple[str, ...]) -> dict[str, Any] | None:
    """Return the best simulated fix that schedules all of `pods`, starting from a row's first pod, or None."""
    try:
        search = _get_search(finder, problem, pods)
        effective = ranked([tried for tried in search.tried() if tried.result.fits])
    except (Refused, PluginError):
        return None
    if not effective:
        return None
    # Edits can hold whole manifests, which do not belong in a report that is passed on.
    return {name: value for name, value in fix_report(effective[0], search.pod).items() if name != "edits"}


def has_pool_remedies(finding: Finding) -> bool:
    """Return whether `try_pool_remedies` applies to the finding."""
    return finding.cause.code in _OF_POOLS and finding.searchable is not None and len(finding.pods) <= MAX_SCALED_PODS


def try_pool_remedies(finder: ProblemFinder, finding: Finding) -> Finding:
    """Return the finding with the tried changes of a pool, a group or its pods as its remedies, if there are any."""
    if not has_pool_remedies(finding) or (problem := finding.searchable) is None:
        return finding
    try:
        search = _get_search(finder, problem, finding.pods)
        found = ranked(search.try_scaling())
    except (Refused, PluginError):
        return finding
    found.sort(key=lambda tried: (tried.result.outcome == "no help", get_aim(tried.fix) is Aim.LAST_RESORT))
    remedies = [convert_fix(fix_report(tried, search.pod)) for tried in found]
    return finding.replace_remedies(remedies) if remedies else finding


def try_remedies(simulation: Simulation, findings: list[Finding]) -> list[Finding]:
    """Return the findings with the simulated results of their remedies for refused pods and for blocked drains.

    A remedy that does not work moves to the end. In a large cluster nothing is tried.
    """
    get_baseline = cache(lambda: Baseline(simulation, inputs=AutoscalerInputs()))

    def try_remedy(finding: Finding, remedy: Remedy) -> Remedy:
        subject = finding.symptoms[0].subject
        if not remedy.edits or len(simulation.pods) > LARGE_PODS or get_baseline().run.stop_reason:
            return remedy
        if finding.cause.code == "budget" and subject[0] == "Node":
            question = Question("drain", nodes=(subject[2],), force=True, delete_emptydir_data=True)
            return try_on_drain(get_baseline(), question, remedy)
        return try_on_workload(get_baseline(), remedy, subject) if finding.cause.code == "refused" else remedy

    tried = ([try_remedy(finding, remedy) for remedy in finding.cause.remedies] for finding in findings)
    return [
        finding.replace_remedies(sorted(remedies, key=lambda remedy: remedy.works is False))
        for finding, remedies in zip(findings, tried, strict=True)
    ]


def convert_fix(fix: dict[str, Any]) -> Remedy:
    """Return a simulated fix, given as `fix_report` data, as a remedy with its result."""
    parts = [fix[name].removesuffix(".") for name in ("told", "note", "manual") if fix[name]]
    return Remedy(
        fix["title"],
        fix["risk"],
        tuple(fix["risks"]),
        tuple(fix["commands"]),
        result=". ".join(parts) + ".",
        works={"fits": True, "no help": False}.get(fix["outcome"]),
    )


def is_new_fix(finding: Finding, fix: dict[str, Any]) -> bool:
    """Return whether a searched fix is not among the finding's remedies."""
    return all(remedy.title != fix["title"] for remedy in finding.cause.remedies)


def leads_with_search(finding: Finding) -> bool:
    """Return whether a simulated fix comes before the finding's own remedies and advice."""
    cause = finding.cause
    return not cause.remedies and (cause.code in _SEARCH_LEADS or not cause.advice)
