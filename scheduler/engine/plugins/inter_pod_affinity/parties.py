"""Describes each required pod affinity term as a constraint, and names the pods that it matches."""

from collections.abc import Iterator, Sequence

import numpy as np

from scheduler.engine.cluster.affinity_terms import Term, get_valid_terms
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.formatting import capitalize, join_sentences, join_words, list_names
from scheduler.engine.framework import (
    BoolArray,
    Constraint,
    CycleContext,
    Distance,
    Int64Array,
    Party,
    PartyQuery,
    ReasonCode,
)
from scheduler.engine.framework.failures import CauseQuery, Figure, Statement
from scheduler.engine.framework.node_labels import HOSTNAME, find_similar_key
from scheduler.engine.framework.parties import (
    MAX_PARTIES,
    PodGroup,
    describe_kinship,
    find_similar,
    find_workload,
    group_pods,
    iter_pods,
    name_object,
    name_sole_holder,
    select_groups,
)
from scheduler.engine.framework.short_labels import abbreviate_selector, name_domain
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import get_key
from scheduler.engine.plugins.inter_pod_affinity.domains import (
    FILTER_STATE,
    RequiredState,
    get_all_terms_counter,
    get_term_counter,
    sum_by_domain,
)
from scheduler.engine.plugins.inter_pod_affinity.topology import iter_existing_terms


def list_constraints(cycle: CycleContext) -> Iterator[Constraint]:
    state: RequiredState = cycle.state[FILTER_STATE]
    columns = cycle.snapshot.columns
    is_first = state.is_first_of_group(cycle.pod)
    # Only a pod that matches every term counts for any of them.
    wanted = " and ".join(dict.fromkeys(abbreviate_selector(term.selector) for term in state.terms.required))
    for term in state.terms.required:
        domains = columns.label(term.key)[0]
        rejected = domains == 0 if is_first else state.near[term.key][domains] <= 0
        rule = f"its pod affinity (`{term.selector}`)"
        predicates = (f"does not satisfy {rule}", f"do not satisfy {rule}")
        summary = f"no match for {wanted} {_name_place(term)}"
        yield _build(ReasonCode.POD_AFFINITY, term, rejected * Distance.ELSEWHERE, predicates, summary)
    own = [(ReasonCode.POD_ANTI_AFFINITY, get_term_counter(cycle, term), term) for term in state.terms.required_anti]
    existing = [(ReasonCode.EXISTING_ANTI_AFFINITY, *found) for found in iter_existing_terms(cycle, "required-anti")]
    for code, counter, term in (*own, *existing):
        rejected = sum_by_domain(columns, term.key, counter)[columns.label(term.key)[0]] > 0
        whose = "its pod anti-affinity" if code is ReasonCode.POD_ANTI_AFFINITY else "the anti-affinity of another pod"
        rule = f"{whose} (`{term.selector}`)"
        labels, place = abbreviate_selector(term.selector), _name_place(term)
        is_own = code is ReasonCode.POD_ANTI_AFFINITY
        summary = f"a pod with {labels} is {place}" if is_own else f"a pod {place} keeps out {labels}"
        yield _build(code, term, rejected * Distance.IN_USE, (f"violates {rule}", f"violate {rule}"), summary)


def _name_place(term: Term) -> str:
    return "on this node" if term.key == HOSTNAME else f"in this {name_domain(term.key)}"


def _build(
    code: ReasonCode, term: Term, distances: Int64Array, predicates: tuple[str, str], summary: str
) -> Constraint:
    label = f"{str(term.selector) or 'any pod'} by {term.key}"
    qualifier = f"that its pod affinity (`{term.selector}`) allows" if code is ReasonCode.POD_AFFINITY else ""
    explain = _explain_affinity if qualifier else _explain_anti_affinity
    return Constraint(code.plugin, code.reason, label, distances, predicates, term, (), qualifier, explain, summary)


