"""Keeps one record for each rule of a group of replicas: whom it selects, its domains, and whether it is met.

Each part is computed when it is first read. Only `changed`, `outvote`, `held_pod` and `rejection` schedule pods.
"""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Literal, NamedTuple, cast

import numpy as np

from scheduler.analysis.placement.replay import Replay
from scheduler.analysis.placement.rule_trials import Outvote, count_changed_choices, find_outvote, is_held_by
from scheduler.analysis.placement.rules import NodeRule, Rule, StatedRule, list_node_rules, list_rules
from scheduler.analysis.placement.turns import NODE_AFFINITY_PLUGINS, POD_AFFINITY_PLUGINS
from scheduler.analysis.room.omitted_needs import list_omitted_targets
from scheduler.analysis.workloads.summaries import list_pending_pods
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.cluster.selection import affinity_matches, find_tolerated_nodes, selector_matches
from scheduler.engine.cycle.schedule_one import Cycle
from scheduler.engine.errors import Invalid, PluginError, Refused
from scheduler.engine.explain.pending.narrowing import Narrowing, narrow_nodes
from scheduler.engine.framework import BoolArray, Int64Array, ReasonCode, failures
from scheduler.engine.framework.parties import PodGroup, group_pods, iter_pods
from scheduler.engine.framework.sampling import feasible_nodes_to_find
from scheduler.engine.objects import ObjectKey, Pod
from scheduler.engine.plugins.inter_pod_affinity.domains import get_term_counter, sum_by_domain
from scheduler.engine.plugins.pod_topology_spread.constraints import (
    HARD,
    SOFT,
    Constraint,
    counted_rows,
    counter_of,
    keys_of,
    own_constraints,
)
from scheduler.engine.plugins.pod_topology_spread.topology import count_pods_by_constraint
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import has_matching_profile
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.taints import UNSCHEDULABLE_TAINT, is_tolerated

type Flaw = Literal[
    "", "disabled", "no-label", "no-selector", "not-own", "no-pod", "one-domain", "no-node", "closed-nodes", "all-nodes"
]
"""Why a rule cannot tell one node from another for these pods, or ""."""

type Limit = Literal["cluster", "label", "other-label", "selection", "taints"]
"""Why a rule has no more domains: the cluster has none, nodes lack its label or that of another constraint, the pods
select no others, or those are tainted or cordoned."""

_MAX_SEARCHED_NODES = 50


class Rejection(NamedTuple):
    """The nodes that a rule closes to a Pending pod. It `is_deciding` if the pod's cause is about them."""

    pod: Pod
    rows: BoolArray
    is_deciding: bool


class Replicas:
    """The pods whose rules are judged. The last one states the rules, and `replay` is that of the placed ones."""

    def __init__(self, state: SimulationState, pods: Sequence[Pod], replay: Replay | None = None) -> None:
        self.state, self.replay = cast(Simulation, state), replay if replay and replay.turns else None
        self.sample = PodInfo(state.adapt_pod(pods[-1]))
        self.placed = [pod for pod in pods if pod.node_name]

    @cached_property
    def cycle(self) -> Cycle:
        """An attempt that has not started, on the cluster with these pods."""
        return self.state.new_cycle(self.sample.pod)

    @cached_property
    def pods_by_row(self) -> Int64Array:
        snapshot = self.cycle.snapshot
        rows = [snapshot.row_of[pod.node_name] for pod in self.placed if pod.node_name in snapshot.row_of]
        return np.bincount(np.array(rows, np.int64), minlength=len(snapshot))

    @cached_property
    def selected(self) -> BoolArray:
        """A mask of the nodes that their nodeSelector and required node affinity allow, or that have one of them."""
        allowed = affinity_matches(self.cycle.snapshot.columns.all_nodes, self.sample.shape.required_node_affinity)
        return allowed | (self.pods_by_row > 0)

    @cached_property
    def usable(self) -> BoolArray:
        """A mask of the `selected` nodes that no taint or cordon closes to them, or that have one of them."""
        columns, tolerations = self.cycle.snapshot.columns, self.sample.pod.spec.tolerations or ()
        is_open = find_tolerated_nodes(columns.all_nodes, tolerations)
        if not is_tolerated(UNSCHEDULABLE_TAINT, tolerations):
            is_open = is_open & ~np.array(columns[("unschedulable",)], np.bool_)
        return (self.selected & is_open) | (self.pods_by_row > 0)

    @cached_property
    def waiting(self) -> Pod | None:
        """A Pending pod of the same controller."""
        if not self.sample.pod.node_name:
            return self.sample.pod
        owner = controller_of(self.sample.pod)
        return (
            next((pod for pod in list_pending_pods(self.state) if controller_of(pod) == owner), None) if owner else None
        )

    @cached_property
    def narrowing(self) -> Narrowing | None:
        """What rejects the `waiting` pod, or None unless every node does."""
        if (pod := self.waiting) and has_matching_profile(self.state, pod):
            with suppress(PluginError):
                cycle = self.state.new_cycle(pod, all_nodes=True).run_filters()
                if len(cycle.snapshot) and not (len(cycle.feasible) or cycle.pre_filter_status.is_rejected):
                    return narrow_nodes(cycle)
        return None

    @cached_property
    def is_replay_exact(self) -> bool:
        """Whether the replay has every pod's cycle as it was, as far as the input can tell."""
        replay, cycle = self.replay, self.cycle
        if not replay or replay.differing or replay.omitted or replay.keeps_later_pods:
            return False
        scored = feasible_nodes_to_find(cycle.profile.percentage_of_nodes_to_score, len(cycle.snapshot))
        is_whole = len(replay.turns) == len(self.placed) and not any(turn.victims for turn in replay.turns)
        return is_whole and scored >= len(cycle.snapshot)


