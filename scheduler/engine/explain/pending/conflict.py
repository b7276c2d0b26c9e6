"""Finds the cause of a Pending pod, which every page and command shows, and the evidence for it."""

from collections.abc import Collection, Hashable, Sequence
from dataclasses import dataclass, replace
from itertools import compress
from typing import Any, NamedTuple

import numpy as np

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.blame import fits_without
from scheduler.engine.explain.pending.constraints import (
    describe_constraint,
    find_parties,
)
from scheduler.engine.explain.pending.narrowing import Narrowing, narrow_nodes
from scheduler.engine.explain.pending.old_templates import describe_old_template
from scheduler.engine.explain.pending.omissions import STORAGE_KINDS, filter_without_claims, is_omitted_party
from scheduler.engine.explain.pending.statements import (
    list_named_nodes,
    mention_other_nodes,
    state_cause,
    state_pre_filter,
    summarize_cause,
)
from scheduler.engine.formatting import join_sentences, join_words, uncapitalize
from scheduler.engine.framework import BoolArray, Int64Array
from scheduler.engine.framework.failures import Constraint, Distance, Figure, Party
from scheduler.engine.framework.parties import name_object
from scheduler.engine.framework.reasons import Reason, ReasonCode, decode_reason
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.uniteddeployment import get_subset_name

MAX_NEAREST = 3
_MAX_EXPLAINED = 6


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
    """Why no node accepts a pod.

    `text` is the whole cause, with names in backticks, and `summary` a plain phrase for a card or cell. What `text`
    states is also kept as data: `nodes` are those that it is about, `groups` divides them among the deciding
    constraints, `figures` has its amounts, and `setting` the pod's field that decides it, if one does.
    `is_crowding` is true if only other pods are in the way on those nodes. `named` are the few that it singles out.

    The rest is evidence. No node satisfies all of `constraints`: the deciding ones, starting with the blocker, and
    then those that exclude the other nodes. `further` has what else the nearest node fails, so resolving the blocker
    alone is not enough. A PreFilter rejection has no `nodes`, `groups` or `nearest`.

    `omitted` is the object that the blocker needs, if the input lacks it although the cluster may have it. `rest` is
    then the conflict that the pod has apart from its claims, if any. `old_template` is the sentence with which `text`
    begins if the pod is older than its workload's template.
    """

    constraints: tuple[Constraint, ...]
    summary: str
    text: str
    nearest: tuple[NearNode, ...] = ()
    further: tuple[Constraint, ...] = ()
    nodes: tuple[str, ...] = ()
    groups: tuple[tuple[str, ...], ...] = ()
    figures: tuple[Figure, ...] = ()
    setting: str = ""
    detail: str = ""
    is_crowding: bool = False
    named: tuple[str, ...] = ()
    omitted: ObjectKey | None = None
    rest: Conflict | None = None
    old_template: str = ""

    @property
    def deciding(self) -> tuple[Constraint, ...]:
        return self.constraints[: len(self.groups) or 1]

    @property
    def scarce_resource(self) -> str:
        """The resource that the blocker requests, or ""."""
        reason = self.blocker.reason
        return reason.resource if reason.code is ReasonCode.INSUFFICIENT_RESOURCE else ""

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


class Blocker(NamedTuple):
    """The part of a conflict that lists need: its blocker, without parties, and its summary."""

    constraint: Constraint
    summary: str


def find_blocker(cycle: Cycle) -> Blocker | None:
    """Return the blocker and the summary that `find_conflict` gives, without the cost of the text and evidence."""
    if not _has_result(cycle):
        return None
    if cycle.pre_filter_status.is_rejected:
        blocker = Blocker(_build_pre_filter_constraint(cycle), cycle.pre_filter_status.message)
        parties = find_parties(cycle, blocker.constraint, np.arange(len(cycle.snapshot)), [])
    elif narrowing := narrow_nodes(cycle):
        blocker = Blocker(narrowing.deciding[0].constraint, summarize_cause(cycle, narrowing))
        is_storage = blocker.constraint.plugin == "VolumeBinding"
        parties = _add_parties(cycle, narrowing, blocker.constraint).parties if is_storage else ()
    else:
        return None
    if (omitted := _find_omitted(cycle, parties)) is None:
        return blocker
    summary = _summarize_omission(omitted)
    return Blocker(replace(blocker.constraint, reason=Reason(ReasonCode.OTHER, {}, summary)), summary)