def _explain_affinity(cycle: CycleContext, query: CauseQuery) -> Statement:
    needs = f"Its pod affinity requires a pod with `{query.constraint.subject.selector}`"
    for party in query.constraint.parties[:1]:
        if party.role == "missing" and party.key[0] == "Pod" and len(query.constraint.subject.namespaces) == 1:
            return Statement(f"{needs}, and namespace `{party.key[1]}` has none.")
    return Statement(query.quote("match") or join_sentences(f"{needs}.", query.quote("near-match", "missing")))


def _explain_anti_affinity(cycle: CycleContext, query: CauseQuery) -> Statement:
    term: Term = query.constraint.subject
    blamed = [party for party in query.constraint.parties if party.pods]
    selector = f"`{term.selector}`" if str(term.selector) else "any labels"
    if query.constraint.reason.code is ReasonCode.EXISTING_ANTI_AFFINITY:
        whose = name_object(blamed[0].key) if len(blamed) == 1 else "other pods"
        keys = dict.fromkeys(item.key for item in term.selector.requirements if item.is_positive)
        labels = join_words([f"`{key}={cycle.pod.labels[key]}`" for key in keys if key in cycle.pod.labels])
        start = f"It has the label{'s' * (len(keys) > 1)} {labels}" if labels else f"It is a pod with {selector}"
        text = f"{start}, which the anti-affinity of {whose} keeps off {query.nodes}."
        return Statement(text, setting="labels" if labels else "", names_holder=len(blamed) == 1)
    domains = len(set(cycle.snapshot.columns.label(term.key)[0][query.rows].tolist()))
    figures, is_host = (Figure("domains", term.key, domains),), term.key == HOSTNAME
    is_own = [party.key for party in blamed] == [find_workload(cycle.snapshot, cycle.pod.pod)]
    holder = name_sole_holder(query) if not is_own else ""
    if is_own and query.rows.sum() == 1 == len(blamed[0].pods):
        holder = f"pod `{blamed[0].pods[0].name}`"
    if not term.matches(cycle.pod):
        where = "" if is_host else f" by `{term.key}`"
        avoided = f"{holder} ({selector})" if holder else f"pods with {selector}"
        return Statement(f"Its anti-affinity{where} to {avoided} rules out {query.nodes}.", names_holder=bool(holder))
    rule = f"Its anti-affinity allows one pod with {selector} per {'node' if is_host else f'`{term.key}`'}."
    if is_host:
        taken = query.inflect("has one already", "have one each") + (f" ({holder})" if holder else "")
    else:
        where = f"{domains:,} domains, which each have" if domains > 1 else "a domain that has"
        taken = f"{query.inflect('is', 'are')} in {where} one already"
    return Statement(f"{rule} {capitalize(query.nodes)} {taken}.", figures, names_holder=is_host and bool(holder))


def find_parties(cycle: CycleContext, query: PartyQuery) -> Iterator[Party]:
    term: Term = query.constraint.subject
    if query.constraint.reason.code is ReasonCode.POD_AFFINITY:
        yield from _find_companions(cycle, term, query)
        return
    snapshot, is_own = cycle.snapshot, query.constraint.reason.code is ReasonCode.POD_ANTI_AFFINITY
    domains = snapshot.columns.label(term.key)[0]
    rows = np.flatnonzero(np.isin(domains, domains[query.rows]))
    found = (
        (info.pod, 1)
        for info in iter_pods(snapshot, rows)
        if (term.matches(info) if is_own else term in get_valid_terms(info).required_anti)
    )
    groups = group_pods(snapshot, found)
    nearest = {snapshot.names[row] for row in np.flatnonzero(domains == domains[query.rows[0]]).tolist()}
    for group in select_groups(groups, nearest):
        where = f"{_locate(cycle, group, term.key)}{describe_kinship(snapshot, group, cycle.pod.pod)}"
        if is_own:
            text = f"{group.subject} matches its anti-affinity `{term.selector}` {where}."
        else:
            text = (
                f"{group.subject} has a required anti-affinity to `{term.selector}`, which matches this pod, {where}."
            )
        yield Party(group.key, "match" if is_own else "source", text, tuple(group.pods))


