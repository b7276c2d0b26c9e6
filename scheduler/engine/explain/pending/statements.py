"""Words the deciding constraints of a Pending pod, as a cause and as a short phrase."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from itertools import compress

import numpy as np

from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.explain.pending.blame import lacks_priority, list_spared_pods
from scheduler.engine.explain.pending.constraints import (
    MAX_NAMED,
    NodeGroup,
    describe_constraint,
    describe_groups,
    find_parties,
    group_nodes,
)
from scheduler.engine.explain.pending.failures import call_hook, diagnose_pre_filter
from scheduler.engine.explain.pending.narrowing import Narrowing, describe_remaining_nodes
from scheduler.engine.explain.pending.priorities import explain_no_preemption
from scheduler.engine.formatting import capitalize, join_sentences, join_words
from scheduler.engine.framework import BoolArray
from scheduler.engine.framework.failures import Cause, CauseQuery, Constraint, Distance, FilterFailure, Party, Statement
from scheduler.engine.framework.parties import find_workload, name_object
from scheduler.engine.framework.reasons import ReasonCode
from scheduler.engine.framework.shared_templates import list_shared_requirements
from scheduler.engine.objects.pods import holds_spare_room, is_daemon

_SELF_EXPLANATORY = frozenset(
    {
        ReasonCode.INSUFFICIENT_RESOURCE,
        ReasonCode.TOO_MANY_PODS,
        ReasonCode.NODE_UNSCHEDULABLE,
        ReasonCode.EXCLUDED_BY_PRE_FILTER,
    }
)
_COLLISIONS = ("InterPodAffinity", "NodePorts", "PodTopologySpread")
_NODE_STATES = (ReasonCode.NODE_UNSCHEDULABLE, ReasonCode.UNTOLERATED_TAINT)


def state_pre_filter(cycle: Cycle, parties: Sequence[Party]) -> Statement:
    """Word a PreFilter rejection. It ends in the party that comes closest to what the pod asks for, if one does."""
    statement = _convert(diagnose_pre_filter(cycle, cycle.pre_filter_status.message))
    party = next((party for role in ("near-match", "source") for party in parties if party.role == role), None)
    if cycle.pre_filter_status.plugin == "DynamicResources" and parties:
        return Statement(join_sentences(*(party.text for party in parties[:2])))
    is_new = party is not None and (party.role == "near-match" or party.key[0] == "StorageClass")
    return replace(statement, text=join_sentences(statement.text, party.text if party and is_new else ""))


def state_cause(cycle: Cycle, narrowing: Narrowing, deciding: Sequence[Constraint], subject: str = "It") -> Statement:
    """Word the deciding groups. `deciding` has their constraints with the parties. `subject` is as in `CauseQuery`."""
    nodes = describe_remaining_nodes(cycle, narrowing)
    queries = [
        CauseQuery(item, group.rows, nodes, subject) for item, group in zip(deciding, narrowing.deciding, strict=True)
    ]
    found = _state_one(cycle, queries[0]) if len(queries) == 1 else _state_several(cycle, narrowing, queries)
    if narrowing.level is Distance.IN_USE:
        found = _name_collisions(cycle, found, deciding)
    if other := _find_second_obstacle(narrowing) or _find_second_collision(narrowing):
        found = _add_obstacle(cycle, found, CauseQuery(other, narrowing.rows, nodes))
    rows = narrowing.order[narrowing.rows[narrowing.order]]
    if narrowing.level is Distance.IN_USE and (spared := list_spared_pods(cycle, rows)):
        name = cycle.pod.pod.spec.priority_class_name
        source = f"PriorityClass `{name}` has" if name else "it has"
        victims = "other pods"
        if all(map(holds_spare_room, spared)):
            victims = f"the placeholders of {name_object(find_workload(cycle.snapshot, spared[0]))}"
        text = f"{found.text} It could preempt {victims}, but {source} preemptionPolicy: Never."
        found = replace(found, text=text, setting="preemptionPolicy")
    elif narrowing.level is Distance.IN_USE and is_daemon(cycle.pod.pod) and lacks_priority(cycle, rows):
        text = f"{found.text} It can run only there, and its priority ({cycle.pod.priority:,}) is too low to preempt."
        found = replace(found, text=text, setting="priorityClassName")
    elif narrowing.level is Distance.IN_USE:
        found = replace(found, text=join_sentences(found.text, explain_no_preemption(cycle, deciding, rows)))
    return found


def mention_other_nodes(cycle: Cycle, narrowing: Narrowing, found: Statement, lost: Collection[str]) -> Statement:
    """Add to a cause the nodes that would take the pod but for a loss, a cordon or a taint, except the `lost` ones."""
    is_lost = np.array([name in lost for name in cycle.snapshot.names]) if lost else False
    found = replace(found, text=join_sentences(found.text, _describe_loss(narrowing, is_lost)))
    # A node that is only unavailable belongs to the cause. One that is reserved for others is an aside.
    for group in _find_spare_nodes(narrowing, is_lost)[:1]:
        spare = f"It would fit, but {describe_groups(cycle, [group])}."
        if group.level is Distance.UNAVAILABLE and not found.setting:
            return replace(found, text=f"{found.text} {spare}")
        return replace(found, detail=join_sentences(found.detail, spare))
    return found


def _describe_loss(narrowing: Narrowing, omitted: BoolArray | bool) -> str:
    """Say which nodes have lost something that the pod needs, among those that would otherwise be meant for it."""
    for constraint in narrowing.constraints:
        if constraint.describe_loss:
            others = (item.distances >= Distance.TOO_SMALL for item in narrowing.constraints if item is not constraint)
            rows = ~np.logical_or.reduce([~constraint.rows | omitted, *others])
            if text := constraint.describe_loss(np.flatnonzero(rows)):
                return text
    return ""


def _name_collisions(cycle: Cycle, statement: Statement, deciding: Sequence[Constraint]) -> Statement:
    """Add the other workloads whose pods a rule collides with, unless the statement names one or a spread's field."""
    own, is_spread = find_workload(cycle.snapshot, cycle.pod.pod), deciding[0].plugin == "PodTopologySpread"
    parties = (party for constraint in deciding if constraint.plugin in _COLLISIONS for party in constraint.parties)
    keys = dict.fromkeys(party.key for party in parties if party.pods or party.role == "match")
    names = [name_object(key) for key in keys if key != own]
    if not names or (is_spread and statement.setting) or statement.names_holder:
        return statement
    listed = join_words(names if len(names) <= 2 else [names[0], "others"])
    verb = "also counts" if is_spread and len(deciding) == 1 else "collides with"
    return replace(statement, text=f"{statement.text} It {verb} {listed}.")


