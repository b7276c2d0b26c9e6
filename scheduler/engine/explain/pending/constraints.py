"""Collects a pod's constraints from the filters, and describes the nodes that they reject."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import compress

import numpy as np

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.errors import PluginError
from scheduler.engine.explain.pending.failures import (
    NOMINATED,
    describe_failure,
    find_failures,
    get_plugin,
    union_rows,
)
from scheduler.engine.formatting import count, join_words, list_names
from scheduler.engine.framework import BoolArray, Code, Int64Array
from scheduler.engine.framework.failures import Constraint, Distance, FilterFailure, Party, PartyQuery
from scheduler.engine.framework.reasons import ReasonCode, decode_reason
from scheduler.engine.objects.base import get_key
from scheduler.engine.runtime.filtering import list_nominated_infos

MAX_NAMED, _MAX_GROUPS = 3, 4
_LEVELS = np.array(list(Distance))


@dataclass(frozen=True, slots=True)
class NodeGroup:
    """The nodes whose greatest obstacle is one constraint, at one level of distance."""

    constraint: Constraint
    level: Distance
    rows: BoolArray


def list_constraints(cycle: Cycle) -> list[Constraint]:
    """Return the constraints that reject at least one node, in filter order. Together they reject exactly the nodes
    that the filters reject. An attempt that ended in an error has none.
    """
    if cycle.error:
        return []
    failures, size = find_failures(cycle), len(cycle.snapshot)
    constraints: list[Constraint] = []
    for name in dict.fromkeys(failure.plugin for failure in failures):
        own = [failure for failure in failures if failure.plugin == name]
        rejected, listed = union_rows(own, size), []
        if plugin := get_plugin(cycle, name):
            with suppress(PluginError):  # The reasons below still account for its nodes.
                listed = plugin.list_constraints(cycle)
        listed = [replace(item, plugin=name, distances=np.where(rejected, item.distances, 0)) for item in listed]
        unlisted = ~union_rows(listed, size)
        constraints += [*listed, *(_build_from_failure(cycle, failure.restrict(unlisted)) for failure in own)]
    if cycle.node_names is not None:
        excluded = np.array([name not in cycle.node_names for name in cycle.snapshot.names], np.bool_)
        excluded &= ~union_rows([item for item in constraints if item.plugin in cycle.narrowed_by], size)
        plugins = join_words(cycle.narrowed_by)
        reason = decode_reason(f"node(s) didn't satisfy plugin(s) [{' '.join(sorted(cycle.narrowed_by))}]")
        predicates = (f"is excluded by {plugins}", f"are excluded by {plugins}")
        constraints.append(Constraint(cycle.narrowed_by[0], reason, plugins, excluded * Distance.NOT_NAMED, predicates))
    return [constraint for constraint in constraints if constraint.distances.any()]


def _build_from_failure(cycle: Cycle, failure: FilterFailure) -> Constraint:
    if failure.plugin == NOMINATED:
        return Constraint(NOMINATED, failure.reason, "reserved for a nominated pod", failure.rows * Distance.IN_USE)
    verdict = cycle.trace.all_filter_results.verdicts[failure.plugin]
    levels = [
        Distance.IN_USE if status.code is Code.UNSCHEDULABLE else Distance.RESERVED for status in verdict.statuses
    ]
    label = failure.reason.summary or failure.plugin
    return Constraint(failure.plugin, failure.reason, label, failure.rows * np.array(levels)[verdict.index])


def find_parties(
    cycle: Cycle, constraint: Constraint, rows: Int64Array, constraints: Sequence[Constraint]
) -> tuple[Party, ...]:
    """Ask a constraint's plugin for its parties on the nodes at `rows`. `constraints` has all of the pod's."""
    if constraint.plugin == NOMINATED:
        return tuple(
            Party(get_key("Pod", pod.pod), "holder", f"Pod `{pod.key}` is nominated to `{name}` after a preemption.")
            for row in rows[:MAX_NAMED].tolist()
            for name in [cycle.snapshot.names[row]]
            for pod in list_nominated_infos(cycle, name)
        )
    plugin, others = get_plugin(cycle, constraint.plugin), [item for item in constraints if item is not constraint]
    query = PartyQuery(constraint, rows, lambda nodes: _describe_obstacles(cycle, group_nodes(others, nodes)))
    try:
        return tuple(plugin.find_parties(cycle, query)) if plugin else ()
    except PluginError as error:
        return (Party(("Plugin", "", constraint.plugin), "source", f"{error}."),)


def _describe_obstacles(cycle: Cycle, groups: Sequence[NodeGroup]) -> str:
    if len(groups) != 1 or groups[0].constraint.reason.code is not ReasonCode.NODE_AFFINITY:
        return describe_groups(cycle, groups)
    rows = groups[0].rows
    nodes = _name_nodes(cycle, rows) if rows.sum() <= MAX_NAMED else "those nodes"
    return f"its {groups[0].constraint.label} excludes {nodes}"


def get_levels(distances: Int64Array) -> Int64Array:
    """Round each positive distance down to a `Distance`."""
    levels: Int64Array = _LEVELS[np.maximum(np.searchsorted(_LEVELS, distances, side="right") - 1, 0)]
    return levels


def group_nodes(constraints: Sequence[Constraint], rows: BoolArray) -> list[NodeGroup]:
    """Group the rejected nodes in `rows` by their greatest obstacle, nearest group first."""
    if not constraints:
        return []
    distances = np.array([constraint.distances for constraint in constraints])
    levels = np.where(distances > 0, get_levels(distances), 0)
    worst, greatest = levels.argmax(axis=0), levels.max(axis=0)
    groups = [
        NodeGroup(constraint, Distance(level), own & (greatest == level))
        for index, constraint in enumerate(constraints)
        for own in [rows & (worst == index) & (greatest > 0)]
        for level in sorted(set(greatest[own].tolist()))
    ]
    return sorted(groups, key=lambda group: (group.level, -group.rows.sum()))


def describe_constraint(cycle: Cycle, constraint: Constraint, rows: BoolArray) -> str:
    """Return a predicate for the nodes in `rows`, which fail the constraint, such as "are cordoned"."""
    failure = FilterFailure(constraint.plugin, constraint.reason, rows)
    return failure.inflect(*constraint.predicates) if constraint.predicates else describe_failure(cycle, failure)


def describe_groups(cycle: Cycle, groups: Sequence[NodeGroup]) -> str:
    """Return a clause for each group, joined: "`a` is cordoned, and 12 nodes have no gpu"."""
    clauses = [
        f"{_name_nodes(cycle, group.rows)} {describe_constraint(cycle, group.constraint, group.rows)}"
        for group in groups[:_MAX_GROUPS]
    ]
    if others := sum(int(group.rows.sum()) for group in groups[_MAX_GROUPS:]):
        clauses.append(f"{count(others, 'more node fails', 'more nodes fail')} other constraints")
    return ", and ".join(filter(None, [", ".join(clauses[:-1]), *clauses[-1:]]))


def _name_nodes(cycle: Cycle, rows: BoolArray) -> str:
    nodes = int(rows.sum())
    if nodes > 1 and rows.all():
        return "both nodes" if nodes == 2 else f"all {nodes:,} nodes"
    return list_names(sorted(compress(cycle.snapshot.names, rows))) if nodes <= MAX_NAMED else count(nodes, "node")
