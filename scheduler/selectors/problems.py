"""Diagnose a stored cluster's problems and pods. The diagnosis is cached until the next event."""

from collections.abc import Collection
from datetime import datetime
from typing import Any

from scheduler import store
from scheduler.engine.analysis.diagnosis.audit import audit_cluster
from scheduler.engine.analysis.diagnosis.causes import Remedy
from scheduler.engine.analysis.diagnosis.findings import Audit, Finding
from scheduler.engine.analysis.diagnosis.pods import Diagnosis
from scheduler.engine.analysis.diagnosis.problems import Problem, ProblemFinder
from scheduler.engine.analysis.diagnosis.suggestions import convert_fix, search_finding, try_pool_remedies
from scheduler.engine.clock import SECOND_US
from scheduler.engine.objects import Pod
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Cluster
from scheduler.models.mirror import Mirror
from scheduler.selectors.cache import LRUCache

DRY_RUN_STEPS = 3_000
_OBSERVATION_STEP = 30  # seconds; ages change between events, but need not be exact
_audits: LRUCache[tuple[int, datetime, int, int], Audit] = LRUCache(8)


def get_observed_us(cluster: Cluster) -> int:
    """Return when a mirror last saw its cluster, rounded down. Return 0 for any other cluster, or for a past event."""
    mirror = Mirror.objects.filter(cluster_id=cluster.pk, cluster__seq=cluster.seq).only("synced").first()
    seconds = int(mirror.synced.timestamp()) if mirror and mirror.synced else 0
    return (seconds - seconds % _OBSERVATION_STEP) * SECOND_US


def get_audit(cluster: Cluster) -> Audit:
    observed_us = get_observed_us(cluster)
    with store.reading(cluster.pk, cluster.seq) as simulation:
        return _audits.get_or_create(
            (cluster.pk, cluster.created, cluster.seq, observed_us),
            lambda: audit_cluster(ProblemFinder(simulation, steps=DRY_RUN_STEPS, observed_us=observed_us)),
        )


def find_problems(cluster: Cluster) -> list[Problem]:
    return get_audit(cluster).problems


def search_fix(cluster: Cluster, finding: Finding) -> dict[str, Any] | None:
    """Return the best simulated fix for a finding of `get_audit`, or None if none works."""
    observed_us = get_observed_us(cluster)
    with store.reading(cluster.pk, cluster.seq) as simulation:
        return search_finding(ProblemFinder(simulation, steps=DRY_RUN_STEPS, observed_us=observed_us), finding)


def try_pool_fixes(cluster: Cluster, finding: Finding) -> list[Remedy]:
    """Return the tried remedies of a finding that `has_pool_remedies`, then the best other fix if none works."""
    observed_us = get_observed_us(cluster)
    with store.reading(cluster.pk, cluster.seq) as simulation:
        finder = ProblemFinder(simulation, steps=DRY_RUN_STEPS, observed_us=observed_us)
        remedies = list(try_pool_remedies(finder, finding).cause.remedies)
        fix = None if any(remedy.works for remedy in remedies) else search_finding(finder, finding)
    return [*remedies, convert_fix(fix)] if fix else remedies


def diagnose_pods(simulation: Simulation, pods: Collection[Pod], observed_us: int = 0) -> dict[str, Diagnosis]:
    """Return the diagnosis that the Problems page has for each of these pods."""
    finder = ProblemFinder(simulation, steps=DRY_RUN_STEPS, focus=[pod.key for pod in pods], observed_us=observed_us)
    return {pod.key: finder.diagnose(pod) for pod in pods}