def _find_second_obstacle(narrowing: Narrowing) -> Constraint | None:
    """Return another constraint that rejects all the remaining nodes, so that meeting the deciding one is not enough.

    If the deciding one would reject them without their pods, so must the other. Otherwise, it is another plugin's
    or else another resource.
    """
    if narrowing.deciding[1:] or narrowing.level not in (Distance.IN_USE, Distance.TOO_SMALL, Distance.RESERVED):
        return None
    blocker, least = narrowing.deciding[0].constraint, min(narrowing.level, Distance.UNAVAILABLE)
    others = (item for item in narrowing.constraints if item is not blocker)
    obstacles = [item for item in others if item.distances[narrowing.rows].min() >= least]
    if narrowing.level is Distance.IN_USE:
        rules = [item for item in obstacles if item.plugin != blocker.plugin]
        obstacles = rules or [item for item in obstacles if item.reason.resource]
    return next(iter(obstacles), None)


def _find_second_collision(narrowing: Narrowing) -> Constraint | None:
    """Return another rule of the deciding plugin by which other pods close all the remaining nodes.

    Replicas have the same anti-affinity as the pod, which is no second rule.
    """
    blocker = narrowing.deciding[0].constraint
    if narrowing.deciding[1:] or narrowing.level is not Distance.IN_USE or blocker.plugin not in _COLLISIONS:
        return None
    others = (item for item in narrowing.constraints if item.plugin == blocker.plugin and item.label != blocker.label)
    return next((item for item in others if item.rows[narrowing.rows].all()), None)


def _name_repelling_workload(cycle: Cycle, query: CauseQuery) -> str:
    """Return the only workload whose anti-affinity the constraint is, or ""."""
    if query.constraint.reason.code is not ReasonCode.EXISTING_ANTI_AFFINITY:
        return ""
    parties = find_parties(cycle, query.constraint, np.flatnonzero(query.rows), [])
    if len(parties) != 1 or not parties[0].pods:
        return ""
    return (
        "its other pods"
        if parties[0].key == find_workload(cycle.snapshot, cycle.pod.pod)
        else name_object(parties[0].key)
    )


def _add_obstacle(cycle: Cycle, statement: Statement, query: CauseQuery) -> Statement:
    other, is_named = query.constraint, query.nodes.lower() in statement.text.lower()
    if holder := _name_repelling_workload(cycle, query):
        nodes = query.inflect("that node", "them") if is_named else query.nodes
        return replace(statement, text=f"{statement.text} Also, the anti-affinity of {holder} keeps it off {nodes}.")
    subject = query.inflect("that node", "they") if is_named else query.nodes
    figures = other.explain(cycle, query).figures if other.explain and other.reason.resource else ()
    text = f"{statement.text} Also, {subject} {describe_constraint(cycle, other, query.rows)}."
    return replace(statement, text=text, figures=(*statement.figures, *figures))


def _convert(cause: Cause) -> Statement:
    text = join_sentences(f"{capitalize(cause.clause.replace('**', ''))}.", cause.more.replace("**", ""))
    return Statement(text, detail=cause.detail)