class RuleRecord[R: StatedRule](ABC):
    """What one rule does for these replicas."""

    plugins: Sequence[str]  # the names that its plugin has in any version

    def __init__(self, replicas: Replicas, rule: R) -> None:
        self.replicas, self.rule = replicas, rule

    @property
    @abstractmethod
    def breach(self) -> int:
        """How far the pods are from the rule. It is 0 if the rule is met."""

    @abstractmethod
    def _find_flaw(self) -> Flaw: ...

    @abstractmethod
    def _rank_nodes(self, cycle: Cycle) -> Int64Array:
        """Return a number for each node. As a preference, the rule wants the lowest."""

    @abstractmethod
    def _find_rejected(self, constraints: Sequence[failures.Constraint]) -> BoolArray:
        """Return a mask of the nodes that the rule rejects, given all that rejects a pod which has it."""

    @cached_property
    def flaw(self) -> Flaw:
        state, pod = self.replicas.state, self.replicas.sample.pod
        if has_matching_profile(state, pod) and not state.settings.behavior.is_classic:
            enabled = state.get_profile(pod).enabled("filter" if self.rule.is_required else "score")
            if self.plugins[0] not in enabled:
                return "disabled"
        return self._find_flaw()

    @property
    def binds_others(self) -> bool:
        """Whether the rule can also decide the nodes of pods that do not have it."""
        return False

    @cached_property
    def changed(self) -> int | None:
        """The number of cycles whose best nodes are others without the rule, or None if that is unknown."""
        replicas = self.replicas
        with suppress(Refused, PluginError):
            if replicas.replay and (changed := count_changed_choices(replicas.state, replicas.replay, self.rule)):
                return changed
            pods = map(replicas.state.adapt_pod, replicas.placed)
            if replicas.is_replay_exact and all(self.rule.remove_from(pod) != pod for pod in pods):
                return 0
        return None

    @cached_property
    def outvote(self) -> Outvote | None:
        """What overruled the rule, if it is a preference that is not met."""
        replicas = self.replicas
        if self.rule.is_required or not replicas.replay or not self.breach:
            return None
        return find_outvote(replicas.state, replicas.replay, self.plugins, self._rank_nodes)

    @cached_property
    def held_pod(self) -> Pod | None:
        """A Pending replica that would fit a node without the rule."""
        replicas = self.replicas
        if self.rule.is_required and (pod := replicas.waiting) and has_matching_profile(replicas.state, pod):
            with suppress(PluginError):
                return pod if is_held_by(replicas.state, pod, replicas.placed, self.rule) else None
        return None

    @cached_property
    def rejection(self) -> Rejection | None:
        """The nodes that the rule closes to a Pending replica which fits nowhere, whatever else closes them."""
        replicas = self.replicas
        if not (self.rule.is_required and (pod := replicas.waiting) and (narrowing := replicas.narrowing)):
            return None
        adapted, rows = replicas.state.adapt_pod(pod), self._find_rejected(narrowing.constraints)
        if self.rule.remove_from(adapted) == adapted or not rows.any():
            return None
        deciding = rows & narrowing.rows
        return Rejection(pod, deciding, True) if deciding.any() else Rejection(pod, rows, False)

    def _join_rows(self, constraints: Iterable[failures.Constraint]) -> BoolArray:
        none = np.zeros(len(self.replicas.cycle.snapshot), np.bool_)
        return np.asarray(np.logical_or.reduce([none, *(constraint.rows for constraint in constraints)]))

    @property
    def has_no_effect(self) -> bool:
        """Whether the rule has a flaw, and the trial shows that no pod would be placed otherwise without it."""
        may_hold = self.rule.is_required and self.replicas.waiting
        return bool(self.flaw) and not may_hold and not self.binds_others and self.changed == 0


