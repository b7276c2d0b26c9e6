"""Finds the smallest set of a pod's constraints that no node satisfies, the nearest nodes, and the other parties."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.constraints import (
    NodeGroup,
    describe_constraint,
    describe_groups,
    find_parties,
    group_nodes,
    list_constraints,
)
from scheduler.engine.explain.pending.cover import find_smallest_cover
from scheduler.engine.explain.pending.failures import diagnose_pre_filter
from scheduler.engine.formatting import capitalize, join_words
from scheduler.engine.framework import BoolArray, Int64Array
from scheduler.engine.framework.failures import Constraint, Distance, Party
from scheduler.engine.framework.reasons import ReasonCode, decode_reason

MAX_NEAREST = 3
_MAX_EXPLAINED = 6
_SELF_EXPLANATORY = frozenset(
    {
        ReasonCode.INSUFFICIENT_RESOURCE,
        ReasonCode.TOO_MANY_PODS,
        ReasonCode.NODE_UNSCHEDULABLE,
        ReasonCode.EXCLUDED_BY_PRE_FILTER,
    }
)


@dataclass(frozen=True, slots=True)
class NearNode:
    """A node that comes close to accepting the pod. `lacks` has a predicate for every constraint that it fails."""

    name: str
    lacks: tuple[str, ...]

    @property
    def text(self) -> str:
        return f"`{self.name}` {join_words(self.lacks)}."


@dataclass(frozen=True, slots=True)
class Conflict:
    """The smallest set of a pod's constraints that no node satisfies.

    `constraints` starts with the blocker, which keeps the pod off the nearest nodes. `further` has the constraints
    outside the set that the nearest node fails too, so resolving the blocker alone is not enough. `summary` is plain
    text for a table cell, and `text` a sentence with names in backticks. A PreFilter rejection has no `nearest`.
    """

    constraints: tuple[Constraint, ...]
    summary: str
    text: str
    nearest: tuple[NearNode, ...] = ()
    further: tuple[Constraint, ...] = ()

    @property
    def blocker(self) -> Constraint:
        return self.constraints[0]

    @property
    def parties(self) -> tuple[Party, ...]:
        """The distinct parties of the blocker, of the rest of the set, and of the further constraints."""
        return tuple(dict.fromkeys(party for item in (*self.constraints, *self.further) for party in item.parties))

    def as_json(self) -> dict[str, Any]:
        return {
            "summary": self.summary,
            "text": self.text,
            "constraints": [constraint.as_json() for constraint in self.constraints],
            "further": [constraint.as_json() for constraint in self.further],
            "nearest": [{"node": node.name, "lacks": list(node.lacks)} for node in self.nearest],
        }


@dataclass(frozen=True, slots=True)
class Cover:
    """A conflict before it is described. `groups` divides all nodes among the smallest set, starting with the group of
    the nearest node. `order` has all rows, nearest first.
    """

    constraints: list[Constraint]
    groups: list[NodeGroup]
    order: Int64Array


def find_cover(cycle: Cycle) -> Cover | None:
    """Return the smallest set of constraints that rejects every node, or None if the filters accept a node."""
    constraints = list_constraints(cycle)
    if not constraints:
        return None
    total = np.sum([constraint.distances for constraint in constraints], axis=0)
    if not total.all():
        return None
    order = np.lexsort((np.array(cycle.snapshot.names), total))
    nearest = int(order[0])
    # Among sets of one size, prefer what is hardest to change: it would remain after the rest is resolved.
    ranked = sorted(constraints, key=lambda item: (-item.distances[nearest], -item.distances.max(), -item.rows.sum()))
    smallest = [ranked[index] for index in find_smallest_cover([constraint.rows for constraint in ranked])]
    groups = group_nodes(smallest, total > 0)
    return Cover(constraints, sorted(groups, key=lambda group: not group.rows[nearest]), order)


def find_conflict(cycle: Cycle) -> Conflict | None:
    """Explain why an attempt found no node. Call it after Filter.

    Return None if a node fits, the cluster has no nodes, the attempt failed, or the pod uses a feature that is not
    simulated.
    """
    if cycle.error or cycle.unsupported_feature or not len(cycle.snapshot):
        return None
    if cycle.pre_filter_status.is_rejected:
        return _explain_pre_filter(cycle)
    if (cover := find_cover(cycle)) is None:
        return None
    first, nearest = cover.groups[0], int(cover.order[0])
    smallest = list(dict.fromkeys(group.constraint for group in cover.groups))
    further = [item for item in cover.constraints if item.distances[nearest] and item not in smallest]
    near = _select_nearest(cover, first.rows)
    return Conflict(
        tuple(_add_parties(cycle, cover, item) if at < _MAX_EXPLAINED else item for at, item in enumerate(smallest)),
        _summarize(cycle, cover),
        f"{capitalize(describe_groups(cycle, cover.groups))}.",
        tuple(describe_node(cycle, cover.constraints, row) for row in near[:MAX_NEAREST].tolist()),
        tuple(_add_parties(cycle, cover, item) for item in further),
    )


def describe_node(cycle: Cycle, constraints: Sequence[Constraint], row: int) -> NearNode:
    """Describe every constraint that one node fails, the greatest obstacle first."""
    alone = np.arange(len(cycle.snapshot)) == row
    failed = sorted((item for item in constraints if item.distances[row]), key=lambda item: -item.distances[row])
    lacks = dict.fromkeys(describe_constraint(cycle, constraint, alone) for constraint in failed)
    return NearNode(cycle.snapshot.names[row], tuple(lacks))


def _explain_pre_filter(cycle: Cycle) -> Conflict:
    status, size = cycle.pre_filter_status, len(cycle.snapshot)
    reason = decode_reason(status.message, status.plugin)
    constraint = Constraint(status.plugin, reason, status.message, np.full(size, Distance.NOT_NAMED))
    parties = find_parties(cycle, constraint, np.arange(size), [])
    clause = diagnose_pre_filter(cycle, status.message).clause
    return Conflict((replace(constraint, parties=parties),), status.message, f"{capitalize(clause.replace('**', ''))}.")


def _add_parties(cycle: Cycle, cover: Cover, constraint: Constraint) -> Constraint:
    """Ask the constraint's plugin about the nearest nodes that it rejects."""
    own = [group.rows for group in cover.groups if group.constraint is constraint]
    nearest = _select_nearest(cover, own[0] if own else constraint.rows & cover.groups[0].rows)
    return replace(constraint, parties=find_parties(cycle, constraint, nearest, cover.constraints))


