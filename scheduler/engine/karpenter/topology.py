"""The topology groups of one round: which pods share a group, its domains, and the pods that it already counts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cache, cached_property
from typing import TypeAlias, cast

import numpy as np

from scheduler.engine.cluster.affinity_terms import Term, get_valid_terms
from scheduler.engine.cluster.pod_counters import role_of
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.cluster.snapshot import Snapshot
from scheduler.engine.errors import Invalid
from scheduler.engine.karpenter.domains import (
    AFFINITY,
    ALL_NODES,
    ANTI_AFFINITY,
    SPREAD,
    Check,
    Group,
    NodeFilter,
    Rule,
)
from scheduler.engine.karpenter.labels import HOSTNAME
from scheduler.engine.karpenter.machines import Machine
from scheduler.engine.karpenter.pools import Template
from scheduler.engine.karpenter.relaxation import PodRules, list_untolerated
from scheduler.engine.karpenter.requirements import Requirements, read_labels, require_any
from scheduler.engine.labels import EVERYTHING, NOTHING, Selector, label_selector
from scheduler.engine.labels.index import SelectorIndex
from scheduler.engine.labels.selector import IN, Requirement
from scheduler.engine.objects import Node, Pod, Taint, Toleration, TopologySpreadConstraint
from scheduler.engine.objects.base import namespace_of
from scheduler.engine.objects.pods import is_active

FindPods: TypeAlias = Callable[[str, Selector], Iterable[Pod]]
"""Returns the cluster's pods in a namespace that match a selector."""
_NAME_LABEL = "kubernetes.io/metadata.name"
_CHECK_ORDER = (SPREAD, AFFINITY, ANTI_AFFINITY)