class NodeRuleRecord(RuleRecord[NodeRule]):
    plugins = NODE_AFFINITY_PLUGINS

    @cached_property
    def matching(self) -> BoolArray:
        return selector_matches(self.replicas.cycle.snapshot.columns.all_nodes, self.rule.selector)

    @property
    def breach(self) -> int:
        return int(self.replicas.pods_by_row[~self.matching].sum())

    def _find_flaw(self) -> Flaw:
        if self.rule.is_required:
            return "all-nodes" if self.matching.all() else ""
        if not self.matching.any():
            return "no-node"
        usable = self.matching[self.replicas.usable]
        return "closed-nodes" if not usable.any() else "all-nodes" if usable.all() else ""

    def _rank_nodes(self, cycle: Cycle) -> Int64Array:
        return (~selector_matches(cycle.snapshot.columns.all_nodes, self.rule.selector)).astype(np.int64)

    def _find_rejected(self, constraints: Sequence[failures.Constraint]) -> BoolArray:
        return ~self.matching


class TopologyRecord(RuleRecord[Rule]):
    """The record of a rule that counts pods by the values of a node label, its domains."""

    @property
    @abstractmethod
    def domains(self) -> Mapping[str, int]:
        """The pods that it selects in each domain that counts."""

    @cached_property
    def selects_own(self) -> bool:
        return self.rule.term.matches(self.replicas.sample)

    @cached_property
    def own(self) -> Counter[str]:
        """The replicas in each domain that has one."""
        return +Counter(self._sum_by_value(self.replicas.pods_by_row, self.replicas.pods_by_row > 0))

    @cached_property
    def usable_domains(self) -> Collection[str]:
        return self._list_values(self.replicas.usable)

    @cached_property
    def unlabeled(self) -> BoolArray:
        """A mask of the usable nodes that lack its label."""
        return self.replicas.usable & (self._numbers == 0)

    @property
    def spreads_own(self) -> bool:
        """Whether it asks that the replicas keep away from one another."""
        return self.rule.repels and self.selects_own

    @property
    def is_own_uneven(self) -> bool:
        """Whether it `spreads_own`, and the replicas alone are further from even than it allows."""
        if not self.spreads_own or max(self.own.values(), default=0) <= self.rule.max_skew:
            return False
        counted = self.usable_domains if len(self.usable_domains) > 1 else self._list_values(self.replicas.selected)
        return self._measure_skew({domain: self.own[domain] for domain in counted}) > self.rule.max_skew

    @property
    def is_too_close(self) -> bool:
        """Whether the replicas are spread less than it asks."""
        return self.is_own_uneven and bool(self.limit == "taints" if self.flaw else self.breach)

    @property
    def skew(self) -> int:
        return self._measure_skew(self.domains)

    def _measure_skew(self, counts: Mapping[str, int]) -> int:
        return max(counts.values(), default=0) - min(counts.values(), default=0)

    @cached_property
    def limit(self) -> Limit:
        pod, key = self.replicas.sample, self.rule.term.key
        terms = affinity.terms if (affinity := pod.shape.required_node_affinity.affinity) else ()
        selectors = pod.shape.required_node_affinity.labels, *(term.labels for term in terms[:1] if not terms[1:])
        parts = (part for selector in selectors for part in selector.requirements if part.key == key)
        if any(part.is_positive and len(part.values) == len(self.domains) for part in parts):
            return "selection"
        if len(self.domains) < len(self.usable_domains) and self.other_labels:
            return "other-label"
        if len(self.domains) < len(self._list_values(self.replicas.selected)):
            return "taints"
        if len(self.domains) < len(self._list_values(self._numbers > 0)):
            return "selection"
        return "label" if self.unlabeled.any() else "cluster"

    @property
    def other_labels(self) -> list[str]:
        """The other labels that a node needs in order to count, and that a usable one lacks."""
        return []

    @property
    def _numbers(self) -> Int64Array:
        """The number of each node's value of the label, which is 0 for none."""
        return np.asarray(self.replicas.cycle.snapshot.columns.label(self.rule.term.key)[0], np.int64)

    def _list_values(self, rows: BoolArray) -> Collection[str]:
        return self._sum_by_value(self._numbers, rows).keys()

    def _sum_by_value(self, amounts: Int64Array, rows: BoolArray) -> dict[str, int]:
        """Sum the nodes' amounts by their value of the label, for the values that one of `rows` has."""
        numbers, vocabulary = self.replicas.cycle.snapshot.columns.label(self.rule.term.key)
        sums = np.bincount(numbers, amounts).astype(np.int64).tolist()
        return {vocabulary.values[one] or "": sums[one] for one in np.unique(numbers[rows]).tolist() if one}