def find_conflict(cycle: Cycle, lost: Collection[str] = (), *, subject: str = "It") -> Conflict | None:
    """Explain why an attempt found no node. Call it after Filter.

    Return None if a node fits, there are no nodes, the attempt failed, or the pod uses a feature that is not simulated.
    The text does not add that the pod would fit on `lost` nodes, whose loss the reader has asked about.
    `subject` is as in `CauseQuery`.
    """
    return word_conflict(cycle, [lost], subject=subject)[0]


def word_conflict(cycle: Cycle, losses: Sequence[Collection[str]], *, subject: str = "It") -> list[Conflict | None]:
    """Return the result of `find_conflict` for each of these sets of lost nodes, at the cost of about one."""
    conflicts = zip(_explain_attempt(cycle, losses, subject), losses, strict=True)
    worded = (_mention_omission(cycle, conflict, lost, subject) for conflict, lost in conflicts)
    return [conflict and _mention_old_template(cycle, conflict, subject) for conflict in worded]


def _mention_old_template(cycle: Cycle, conflict: Conflict, subject: str) -> Conflict:
    if conflict.omitted or not (sentence := describe_old_template(cycle.snapshot, cycle.pod.pod, subject)):
        return conflict
    return replace(conflict, text=join_sentences(sentence, conflict.text), old_template=sentence)


def _mention_omission(cycle: Cycle, conflict: Conflict | None, lost: Collection[str], subject: str) -> Conflict | None:
    if conflict is None or (omitted := _find_omitted(cycle, conflict.blocker.parties)) is None:
        return conflict
    parties = tuple(
        replace(party, text=describe_omission(party.key)) if is_omitted_party(cycle, party) else party
        for party in conflict.blocker.parties
    )
    rest = find_conflict(filter_without_claims(cycle), lost, subject=subject) if omitted[0] in STORAGE_KINDS else None
    return replace(
        conflict,
        constraints=(replace(conflict.blocker, parties=parties), *conflict.constraints[1:]),
        summary=_summarize_omission(omitted),
        text=join_sentences(rest.text if rest else "", describe_omission(omitted, subject)),
        omitted=omitted,
        rest=rest,
    )


def _find_omitted(cycle: Cycle, parties: Sequence[Party]) -> ObjectKey | None:
    """Return the first missing object, if the input omits it."""
    party = next((party for party in parties if party.role == "missing"), None)
    return party.key if party and is_omitted_party(cycle, party) else None


def _summarize_omission(key: ObjectKey) -> str:
    kind, _, name = key
    return f"{kind} {name} is not in the input" if name else f"{kind} objects are not in the input"


def describe_omission(key: ObjectKey, subject: str = "It") -> str:
    if not key[2]:
        return f"{subject} needs a {key[0]}, and the input has none."
    return f"{subject} needs {name_object(key)}, which is not in the input."


def _explain_attempt(cycle: Cycle, losses: Sequence[Collection[str]], subject: str) -> Sequence[Conflict | None]:
    if not _has_result(cycle):
        return [None] * len(losses)
    if cycle.pre_filter_status.is_rejected:
        return [_explain_pre_filter(cycle)] * len(losses)
    if (narrowing := narrow_nodes(cycle)) is None:
        return [None] * len(losses)
    first, nearest, names = narrowing.deciding[0], int(narrowing.order[0]), cycle.snapshot.names
    chosen = list(dict.fromkeys(group.constraint for group in narrowing.list_groups()))
    further = [item for item in narrowing.constraints if item.distances[nearest] and item not in chosen]
    explained = _check_blame(cycle, [_add_parties(cycle, narrowing, item) for item in (*chosen, *further)])
    statement = state_cause(cycle, narrowing, explained[: len(narrowing.deciding)], subject)
    near = _select_nearest(narrowing, first.rows)[:MAX_NEAREST].tolist()
    conflict = Conflict(
        tuple(explained[: len(chosen)]),
        summarize_cause(cycle, narrowing),
        statement.text,
        tuple(describe_node(cycle, narrowing.constraints, row) for row in near),
        tuple(explained[len(chosen) :]),
        tuple(compress(names, narrowing.rows)),
        tuple(tuple(compress(names, group.rows)) for group in narrowing.deciding),
        statement.figures,
        statement.setting,
        statement.detail,
        narrowing.level is Distance.IN_USE,
        list_named_nodes(cycle, narrowing, explained[0]),
    )
    statements = (mention_other_nodes(cycle, narrowing, statement, lost) for lost in losses)
    return [replace(conflict, text=_name_subset(cycle, whole.text), detail=whole.detail) for whole in statements]


