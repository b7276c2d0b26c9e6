"""Deprecated: earlier ways to explain a Pending pod. Use `scheduler.engine.explain.pending.conflict.find_conflict`."""

from dataclasses import dataclass

import numpy as np

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.blame import list_spared_pods
from scheduler.engine.explain.pending.conflict import find_conflict
from scheduler.engine.explain.pending.constraints import NodeGroup
from scheduler.engine.explain.pending.cover import find_smallest_cover
from scheduler.engine.explain.pending.failures import find_failures
from scheduler.engine.explain.pending.narrowing import narrow_nodes
from scheduler.engine.explain.pending.nodes import NOT_SELECTED, measure_distances
from scheduler.engine.explain.pending.text import describe_pending
from scheduler.engine.framework import BoolArray, CycleContext, Distance, Int64Array, ReasonCode
from scheduler.engine.framework.failures import Cause, CauseQuery, Constraint, FilterFailure, describe_nodes
from scheduler.engine.plugins.node_affinity.explanation import read_requirements
from scheduler.engine.plugins.node_resources_fit.explanation import FreeCapacity, explain_shortage


@dataclass(frozen=True, slots=True)
class Cover:
    constraints: list[Constraint]
    groups: list[NodeGroup]
    order: Int64Array


@dataclass(frozen=True, slots=True)
class PendingDiagnosis:
    failures: list[FilterFailure]
    deciding: list[FilterFailure]
    rows: BoolArray
    has_eligible_nodes: bool
    cover: Cover


def find_cover(cycle: Cycle) -> Cover | None:
    diagnosis = diagnose_pending(cycle)
    return diagnosis.cover if diagnosis else None


def diagnose_pending(cycle: Cycle) -> PendingDiagnosis | None:
    if (found := narrow_nodes(cycle)) is None:
        return None
    constraints = [group.constraint for group in found.deciding]
    deciding = [FilterFailure(item.plugin, item.reason, item.rows) for item in constraints]
    cover = Cover(found.constraints, found.list_groups(), found.order)
    is_eligible = found.level in (Distance.IN_USE, Distance.TOO_SMALL)
    return PendingDiagnosis(find_failures(cycle), deciding, found.rows, is_eligible, cover)


def _convert(text: str, detail: str = "", resource: str = "") -> Cause:
    clause, _, more = text.partition(". ")
    return Cause(clause[:1].lower() + clause[1:].removesuffix("."), more, detail, resource)


def explain_pending(cycle: Cycle) -> Cause:
    if conflict := find_conflict(cycle):
        return _convert(conflict.text, conflict.detail, conflict.scarce_resource)
    return _convert(describe_pending(cycle))


def find_minimal_cover(failures: list[FilterFailure], rows: BoolArray) -> list[FilterFailure]:
    """Return a minimal set of failures that together reject all nodes in `rows`, or [] if no set does."""
    failures = sorted(failures, key=lambda failure: -failure.rows[rows].sum())
    return [failures[index] for index in find_smallest_cover([failure.rows[rows] for failure in failures])]


def assign_nodes(failures: list[FilterFailure], rows: BoolArray) -> list[FilterFailure]:
    """Restrict the failures so that each node in `rows` counts under only one, starting with the most common."""
    assigned = []
    for failure in sorted(failures, key=lambda one: -one.rows[rows].sum()):
        assigned.append(failure.restrict(rows))
        rows = rows & ~failure.rows
    return [one for one in assigned if one.rows.any()]


def find_scarcest(capacities: list[FreeCapacity], rows: BoolArray) -> str:
    scarcest = max(capacities, key=lambda one: (one.short[rows].sum(), -one.largest(rows)[1] / one.asked), default=None)
    return scarcest.resource if scarcest else ""


def diagnose_shortage(cycle: CycleContext, capacities: list[FreeCapacity], rows: BoolArray) -> Cause:
    capacity = next(one for one in capacities if one.short[rows].all())
    constraint = Constraint("", ReasonCode.TOO_MANY_PODS.reason, "", np.zeros(0), subject=capacity)
    statement = explain_shortage(cycle, CauseQuery(constraint, rows, describe_nodes(cycle, rows)))
    return _convert(statement.text, resource=capacity.resource)


def diagnose_selector(cycle: CycleContext) -> tuple[str, str]:
    return f"no node matches {read_requirements(cycle.pod.shape.required_node_affinity).text or 'its selector'}", ""


def find_closest_nodes(cycle: Cycle) -> list[str]:
    """Return the sorted names of the nodes that come closest to accepting the pod."""
    nodes = measure_distances(cycle)
    distance = np.where(nodes.kind == nodes.kind.min(initial=NOT_SELECTED), nodes.distance, np.inf)
    return sorted(cycle.snapshot.names[row] for row in np.flatnonzero(distance == distance.min(initial=np.inf)))


def format_cause(why: Cause) -> str:
    return " ".join(filter(None, (f"{why.clause}.", why.more)))


def forgoes_preemption(cycle: Cycle, rows: Int64Array) -> bool:
    return bool(list_spared_pods(cycle, rows))
