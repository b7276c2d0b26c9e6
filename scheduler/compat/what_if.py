"""Deprecated what-if names, kept so that imports from earlier releases still work."""

from collections.abc import Collection, Iterable
from typing import Any, NamedTuple

import msgspec

from scheduler.analysis.workloads import WorkloadSummary
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import ObjectKey, Pod, get_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.node_conditions import ZoneHealth
from scheduler.engine.state.state import SimulationState
from scheduler.engine.versions import DEFAULT_BEHAVIOR
from scheduler.what_if.admission.nodes import find_outage_refusals
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.assessment import Assessment, find_shortfall
from scheduler.what_if.autoscalers import NoNode
from scheduler.what_if.baseline import Baseline
from scheduler.what_if.downtime import NodeFailure, record_downtime
from scheduler.what_if.node_loss import find_stranding
from scheduler.what_if.question import USAGES, Question, Release
from scheduler.what_if.releases.installation import Installation
from scheduler.what_if.result import Result, SuggestedFix, WorkloadResult
from scheduler.what_if.run import Run

QUESTIONS = {kind: usage.help for kind, usage in USAGES.items()}
DETECTION_SECONDS = DEFAULT_BEHAVIOR.node_monitor_grace_seconds


def suggest_drain_fixes(baseline: Baseline, question: Question, result: Result, seed: int) -> list[SuggestedFix]:
    return Analysis(baseline.source, question, baseline.progress).answer().fixes


def time_downtime(assessment: Assessment, row: WorkloadResult, start_us: int) -> None:
    if row.status == "recovers":
        record_downtime(assessment, row, dict.fromkeys(assessment.lost, NodeFailure(start_us, 0)))


def get_partition(workload: Manifest) -> tuple[Any, ...]:
    strategy = workload.get("spec", {}).get("updateStrategy") or {}
    partition = strategy.get("partition") or (strategy.get("rollingUpdate") or {}).get("partition") or 0
    return strategy.get("type") == "OnDelete", partition, strategy.get("manualUpdate") or None


def is_paused(workload: Manifest) -> bool:
    spec = workload.get("spec") or {}
    strategy = spec.get("updateStrategy") or {}
    return bool(spec.get("paused") or strategy.get("paused") or (strategy.get("rollingUpdate") or {}).get("paused"))


def refuse_expressions(manifests: Iterable[Manifest], path: str) -> None:
    """Raise Invalid for an admission rule with an expression, whose result could reveal a hidden value bit by bit."""
    for manifest in manifests:
        if get_kind(manifest["kind"]).is_for_admission and b'"expression"' in msgspec.json.encode(manifest):
            raise Invalid(f"leave out the {manifest['kind']}: its expressions could read hidden values", path)


def apply_release(assessment: Assessment, release: Release) -> None:
    Installation(assessment, Question("apply", release)).start()


class Shortfall(NamedTuple):
    """Why a workload lacks pods, as the fields of a `WorkloadResult`."""

    cause: str
    reason: str
    explanation: str

    def copy_to(self, row: WorkloadResult) -> None:
        row.cause, row.reason, row.explanation = self


def explain_shortfall(
    state: Simulation,
    key: ObjectKey,
    replicas: WorkloadSummary,
    no_node: NoNode | None = None,
    lost: Collection[str] = (),
) -> Shortfall:
    failure = find_shortfall(state, key, replicas, no_node, lost)
    return Shortfall(failure.cause, failure.reason, failure.explanation)


def explain_stranded_pod(state: SimulationState, zones: ZoneHealth, pod: Pod) -> str:
    failure = find_stranding(state, zones, pod)
    return failure if isinstance(failure, str) else failure.cause


def review_outage(run: Run, pods: dict[str, list[Pod]]) -> tuple[dict[str, str], bool]:
    refused, has_doubts = find_outage_refusals(run, pods)
    return {key: failure.cause for key, failure in refused.items()}, has_doubts