class SpreadRecord(TopologyRecord):
    plugins = ("PodTopologySpread",)

    @cached_property
    def _peers(self) -> Sequence[Constraint]:
        return own_constraints(self.replicas.sample, HARD if self.rule.is_required else SOFT)

    @cached_property
    def constraint(self) -> Constraint:
        return next(peer for peer in self._peers if peer.key == self.rule.term.key)

    @cached_property
    def selects_own(self) -> bool:
        sample = self.replicas.sample
        return bool(self.constraint.counts(sample.namespace, sample))

    @cached_property
    def domains(self) -> Mapping[str, int]:
        """A filter also counts the domains in which no pod can run. A score compares only the others."""
        counts = count_pods_by_constraint(self.replicas.cycle, HARD if self.rule.is_required else SOFT)
        counted = counts.get(self.rule.term.key, {})
        return {name: pods for name, pods in counted.items() if self.rule.is_required or name in self.usable_domains}

    @property
    def other_labels(self) -> list[str]:
        columns, usable = self.replicas.cycle.snapshot.columns, self.replicas.usable
        return [
            key for key in keys_of(self._peers) if key != self.rule.term.key and not columns.label(key)[0][usable].all()
        ]

    @property
    def lacks_domains(self) -> bool:
        """Whether there are fewer domains than its minDomains. The scheduler then takes 0 for the minimum."""
        return self.rule.is_required and len(self.domains) < self.constraint.min_domains > 1

    def _measure_skew(self, counts: Mapping[str, int]) -> int:
        return max(counts.values(), default=0) if self.lacks_domains else super()._measure_skew(counts)

    @property
    def breach(self) -> int:
        return max(self.skew - self.rule.max_skew, 0)

    def _find_flaw(self) -> Flaw:
        if not self._numbers.any():
            return "no-label"
        if not self.selects_own:
            return "not-own" if self.constraint.selector.requirements else "no-selector"
        return "one-domain" if len(self.domains) < 2 and not self.lacks_domains else ""

    def _rank_nodes(self, cycle: Cycle) -> Int64Array:
        columns, rule = cycle.snapshot.columns, self.constraint
        sums = columns.domains.sums(counter_of(cycle, rule), rule.key, counted_rows(cycle, rule, keys_of(self._peers)))
        numbers = columns.label(rule.key)[0]
        return np.where(numbers > 0, sums[numbers], np.iinfo(np.int64).max)

    def _find_rejected(self, constraints: Sequence[failures.Constraint]) -> BoolArray:
        codes = ReasonCode.TOPOLOGY_SPREAD, ReasonCode.MISSING_TOPOLOGY_LABEL
        spreads = (one for one in constraints if one.reason.code in codes)
        return self._join_rows(one for one in spreads if not one.subject or one.subject.rule.key == self.rule.term.key)


