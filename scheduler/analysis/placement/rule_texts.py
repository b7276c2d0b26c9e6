"""Puts the record of a rule into words. The commands and the board all show these."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from scheduler.analysis.placement.rule_records import (
    AffinityRecord,
    NodeRuleRecord,
    Record,
    Replicas,
    SpreadRecord,
    TopologyRecord,
    list_topology_records,
)
from scheduler.analysis.placement.rule_trials import Outvote
from scheduler.analysis.room.omitted_needs import list_omitted_names
from scheduler.engine.controllers.deployments import REVISION
from scheduler.engine.explain.plugin_names import describe_plugin
from scheduler.engine.formatting import (
    capitalize,
    count,
    join_sentences,
    join_words,
    list_names,
    list_some,
    strip_markup,
)
from scheduler.engine.framework.node_labels import describe_node_selector
from scheduler.engine.framework.parties import PodGroup, name_nodes, name_object
from scheduler.engine.framework.short_labels import name_domain
from scheduler.engine.objects import Pod
from scheduler.engine.plugins.pod_topology_spread.constraints import SOFT, SYSTEM_DEFAULTS, default_constraints
from scheduler.engine.plugins.pod_topology_spread.fixes import TEMPLATE_HASH
from scheduler.engine.state.owners import controller_of
from scheduler.engine.state.state import SimulationState

_MAX_LISTED = 8
_SELECTS = "It selects only"


class Verdict(NamedTuple):
    """What a rule does, with names in backticks.

    It `is_notable` if the rule does not do what it says, or keeps a pod Pending.
    """

    subject: str
    verb: str
    outcome: str
    details: tuple[str, ...] = ()  # sentences
    reason: str = ""
    is_notable: bool = True

    @property
    def text(self) -> str:
        """The words that stand beside the rule, such as "no effect: there is one zone"."""
        return ": ".join(filter(None, (self.outcome, self.reason)))

    @property
    def clause(self) -> str:
        return " ".join(filter(None, (self.subject, self.verb, self.outcome))) + (self.reason and f", as {self.reason}")

    @property
    def brief(self) -> str:
        """The clause as a sentence that has no capital. Only the pods that it selects follow."""
        return join_sentences(f"{self.clause}.", *(text for text in self.details if text.startswith(_SELECTS)))

    @property
    def named_details(self) -> list[str]:
        """The details for a place where they do not follow the clause."""
        return [f"{capitalize(self.subject)}{text[2:]}" if text.startswith("It ") else text for text in self.details]

    @property
    def sentences(self) -> str:
        return join_sentences(f"{capitalize(self.clause)}.", *self.details)


def judge_rule(record: Record) -> Verdict:
    """Return what the rule does for the replicas. With a replay, this schedules them again without the rule."""
    subject, details = _name_rule(record), tuple(_list_details(record))
    if isinstance(record, AffinityRecord) and record.omitted:
        reason = f"the input omits {list_omitted_names(record.omitted)}"
        return Verdict(subject, "is", "not checked", reason=reason, is_notable=False)
    flaw = _describe_flaw(record) if record.flaw else ""
    if pod := record.held_pod:
        return Verdict(subject, "", f"keeps `{pod.name}` Pending", details, flaw)
    if record.has_no_effect:
        return Verdict(subject, "has", "no effect", reason=flaw)
    if flaw:
        return Verdict(subject, "", describe_inaction(record), tuple(_describe_side_effect(record)), flaw)
    if isinstance(record, AffinityRecord) and record.rule.repels and record.outside > 1:
        return Verdict(
            subject, "", f"does not apply to {count(record.outside, 'pod')}, whose nodes lack the label", details
        )
    if outvote := record.outvote:
        return Verdict(subject, "was", _describe_outvote(record, outvote), details)
    if record.breach:
        return Verdict(subject, "is", _describe_breach(record), (*details, *_explain_breach(record)))
    if rejection := record.rejection:
        nodes = name_nodes(record.replicas.cycle.snapshot, rejection.rows)
        outcome = f"keeps `{rejection.pod.name}` off {nodes}, but not alone"
        return Verdict(subject, "", outcome, details, is_notable=rejection.is_deciding)
    if isinstance(record, AffinityRecord) and record.missing:
        return Verdict(subject, "is", "met as far as it can be", details, _describe_limit(record), is_notable=False)
    return Verdict(subject, "is", _describe_success(record), details, is_notable=False)


def is_worth_a_sentence(record: Record) -> bool:
    """Return whether the rule belongs in running text. A plain selection of nodes that holds is only a filter."""
    if not (isinstance(record, NodeRuleRecord) and record.rule.is_required):
        return True
    return bool(record.breach or record.rule.selector.terms[1:])


def encode_record(record: Record) -> dict[str, Any]:
    """Return the record for a JSON report."""
    verdict = judge_rule(record)
    return {
        "rule": strip_markup(verdict.subject.removeprefix("its ")),
        "text": strip_markup(verdict.text),
        "changed_cycles": record.changed,
    }


def describe_misdirected_rules(state: SimulationState, pods: Sequence[Pod]) -> Iterator[str]:
    """Yield a sentence for each spread rule that misses these replicas, and each anti-affinity that selects no pod."""
    if not (pods[-1].spec.affinity or pods[-1].spec.topology_spread_constraints):
        return
    for record in list_topology_records(Replicas(state, pods)):
        if record.rule.repels and not record.selects_own and _is_misdirected(record):
            yield Verdict(_name_rule(record), "", describe_inaction(record), reason=_describe_flaw(record)).sentences


def _is_misdirected(record: SpreadRecord | AffinityRecord) -> bool:
    """An anti-affinity may be meant for the pods of other namespaces or revisions, or for some that do not run now."""
    if record.flaw not in ("no-selector", "not-own", "no-pod"):
        return False
    if isinstance(record, SpreadRecord):
        return True
    rule, state, namespace = record.rule, record.replicas.state, record.replicas.sample.namespace
    stated = rule.affinity_term
    if stated.namespaces or stated.namespace_selector is not None or stated.mismatch_label_keys:
        return False
    return not any(rule.term.selector.matches(pod.labels) for pod in state.list_namespace("Pod", namespace))


def _name_rule(record: Record) -> str:
    strength = "required" if record.rule.is_required else "preferred"
    if isinstance(record, NodeRuleRecord):
        kind = record.rule.kind if record.rule.kind == "nodeSelector" else f"{strength} node affinity"
        return f"its {kind} ({describe_node_selector(record.rule.selector)})"
    rule = record.rule
    if isinstance(record, SpreadRecord):
        return f"its {rule.name} (maxSkew {rule.max_skew}, {rule.stated.when_unsatisfiable})"
    selector = f" (`{rule.term.selector}`)" if rule.term.selector.requirements else ""
    return f"its {strength} {rule.kind}{selector} over `{rule.term.key}`"


def _count_domains(record: TopologyRecord) -> str:
    key, number = record.rule.term.key, len(record.domains)
    noun = name_domain(key)
    words = count(number, noun) if noun in ("node", "zone", "region") else f"{count(number, 'value')} of `{key}`"
    return {0: f"no{words[1:]}", 1: f"one{words[1:]}"}.get(number, words)


def _describe_limit(record: TopologyRecord) -> str:
    """Say why the rule has no more domains."""
    domains, replicas = _count_domains(record), record.replicas
    match record.limit:
        case "selection":
            spec, key = replicas.sample.pod.spec, record.rule.term.key
            has_affinity = spec.affinity and spec.affinity.node_affinity and spec.affinity.node_affinity.required
            is_affinity = has_affinity and key not in (spec.node_selector or ())
            return f"its {'node affinity' if is_affinity else 'nodeSelector'} allows {domains}"
        case "taints":
            return f"taints or cordons leave {domains}"
        case "other-label":
            labels = list_names(record.other_labels)
            return f"it skips nodes without {labels}, which another constraint names, and that leaves {domains}"
        case "label":
            verb = "lacks" if record.unlabeled.sum() == 1 else "lack"
            return f"{name_nodes(replicas.cycle.snapshot, record.unlabeled)} {verb} the label, which leaves {domains}"
    return f"there {'is' if len(record.domains) == 1 else 'are'} {domains}"


def _describe_flaw(record: Record) -> str:
    match record.flaw:
        case "disabled":
            return f"its profile has no {record.plugins[0]} {'filter' if record.rule.is_required else 'score'}"
        case "no-label":
            return "no node has that label"
        case "no-selector":
            return "it has no labelSelector"
        case "no-node":
            return "no node matches"
        case "all-nodes":
            return "every node matches" if record.rule.is_required else "every node that its pods can use matches"
    if isinstance(record, NodeRuleRecord):
        if (record.matching & record.replicas.selected).any():
            return "the nodes that match are tainted or cordoned"
        return "its nodeSelector or required node affinity excludes the nodes that match"
    if record.flaw == "not-own":
        return f"its selector `{record.rule.term.selector}` does not match these pods"
    return _describe_absence(record) if record.flaw == "no-pod" else _describe_limit(record)


def _describe_absence(record: TopologyRecord) -> str:
    term = record.rule.term
    where = f" in {list_names(sorted(term.namespaces))}" if term.namespace_selector.nothing else ""
    return f"its selector matches no running pod{where}"


def describe_inaction(record: Record) -> str:
    """Say what a rule with a flaw does not do. Unlike "no effect", this needs no trial."""
    if isinstance(record, SpreadRecord):
        return "does not spread its pods"
    return "rules out no node" if record.rule.is_required else "favors no node"


def _describe_side_effect(record: Record) -> Iterator[str]:
    """Yield what a spread constraint that spreads nothing has changed all the same."""
    if not (isinstance(record, SpreadRecord) and record.changed):
        return
    pod, snapshot = record.replicas.sample.pod, record.replicas.cycle.snapshot
    cycles = _format_cycles(record, record.changed)
    if record.unlabeled.any() and record.usable_domains:
        yield "It rejects nodes without the label." if record.rule.is_required else "It ranks unlabeled nodes last."
    elif len(pod.spec.topology_spread_constraints or ()) == 1 and default_constraints(
        snapshot, pod, SYSTEM_DEFAULTS, SOFT
    ):
        yield f"It turns off the default spreading, and changed the choice in {cycles}."
    else:
        yield f"It changed the choice in {cycles}."


def _format_cycles(record: Record, number: int) -> str:
    total = len(record.replicas.replay.turns) if record.replicas.replay else 0
    return "its cycle" if total == 1 else f"{number:,} of {total:,} cycles"


def _describe_outvote(record: Record, outvote: Outvote) -> str:
    (winners, opponent), cycles = outvote.defeat, _format_cycles(record, outvote.cycles)
    if opponent:
        return f"canceled by {describe_plugin(opponent)} in {cycles}"
    names = ["another rule" if name in record.plugins else describe_plugin(name) for name in winners]
    return f"outvoted by {join_words(names) or 'a tie-break'} in {cycles}"


def _describe_breach(record: Record) -> str:
    if isinstance(record, SpreadRecord):
        return f"exceeded, with a skew of {record.skew:,}"
    total = len(record.replicas.placed)
    return f"not met for {record.breach:,} of {total:,} pods" if total > 1 else "not met"


def _explain_breach(record: Record) -> Iterator[str]:
    """Yield how a rule that no score has outvoted can be unmet."""
    if record.rule.is_required:
        yield "It is checked only when a pod is scheduled."
    elif record.replicas.is_replay_exact:
        yield "No node that passed the filters would have met it better."
    else:
        yield "It is a score, not a requirement."
    if isinstance(record, SpreadRecord) and _counts_old_revisions(record):
        yield "In a rolling update, it counts the old pods too."


def _counts_old_revisions(record: SpreadRecord) -> bool:
    """Return whether the pods' Deployment has had an earlier revision, and the rule selects pods of any revision."""
    owner = controller_of(record.replicas.sample.pod)
    if not owner or owner[0] != "ReplicaSet" or TEMPLATE_HASH in record.rule.selected_keys:
        return False
    replica_set = record.replicas.state.cluster.get(*owner)
    return replica_set is not None and replica_set.annotations.get(REVISION, "1") != "1"