class Topology:
    """Creates groups as pods need them. `waiting` are the pods to place, which do not count where they now run."""

    def __init__(
        self,
        snapshot: Snapshot,
        find_pods: FindPods,
        machines: Sequence[Machine],
        templates: Sequence[Template],
        waiting: Sequence[PodInfo],
    ) -> None:
        self._snapshot, self._find_pods, self._machines, self._templates = snapshot, find_pods, machines, templates
        self._nodes = cast(Mapping[str, Node], snapshot.kind("Node"))
        self._waiting = {pod.key for pod in waiting}
        self._groups: dict[Hashable, Group] = {}
        self._index, self._inverse_index = SelectorIndex[Group](), SelectorIndex[Group]()
        self._hostnames: list[str] = []
        self._created: dict[Group, tuple[int, int]] = {}  # the numbers of groups and of hostnames before each group
        self._counting: dict[Hashable, list[Group]] = {}
        self._list_node_domains = cache(self._list_node_domains)  # type: ignore[method-assign]
        self._list_pool_domains = cache(self._list_pool_domains)  # type: ignore[method-assign]
        self._get_labels = cache(lambda name: read_labels(self._nodes[name].labels))
        self._resolve_namespaces = cache(self._resolve_namespaces)  # type: ignore[method-assign]
        kinds = list({pod.kind: pod for pod in waiting}.values())
        for pod in self._find_running_opponents(kinds):
            labels = self._nodes[pod.node_name].labels
            for group in self._list_inverse_groups(pod):
                group.add([labels[group.key]] if group.key in labels else [])
        self._inverse_groups = {pod.kind: self._list_inverse_groups(pod) for pod in kinds}

    def list_checks(self, pod: PodInfo, rules: PodRules) -> tuple[Check, ...]:
        """Return the rules that hold for a pod at one try, in the order in which they are checked."""
        terms = rules.pod_terms
        groups = [self._get_spread_group(pod, rules, spread) for spread in rules.spreads]
        for rule, required, preferred in (
            (AFFINITY, terms.required, terms.preferred),
            (ANTI_AFFINITY, terms.required_anti, terms.preferred_anti),
        ):
            groups += [self._get_term_group(rule, term, pod) for term in (*required, *(term for _, term in preferred))]
        groups += [group for group in self._inverse_index.find(pod.kind.labels) if group.selects(pod)]
        domains = {requirement.key: requirement for requirement in rules.node_terms[0]}
        return tuple(
            Check(group, group.selects(pod), domains.get(group.key) or require_any(group.key))
            for group in sorted(set(groups), key=self._rank)
        )

    def _rank(self, group: Group) -> tuple[bool, int, str, tuple[int, int]]:
        return group.is_inverse, _CHECK_ORDER.index(group.rule), group.key, self._created[group]

    def record(self, pod: PodInfo, node: Requirements, taints: Sequence[Taint]) -> None:
        """Count a pod that was placed on a node."""
        if (groups := self._counting.get(pod.kind)) is None:
            groups = [group for group in self._index.find(pod.kind.labels) if group.selects(pod)]
            groups = self._counting[pod.kind] = [*dict.fromkeys(groups + self._inverse_groups[pod.kind])]
        for group in groups:
            if group.node_filter.matches(node, taints):
                group.record(node)

    def register(self, hostnames: Iterable[str]) -> None:
        """Make nodes known to the groups that exist, which shows only in their errors."""
        self._hostnames += hostnames

    def list_counts(self, group: Group) -> Mapping[str, int]:
        """Return a group's count in every domain that it knows."""
        if group.key != HOSTNAME:
            return group.counts
        known = () if group.is_inverse else self._list_node_domains(HOSTNAME, group.node_filter)
        return dict.fromkeys([*known, *self._hostnames[self._created[group][1] :]], 0) | group.counts

    # --- groups -------------------------------------------------------------------------------------------------------

    def _get_spread_group(self, pod: PodInfo, rules: PodRules, spread: TopologySpreadConstraint) -> Group:
        """Return the group of a spread constraint.

        As upstream, pods share it even if their minDomains or the values in their node selection differ.
        """
        try:
            selector = label_selector(spread.label_selector)
        except Invalid:
            selector = NOTHING
        keys = (key for key in spread.match_label_keys or () if key in pod.labels)
        selector = selector.with_requirements(*(Requirement(key, IN, (pod.labels[key],)) for key in keys))
        honors_affinity, honors_taints = spread.node_affinity_policy != "Ignore", spread.node_taints_policy == "Honor"
        node_filter = NodeFilter(
            rules.node_terms if honors_affinity and all(rules.node_terms) else None,
            rules.tolerations if honors_taints else None,
        )
        term_keys = (frozenset(requirement.key for requirement in term) for term in rules.node_terms)
        identity = honors_affinity, honors_taints, _drop_pairs(term_keys), _drop_pairs(rules.tolerations)
        namespaces, min_domains = frozenset([pod.namespace]), spread.min_domains or 0
        group = Group(SPREAD, spread.topology_key, namespaces, selector, spread.max_skew, min_domains, node_filter)
        return self._share(group, node_filter.tolerations, identity)

    def _get_term_group(self, rule: Rule, term: Term, pod: PodInfo, *, is_inverse: bool = False) -> Group:
        group = Group(rule, term.key, self._resolve_namespaces(term), term.selector, is_inverse=is_inverse)
        return self._share(group, tuple(pod.pod.spec.tolerations or ()))

    def _list_inverse_groups(self, pod: PodInfo) -> list[Group]:
        terms = get_valid_terms(pod).required_anti
        return [self._get_term_group(ANTI_AFFINITY, term, pod, is_inverse=True) for term in terms]

    def _share(self, group: Group, tolerations: tuple[Toleration, ...] | None, identity: Hashable = None) -> Group:
        """Return the group that equals this one, or else fill it in and keep it.

        It gets the domains of the pools whose taints `tolerations` tolerate, or of all pools if that is None.
        """
        expressions = frozenset(
            (found.key, found.operator, frozenset(found.values)) for found in group.selector.requirements
        )
        selection = group.namespaces, expressions, group.selector.nothing
        identity = group.rule, group.is_inverse, group.key, group.max_skew, selection, identity
        if (known := self._groups.get(identity)) is not None:
            return known
        self._groups[identity] = group
        self._created[group] = len(self._created), len(self._hostnames)
        if group.key != HOSTNAME:
            group.counts = dict.fromkeys(self._list_pool_domains(group.key, tolerations), 0)
            if not group.is_inverse:
                group.counts |= dict.fromkeys(self._list_node_domains(group.key, group.node_filter), 0)
        if group.is_inverse:
            self._inverse_index.add(group.selector, group)
        else:
            self._index.add(group.selector, group)
            self._counting.clear()
            group.add(self._locate_running_pods(group))
        return group

    # --- the cluster --------------------------------------------------------------------------------------------------

    def _list_pool_domains(self, key: str, tolerations: tuple[Toleration, ...] | None) -> set[str]:
        """Return the values of a label that pools could give their nodes, even in offerings that are not available."""
        domains: set[str] = set()
        for template in self._templates:
            catalog, declared = template.catalog, template.declared.get(key)
            if not catalog.types or (tolerations is not None and list_untolerated(template.taints, tolerations)):
                continue
            index = catalog.labels.get(key)
            if index is not None:
                domains.update(filter((declared or require_any(key)).allows, index.by_value))
            # Upstream also takes the values that NotIn excludes, if a type does not mention the label.
            if declared is not None and (not declared.is_open or index is None or index.listing != catalog.all):
                domains |= declared.values
        return domains

    def _list_node_domains(self, key: str, node_filter: NodeFilter) -> set[str]:
        domains: set[str] = set()
        for machine in self._machines:
            domain = machine.labels.get(key)
            if (
                domain is not None
                and domain not in domains
                and machine.node
                and self._passes(machine.node, node_filter)
            ):
                domains.add(domain)
        return domains

    def _passes(self, node: Node, node_filter: NodeFilter) -> bool:
        return node_filter == ALL_NODES or node_filter.matches(self._get_labels(node.name), node.taints)

    def _locate_running_pods(self, group: Group) -> Iterator[str]:
        """Yield the domain of each running pod that a group counts. Upstream counts all if it has no selector."""
        for namespace in group.namespaces:
            for pod in self._find_pods(namespace, EVERYTHING if group.selector.nothing else group.selector):
                node = self._nodes.get(pod.node_name)
                if node is None or not is_active(pod) or pod.key in self._waiting:
                    continue
                domain = node.labels.get(group.key, node.name if group.key == HOSTNAME else None)
                if domain is not None and self._passes(node, group.node_filter):
                    yield domain

    def _find_running_opponents(self, waiting: Iterable[PodInfo]) -> list[PodInfo]:
        """Return the pods with anti-affinity on the nodes where some pod's anti-affinity selects a waiting pod."""
        snapshot, columns = self._snapshot, self._snapshot.columns
        keys = {
            key
            for pod in waiting
            for key in columns.counters.terms_matching(pod, self._get_namespace_labels(pod.namespace))
            if role_of(key) == "required-anti"
        }
        rows = {row for key in keys for row in np.flatnonzero(columns[key]).tolist()}
        pods = (pod for row in rows for pod in snapshot.infos[row].pods if pod.shape.has_pod_affinity)
        return sorted((pod for pod in pods if pod.key not in self._waiting), key=lambda pod: (pod.namespace, pod.key))

    def _resolve_namespaces(self, term: Term) -> frozenset[str]:
        if term.namespace_selector.nothing:
            return term.namespaces
        matches = term.namespace_selector.matches
        return term.namespaces | {name for name in self._namespaces if matches(self._get_namespace_labels(name))}

    @cached_property
    def _namespaces(self) -> set[str]:
        """The names of all namespaces, including those of which the input has only pods."""
        named = {*map(namespace_of, self._snapshot.kind("Pod").values()), *(key.split("/")[0] for key in self._waiting)}
        return named | set(self._snapshot.kind("Namespace"))

    def _get_namespace_labels(self, name: str) -> Mapping[str, str]:
        namespace = self._snapshot.kind("Namespace").get(name)
        return {**(namespace.labels if namespace else {}), _NAME_LABEL: name}


def _drop_pairs(items: Iterable[Hashable]) -> frozenset[Hashable]:
    """Return the items that occur an odd number of times, since upstream's hash of a list combines them with XOR."""
    return frozenset(item for item, count in Counter(items).items() if count % 2)