class AffinityRecord(TopologyRecord):
    """The record of a pod affinity or anti-affinity term."""

    plugins = POD_AFFINITY_PLUGINS

    @cached_property
    def omitted(self) -> list[ObjectKey]:
        """What the input lacks to tell which pods it selects."""
        return list(list_omitted_targets(self.replicas.state, self.replicas.sample.pod, self.rule.affinity_term))

    @cached_property
    def _matches(self) -> Int64Array:
        cycle = self.replicas.cycle
        return cycle.snapshot.columns[get_term_counter(cycle, self.rule.term)]

    @cached_property
    def _others_by_row(self) -> Int64Array:
        return np.maximum(self._matches - self.selects_own * self.replicas.pods_by_row, 0)

    @cached_property
    def others(self) -> list[PodGroup]:
        """Some of the workloads of the running pods that it selects besides the replicas, the largest first."""
        snapshot, own = self.replicas.cycle.snapshot, {pod.key for pod in self.replicas.placed}
        pods = iter_pods(snapshot, np.flatnonzero(self._others_by_row)[:_MAX_SEARCHED_NODES])
        selected = ((info.pod, info.key not in own and self.rule.term.matches(info)) for info in pods)
        return group_pods(snapshot, selected)

    @cached_property
    def domains(self) -> Mapping[str, int]:
        return self._sum_by_value(self._matches, self.replicas.usable)

    @property
    def binds_others(self) -> bool:
        waiting = (PodInfo(pod) for pod in list_pending_pods(self.replicas.state))
        return bool(self.omitted or self._others_by_row.any()) or any(map(self.rule.term.matches, waiting))

    @property
    def outside(self) -> int:
        """The number of replicas on nodes that lack its label."""
        return int(self.replicas.pods_by_row[self.unlabeled].sum())

    @cached_property
    def missing(self) -> int:
        """The number of replicas that share a domain with a pod that they avoid, or with none that they seek."""
        if self.rule.repels:
            return sum(pods for domain, pods in self.own.items() if self.domains[domain] > self.selects_own)
        others = self._sum_by_value(self._others_by_row, self.replicas.usable)
        beside = sum(pods for domain, pods in self.own.items() if others[domain])
        if self.selects_own and not self._others_by_row.any():
            beside = max(self.own.values(), default=0)
        return len(self.replicas.placed) - beside

    @property
    def breach(self) -> int:
        """Replicas that outnumber the domains meet a preferred anti-affinity as well as they can if they are even."""
        is_even = self.spreads_own and not self.rule.is_required and self.skew <= 1
        return 0 if is_even and min(self.domains.values(), default=0) else self.missing

    def _find_flaw(self) -> Flaw:
        if self.omitted or (self.rule.is_required and not self.rule.repels):  # such an affinity rejects every node
            return ""
        if not self._numbers.any():
            return "no-label"
        if self.rule.term.selector.nothing:
            return "no-selector"
        if not (self.selects_own or self._matches.any()):
            return "no-pod"
        return "one-domain" if len(self.domains) < 2 and not (self.rule.is_required or self.unlabeled.any()) else ""

    def _rank_nodes(self, cycle: Cycle) -> Int64Array:
        columns, term = cycle.snapshot.columns, self.rule.term
        matches = sum_by_domain(columns, term.key, get_term_counter(cycle, term))[columns.label(term.key)[0]]
        return matches if self.rule.repels else (matches == 0).astype(np.int64)

    def _find_rejected(self, constraints: Sequence[failures.Constraint]) -> BoolArray:
        code = ReasonCode.POD_ANTI_AFFINITY if self.rule.repels else ReasonCode.POD_AFFINITY
        terms = (one for one in constraints if one.reason.code is code)
        return self._join_rows(one for one in terms if one.subject in (None, self.rule.term))


type Record = SpreadRecord | AffinityRecord | NodeRuleRecord


def list_topology_records(replicas: Replicas) -> Iterator[SpreadRecord | AffinityRecord]:
    """Yield the records of the spread constraints, and of the pod affinity and anti-affinity terms."""
    with suppress(Invalid):
        for action in (HARD, SOFT):
            own_constraints(replicas.sample, action)  # no record is made if one of them is invalid
        for rule in list_rules(replicas.sample, replicas.state.cluster.objects.get("Namespace", {})):
            yield SpreadRecord(replicas, rule) if rule.kind == "spread" else AffinityRecord(replicas, rule)


def list_records(replicas: Replicas) -> list[Record]:
    """Return the record of each rule: those about other pods, and then those about nodes."""
    about_nodes = (NodeRuleRecord(replicas, rule) for rule in list_node_rules(replicas.sample.pod))
    return [*list_topology_records(replicas), *about_nodes]