def _name_subset(cycle: Cycle, text: str) -> str:
    """Begin the cause of a UnitedDeployment's pod with its subset."""
    subset = get_subset_name(cycle.pod.pod)
    return f"In subset `{subset}`, {uncapitalize(text)}" if subset else text


def _has_result(cycle: Cycle) -> bool:
    return bool(len(cycle.snapshot)) and not cycle.error and not cycle.unsupported_feature


def describe_node(cycle: Cycle, constraints: Sequence[Constraint], row: int) -> NearNode:
    """Describe every constraint that one node fails, the greatest obstacle first."""
    alone = np.arange(len(cycle.snapshot)) == row
    failed = sorted((item for item in constraints if item.distances[row]), key=lambda item: -item.distances[row])
    lacks = dict.fromkeys(describe_constraint(cycle, constraint, alone) for constraint in failed)
    return NearNode(cycle.snapshot.names[row], tuple(lacks))


def _build_pre_filter_constraint(cycle: Cycle) -> Constraint:
    status = cycle.pre_filter_status
    reason = decode_reason(status.message, status.plugin)
    return Constraint(status.plugin, reason, status.message, np.full(len(cycle.snapshot), Distance.NOT_NAMED))


def _explain_pre_filter(cycle: Cycle) -> Conflict:
    constraint = _build_pre_filter_constraint(cycle)
    parties = find_parties(cycle, constraint, np.arange(len(cycle.snapshot)), [])
    statement = state_pre_filter(cycle, parties)
    text = _name_subset(cycle, statement.text)
    return Conflict((replace(constraint, parties=parties),), constraint.label, text, detail=statement.detail)


def _add_parties(cycle: Cycle, narrowing: Narrowing, constraint: Constraint) -> Constraint:
    """Ask the constraint's plugin about all the remaining nodes that it rejects, or else about the nearest others."""
    deciding = [group.constraint for group in narrowing.deciding]
    if constraint in deciding[_MAX_EXPLAINED:]:
        return constraint
    rows = narrowing.order[(constraint.rows & narrowing.rows)[narrowing.order]]
    if not len(rows):
        rows = _select_nearest(narrowing, constraint.rows)
    # The cause already says what is wrong with the nodes that any other constraint allows.
    obstacles = narrowing.constraints if constraint in deciding else []
    return replace(constraint, parties=find_parties(cycle, constraint, rows, obstacles))


def _check_blame(cycle: Cycle, constraints: list[Constraint]) -> list[Constraint]:
    """Drop the parties that blame pods, unless removing all of those pods lets the pod fit. No plugin repeats one."""
    pods = [pod for item in constraints for party in item.parties for pod in party.pods]
    helps, seen, checked = bool(pods) and fits_without(cycle, pods), set[Hashable](), []
    for item in constraints:
        keys = [(item.plugin, item.reason.resource, *(pod.key for pod in party.pods)) for party in item.parties]
        kept = (
            party
            for party, key in zip(item.parties, keys, strict=True)
            if not party.pods or (helps and key not in seen)
        )
        checked.append(replace(item, parties=tuple(kept)))
        seen.update(keys)
    return checked


def _select_nearest(narrowing: Narrowing, nodes: BoolArray) -> Int64Array:
    """Return the rows of a non-empty mask that are less than twice as far as its nearest node, nearest first."""
    rows = narrowing.order[nodes[narrowing.order]]
    total = np.sum([constraint.distances[rows] for constraint in narrowing.constraints], axis=0)
    return np.asarray(rows[total < 2 * total[0]])