def _state_one(cycle: Cycle, query: CauseQuery) -> Statement:
    constraint = query.constraint
    if constraint.explain and (statement := constraint.explain(cycle, query)).text:
        return statement
    failure = FilterFailure(constraint.plugin, constraint.reason, query.rows)
    if cause := call_hook(cycle, constraint.plugin, "diagnose_failure", failure):
        return _convert(cause)
    text = f"{capitalize(query.nodes)} {describe_constraint(cycle, constraint, query.rows)}."
    is_plain = constraint.reason.code is ReasonCode.NODE_UNSCHEDULABLE
    return Statement(
        join_sentences(text, "" if is_plain else query.quote("near-match", "missing", "location", "source"))
    )


def _mark_shared_requirements(cycle: Cycle, constraints: list[Constraint]) -> list[str]:
    """Return the constraints' qualifiers. Of a subset's pod, say which are from the template, unless all are."""
    shared = list_shared_requirements(cycle.snapshot, cycle.pod.pod)
    own, inherited = list[str](), list[str]()
    for constraint in constraints:
        requirements = constraint.subject if constraint.plugin == "NodeAffinity" else None
        is_shared = bool(requirements) and all(requirement in shared for requirement in requirements or ())
        (inherited if is_shared else own).append(constraint.qualifier)
    return [*own, f"the shared template's {join_words(inherited)}"] if own and inherited else [*own, *inherited]


def _state_several(cycle: Cycle, narrowing: Narrowing, queries: list[CauseQuery]) -> Statement:
    labels = [query.constraint.qualifier for query in queries]
    if narrowing.level is Distance.NOT_SELECTED and narrowing.rows.all() and all(labels):
        together = "both" if len(labels) == 2 else "all of them"
        labels = _mark_shared_requirements(cycle, [query.constraint for query in queries])
        return Statement(f"{queries[0].subject} requires {join_words(labels)}, and no node matches {together}.")
    groups = describe_groups(cycle, narrowing.deciding)
    figures = (
        replace(figure, group=index)
        for index, query in enumerate(queries)
        if query.constraint.explain and query.constraint.reason.resource
        for figure in query.constraint.explain(cycle, query).figures
    )
    return Statement(f"{queries[0].subject} is rejected by {queries[0].nodes}: {groups}.", tuple(figures))


def _find_spare_nodes(narrowing: Narrowing, omitted: BoolArray | bool = False) -> list[NodeGroup]:
    """Group the nodes outside the remaining ones that only a cordon or a taint rejects."""
    states = [item for item in narrowing.constraints if item.reason.code in _NODE_STATES]
    others = [item.rows for item in narrowing.constraints if item.reason.code not in _NODE_STATES]
    if narrowing.deciding[0].constraint in states:
        return []
    return group_nodes(states, ~np.logical_or.reduce([narrowing.rows | omitted, *others]))


def list_named_nodes(cycle: Cycle, narrowing: Narrowing, blocker: Constraint) -> tuple[str, ...]:
    """Return the nodes that the cause singles out: a near match, the only one that is left, and small groups."""
    groups, matches = _find_spare_nodes(narrowing)[:1], []
    if narrowing.level is Distance.NOT_SELECTED:
        matches = [party.key[2] for party in blocker.parties if party.role == "near-match" and party.key[0] == "Node"]
    elif len(narrowing.deciding) > 1 or (narrowing.rows.sum() == 1 and narrowing.level < Distance.ELSEWHERE):
        groups += narrowing.deciding
    small = [group.rows for group in groups if group.rows.sum() <= MAX_NAMED]
    return (*matches[:1], *(name for rows in small for name in compress(cycle.snapshot.names, rows)))


def summarize_cause(cycle: Cycle, narrowing: Narrowing) -> str:
    """Return the first deciding constraint as a phrase in plain text, with any rule that more room would not meet."""
    group = narrowing.deciding[0]
    reason, text = group.constraint.reason, _name_constraint(group.constraint)
    other = _find_second_obstacle(narrowing) if group.level is Distance.IN_USE else None
    if other and other.plugin != group.constraint.plugin:
        text = f"{text} and {_name_constraint(other)}"
    if reason.code is ReasonCode.INSUFFICIENT_RESOURCE and group.level > Distance.IN_USE:
        nodes = "node" if (group.constraint.distances >= group.level).all() else "suitable node"
        return f"{text} (no {nodes} {'is large enough' if group.level is Distance.TOO_SMALL else 'has any'})"
    if narrowing.rows.sum() == 1 and not group.constraint.rows.all() and group.level < Distance.ELSEWHERE:
        name = cycle.snapshot.names[int(narrowing.order[0])]
        return f"{name} is {reason.summary}" if reason.code is ReasonCode.NODE_UNSCHEDULABLE else f"{text} on {name}"
    return text


def _name_constraint(constraint: Constraint) -> str:
    reason, label = constraint.reason, constraint.label
    if reason.code is ReasonCode.UNTOLERATED_TAINT:
        return f"untolerated {label}"
    if reason.code in _SELF_EXPLANATORY or not reason.summary:
        return reason.summary or label
    return reason.summary if label == reason.summary else f"{reason.summary} ({label})"