def _describe_success(record: Record) -> str:
    if record.changed:
        return f"met, and changed the choice in {_format_cycles(record, record.changed)}"
    return "met" if record.changed is None else "met, but changed no choice"


def _list_details(record: Record) -> Iterator[str]:
    """Yield whom the rule selects, and how it counts."""
    if isinstance(record, NodeRuleRecord):
        if record.rule.selector.terms[1:]:
            yield "Its nodeSelectorTerms are alternatives: one is enough."
    elif isinstance(record, SpreadRecord):
        if not record.flaw:
            yield _describe_counts(record)
    elif record.others and not record.selects_own:
        apart = ", so it does not keep these pods apart" if record.rule.repels and record.replicas.placed[1:] else ""
        yield f"{_SELECTS} {list_some(map(_name_group, record.others))}{apart}."
    elif record.others:
        yield f"It also selects {list_some(map(_name_group, record.others))}."
    elif not (record.selects_own or record.flaw):
        yield f"{capitalize(_describe_absence(record))}."
    elif record.spreads_own and record.held_pod and all(record.domains.values()):
        yield f"It allows one pod for each value, and {_describe_limit(record)}."


def _name_group(group: PodGroup) -> str:
    return f"terminating {name_object(group.key)}" if group.pods[0].is_terminating else name_object(group.key)


def _describe_counts(record: SpreadRecord) -> str:
    ranked = sorted(record.domains.items(), key=lambda item: (-item[1], item[0]))
    text = f"It counts {list_some((f'{pods:,} in `{domain}`' for domain, pods in ranked), _MAX_LISTED)}"
    if record.lacks_domains:
        text += f", in fewer domains than its minDomains ({record.constraint.min_domains})"
    others = sum(record.domains.values()) - record.own.total()
    if others > 0:
        text += f", with {count(others, 'other pod')} that its selector matches"
    return f"{text}." if record.limit == "cluster" else f"{text}. {capitalize(_describe_limit(record))}."
