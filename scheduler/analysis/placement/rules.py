"""Lists the replicas' rules about other pods, and finds those that a selector or a node's labels put out of action."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Literal

from scheduler.analysis.placement.patterns import SPREAD_PLUGINS, Pattern
from scheduler.engine.cluster.affinity_terms import Term, incoming_terms
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import list_names
from scheduler.engine.framework.fixes.change import Path
from scheduler.engine.framework.fixes.selectors import find_similar_key
from scheduler.engine.framework.fixes.typos import find_intended
from scheduler.engine.labels import NOTHING, Selector, label_selector
from scheduler.engine.labels.selector import Requirement
from scheduler.engine.plugins.pod_topology_spread.constraints import HARD, ZONE

NO_POD_THERE = "so its spread allows no pod there"


@dataclass(frozen=True, slots=True)
class Rule:
    """A spread constraint or a pod affinity term, at `path` in the pod. `label_keys` are its matchLabelKeys."""

    kind: Literal["spread", "pod affinity", "pod anti-affinity"]
    path: Path
    term: Term
    is_required: bool
    max_skew: int = 1
    label_keys: Sequence[str] = ()

    @property
    def name(self) -> str:
        return f"{self.kind} over `{self.term.key}`"

    @property
    def repels(self) -> bool:
        return self.kind != "pod affinity"

    @property
    def selected_keys(self) -> set[str]:
        return {*self.label_keys, *(requirement.key for requirement in self.term.selector.requirements)}


@dataclass(frozen=True, slots=True)
class IdleRule:
    """A rule that does nothing for the pods, with a clause that says why. `meant` is its evident correction, if any."""

    rule: Rule
    text: str
    meant: Term | None = None


@dataclass(frozen=True, slots=True)
class MissingLabel:
    """Nodes that lack a topology label which others have, with a clause about the effect. It `attracts` or repels."""

    key: str
    nodes: list[str]
    text: str
    attracts: bool


def list_rules(pattern: Pattern) -> Iterator[Rule]:
    with suppress(Invalid):  # an attempt that skips scoring does not read every selector
        yield from _compile_rules(pattern)


def _compile_rules(pattern: Pattern) -> Iterator[Rule]:
    pod, places = pattern.cycle.pod, Counter[str]()
    for index, stated in enumerate(pod.pod.spec.topology_spread_constraints or ()):
        selector = label_selector(stated.label_selector)
        term = Term(
            stated.topology_key, frozenset([pod.namespace]), NOTHING if selector.is_empty else selector, NOTHING
        )
        path: Path = ("spec", "topologySpreadConstraints", index)
        yield Rule(
            "spread", path, term, stated.when_unsatisfiable == HARD, stated.max_skew, stated.match_label_keys or ()
        )
    for role, term, _ in incoming_terms(pod, pattern.cycle.snapshot.kind("Namespace")).weighted():
        strength, _, anti = role.partition("-")
        field, is_required = "podAntiAffinity" if anti else "podAffinity", strength == "required"
        path = ("spec", "affinity", field, f"{strength}DuringSchedulingIgnoredDuringExecution", places[role])
        places[role] += 1
        path += () if is_required else ("podAffinityTerm",)
        yield Rule("pod anti-affinity" if anti else "pod affinity", path, term, is_required)


def measure_breach(pattern: Pattern, rule: Rule, meant: Term | None, nodes: Sequence[str]) -> int:
    """Return how far replicas on `nodes` are from the rule with the term `meant`. None selects the replicas."""
    key = (meant or rule.term).key
    domains = pattern.list_domains(nodes, key)
    if meant is None or meant.matches(pattern.cycle.pod):
        return max(pattern.measure_skew(nodes, key) - rule.max_skew if rule.repels else len(set(domains)) - 1, 0)
    partners = (info.pod.node_name for info in _list_others(pattern) if meant.matches(info))
    occupied = set(pattern.list_domains(partners, key))
    beside = sum(domain in occupied for domain in domains)
    return beside if rule.repels else len(nodes) - beside


def find_idle_rules(pattern: Pattern) -> Iterator[IdleRule]:
    own = pattern.cycle.pod
    keys = {key for node in pattern.cycle.snapshot.columns.nodes for key in node.labels}
    for rule in list_rules(pattern):
        term, start = rule.term, f"its {rule.name} has no effect"
        if term.key not in keys:
            if not (rule.is_required and rule.kind != "pod anti-affinity"):  # those would reject every node
                similar = find_similar_key(term.key, sorted(keys))
                yield IdleRule(
                    rule, f"{start}, as no node has that label", term._replace(key=similar) if similar else None
                )
        elif term.selector.nothing:
            yield IdleRule(rule, f"{start}, as it has no labelSelector")
        elif rule.kind == "spread" and not term.matches(own):
            text = f"the selector `{term.selector}` of its {rule.name} does not match these pods"
            yield IdleRule(rule, text, _correct_term(term, [own]))
        elif _misses_label(term, own) and not any(map(term.matches, pods := [own, *_list_others(pattern)])):
            where = f" in {list_names(sorted(term.namespaces))}" if term.namespace_selector.nothing else ""
            text = f"the selector `{term.selector}` of its {rule.name} matches no running pod{where}"
            meant = _correct_term(term, pods)
            if meant and not meant.matches(own) and not measure_breach(pattern, rule, meant, pattern.nodes):
                meant = None  # a guess at other pods that explains nothing
            yield IdleRule(rule, text, meant)


def _misses_label(term: Term, pod: PodInfo) -> bool:
    """Return whether the term does not select the pod, although it does not exclude it, as mismatchLabelKeys do."""
    unmet = (part for part in term.selector.requirements if not part.matches(pod.labels))
    return not term.matches(pod) and all(part.is_positive for part in unmet)


def is_breached(pattern: Pattern, idle: IdleRule) -> bool:
    """Return whether the pods are not where the rule was probably meant to put them."""
    if idle.meant and not any(map(idle.meant.matches, (pattern.cycle.pod, *_list_others(pattern)))):
        return False
    if idle.meant is None and not idle.rule.repels:
        return False
    if idle.meant is None and not pattern.list_domains(pattern.usable, idle.rule.term.key):
        return pattern.is_uneven
    return measure_breach(pattern, idle.rule, idle.meant, pattern.nodes) > 0


def _list_others(pattern: Pattern) -> Iterator[PodInfo]:
    return (pod for info in pattern.cycle.snapshot.infos for pod in info.pods)


def _correct_term(term: Term, pods: Sequence[PodInfo]) -> Term | None:
    """Return the term with the spelling or the namespace that makes it match one of the pods, the first if possible."""
    namespaces = frozenset(pod.namespace for pod in pods if term.selector.matches(pod.labels))
    if len(namespaces) == 1 and term.namespace_selector.nothing:
        return term._replace(namespaces=namespaces)
    for labels in dict.fromkeys(tuple(pod.labels.items()) for pod in pods if pod.namespace in term.namespaces):
        selector = Selector(tuple(_correct_requirement(part, dict(labels)) for part in term.selector.requirements))
        if selector.matches(dict(labels)):
            return term._replace(selector=selector)
    return None


def _correct_requirement(requirement: Requirement, labels: Mapping[str, str]) -> Requirement:
    if requirement.matches(labels) or not requirement.is_positive:
        return requirement
    if (value := labels.get(requirement.key)) is not None:
        return replace(requirement, values=tuple(find_intended(old, [value]) or old for old in requirement.values))
    keys = [key for key, value in labels.items() if value in requirement.values]
    return replace(requirement, key=find_similar_key(requirement.key, keys) or requirement.key)


def find_missing_labels(pattern: Pattern) -> Iterator[MissingLabel]:
    """Yield the labels whose absence on some nodes crowds the replicas there, or keeps them away."""
    cycle, counts = pattern.cycle, Counter(pattern.nodes)
    fullest, turns = pattern.rows[0]
    if len(turns) < 2:
        return
    rules = [rule for rule in list_rules(pattern) if rule.repels and rule.term.matches(cycle.pod)]
    effects = {rule.term.key: (f"so its {rule.kind} does not apply there", True) for rule in rules}
    for rule in (rule for rule in rules if rule.kind == "spread"):
        effect = NO_POD_THERE if rule.is_required else "which gives the lowest spreading score"
        effects[rule.term.key] = effect, False
    has_defaults = not cycle.pod.pod.spec.topology_spread_constraints
    if has_defaults and any(turn.plugin == "PodTopologySpread" for turn in turns[1:]):
        effects.setdefault(ZONE, ("which raises the default spreading score there", True))
    failures = cycle.trace.first_failures
    excluded = [cycle.snapshot.names[row] for row in failures if failures[row].plugin in SPREAD_PLUGINS]
    for key, (effect, attracts) in effects.items():
        nodes = sorted(name for name in (*pattern.usable, *excluded) if key not in pattern.get_node(name).labels)
        if not nodes or not pattern.list_domains(pattern.usable, key):
            continue
        is_piled = fullest in nodes and pattern.is_crowded()
        is_avoided = max(counts[name] for name in nodes) < len(turns) - 1
        if pattern.replay.differing and pattern.is_crowded(key, nodes):
            continue  # something else has crowded them
        if is_piled if attracts else is_avoided:
            yield MissingLabel(key, nodes, describe_missing_label(nodes, key, effect), attracts)


def describe_missing_label(nodes: Sequence[str], key: str, effect: str) -> str:
    return f"{list_names(nodes)} {'have' if nodes[1:] else 'has'} no label `{key}`, {effect}"
