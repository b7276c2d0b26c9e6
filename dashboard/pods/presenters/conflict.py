"""Presents the constraints of a pod that no node satisfies, with its parties and the nearest nodes."""

from dashboard.pods.schemas import ConflictConstraint, ConflictView
from scheduler.engine.explain.pending.conflict import Conflict
from scheduler.engine.framework import Constraint


def present_conflict(conflict: Conflict) -> ConflictView:
    return {
        "summary": conflict.summary,
        "text": conflict.text,
        "constraints": [_present_constraint(constraint) for constraint in conflict.constraints],
        "further": [_present_constraint(constraint) for constraint in conflict.further],
        "nearest": [{"node": node.name, "lacks": list(node.lacks)} for node in conflict.nearest],
    }


def _present_constraint(constraint: Constraint) -> ConflictConstraint:
    return {
        "plugin": constraint.plugin,
        "label": constraint.label,
        "rejected_nodes": int(constraint.rows.sum()),
        "parties": [
            {
                "kind": party.key[0],
                "namespace": party.key[1],
                "name": party.key[2],
                "role": party.role,
                "text": party.text,
            }
            for party in constraint.parties
        ],
    }