def _locate(cycle: CycleContext, group: PodGroup, key: str) -> str:
    nodes, row_of = cycle.snapshot.columns.nodes, cycle.snapshot.row_of
    values = sorted(filter(None, (nodes[row_of[pod.node_name]].labels.get(key) for pod in group.pods)))
    return f"on {group.nodes}" + (f" (`{key}` {list_names(values)})" if values and key != HOSTNAME else "")


def _find_companions(cycle: CycleContext, term: Term, query: PartyQuery) -> Iterator[Party]:
    """Name the pods that the pod must run beside, and what keeps it from their nodes."""
    snapshot = cycle.snapshot
    state: RequiredState = cycle.state[FILTER_STATE]
    if not snapshot.columns.label(term.key)[0].any():
        text = f"No node has the label `{term.key}`, the topologyKey of its pod affinity."
        missing = Party(("Node", "", snapshot.names[int(query.rows[0])]), "missing", text)
        yield from list(find_similar_key(snapshot, term.key)) or [missing]
        return
    rows = np.flatnonzero(snapshot.columns.vectors[get_all_terms_counter(cycle, state)][: len(snapshot)])
    groups = group_pods(snapshot, ((info.pod, state.matches_all(info)) for info in iter_pods(snapshot, rows)))
    allowed: BoolArray = ~query.constraint.rows
    for group in groups[:MAX_PARTIES]:
        only = "only " if len(groups) == 1 else ""
        text = f"Its pod affinity `{term.selector}` matches {only}{group.phrase}, {_locate(cycle, group, term.key)}"
        if not allowed.any():
            text += f", which lacks the label `{term.key}`"
        elif group is groups[0] and (obstacles := query.describe_obstacles(allowed)):
            text += f"; {obstacles}"
        yield Party(group.key, "match", f"{text}.")
    if not groups:
        yield from _find_near_companions(cycle, term, state.terms.required)


def _find_near_companions(cycle: CycleContext, term: Term, terms: Sequence[Term]) -> Iterator[Party]:
    """Explain why no pod matches: it has no node yet, is in another namespace, or has a slightly different label."""
    snapshot = cycle.snapshot
    pods = [pod for pod in snapshot.kind("Pod").values() if isinstance(pod, Pod) and pod.key != cycle.pod.key]
    labelled = [pod for pod in pods if term.selector.matches(pod.labels)]
    for group in group_pods(snapshot, ((pod, 1) for pod in labelled))[:MAX_PARTIES]:
        pod = group.pods[0]
        if not term.matches(PodInfo(pod)):
            problem = f"the term covers only the namespace {list_names(sorted(term.namespaces)) or 'that it selects'}"
        elif pod.is_finished:
            problem = "it has finished"
        elif not pod.node_name:
            problem = "it has no node yet"
        elif len(terms) > 1:
            problem = "one pod must match all of the required affinity terms"
        else:
            problem = f"its node `{pod.node_name}` is not in the cluster"
        yield Party(group.key, "near-match", f"{group.subject} matches `{term.selector}`, but {problem}.")
    if labelled:
        return
    near = [pod for pod in pods if (pod.namespace or "default") in term.namespaces]
    for requirement in term.selector.requirements:
        if not requirement.is_positive or any(requirement.matches(pod.labels) for pod in near):
            continue
        key = requirement.key
        if not any(key in pod.labels for pod in near):
            key = find_similar(key, {label for pod in near for label in pod.labels})
        values = {pod.labels[key]: pod for pod in near if key in pod.labels}
        wanted = requirement.values[0]
        if value := wanted if wanted in values else find_similar(wanted, values):
            pod = values[value]
            yield Party(
                get_key("Pod", pod),
                "near-match",
                f"No pod matches `{term.selector}`, but `{pod.key}` has `{key}={value}`.",
            )
            return
    namespaces = sorted(term.namespaces) or [cycle.pod.namespace]
    yield Party(("Pod", namespaces[0], ""), "missing", f"No pod in {list_names(namespaces)} matches `{term.selector}`.")