def _select_nearest(cover: Cover, nodes: BoolArray) -> Int64Array:
    """Return the rows of a non-empty mask that are less than twice as far as its nearest node, nearest first."""
    rows = cover.order[nodes[cover.order]]
    total = np.sum([constraint.distances[rows] for constraint in cover.constraints], axis=0)
    return np.asarray(rows[total < 2 * total[0]])


def _summarize(cycle: Cycle, cover: Cover) -> str:
    group = cover.groups[0]
    reason, label = group.constraint.reason, group.constraint.label
    if reason.code is ReasonCode.UNTOLERATED_TAINT:
        text = f"untolerated {label}"
    elif reason.code in _SELF_EXPLANATORY or not reason.summary:
        text = reason.summary or label
    else:
        text = reason.summary if label == reason.summary else f"{reason.summary} ({label})"
    if reason.code is ReasonCode.INSUFFICIENT_RESOURCE and group.level > Distance.IN_USE:
        nodes = "node" if group.rows.all() else "suitable node"
        return f"{text} (no {nodes} {'is large enough' if group.level is Distance.TOO_SMALL else 'has any'})"
    if group.rows.sum() == 1 < len(cycle.snapshot) and group.level < Distance.ELSEWHERE:
        name = cycle.snapshot.names[int(cover.order[0])]
        return f"{name} is cordoned" if reason.code is ReasonCode.NODE_UNSCHEDULABLE else f"{text} on {name}"
    return text
