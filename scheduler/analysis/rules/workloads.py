"""Builds the list of rules of a workload or a bare pod, from its kind, templates, budgets and claims."""

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple, cast

import msgspec
from msgspec.structs import replace

from scheduler.analysis.nodes.node_bricks import shorten_key
from scheduler.analysis.rules.claims import add_claim_status, read_own_claims
from scheduler.analysis.rules.limit_ranges import add_default_requests, read_request_source
from scheduler.analysis.rules.pods import (
    CLAIM,
    INVALID_REQUESTS,
    KIND,
    REQUESTS,
    REQUIRES,
    SUBSET,
    PodLabel,
    Rule,
    read_node_terms,
    read_pod_rules,
    read_tolerations,
)
from scheduler.analysis.rules.spread import count_spread, describe_spread
from scheduler.analysis.rules.strategies import read_strategy
from scheduler.engine.admission.new_pods import LIMIT_RANGER
from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count, format_resource
from scheduler.engine.framework.short_labels import abbreviate_key
from scheduler.engine.objects import (
    KubernetesObject,
    LimitRange,
    NodeSelectorTerm,
    Pod,
    PodDisruptionBudget,
    PriorityClass,
    Toleration,
    UnitedDeployment,
    Workload,
    api_kind,
    uniteddeployment,
)
from scheduler.engine.objects.base import ObjectMeta, get_controller, read_field
from scheduler.engine.objects.pods import is_active, is_static
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.disruption import KIND as BUDGET
from scheduler.engine.state.disruption import count_covered_replicas, get_current_status
from scheduler.engine.state.families import Family
from scheduler.engine.state.owners import controller_of
from scheduler.engine.values.requests import MEMORY
from scheduler.engine.workloads.daemon_template import get_target_node


class _StatedRules(NamedTuple):
    """What a family's own objects say."""

    rules: list[Rule]
    sample: Pod | None  # a pod that has the labels of the others, made from the template if there is none
    pods: list[Pod]  # the active ones
    priority_class: str = ""  # that the rules name
    subsets: Sequence[str] = ()
    model: Pod | None = None  # made from the template
    updated: Workload | uniteddeployment.UnitedDeployment | None = None  # the owner, if it may state a strategy


def list_rules(state: Simulation, family: Family, *, with_statuses: bool = True) -> list[Rule]:
    """Return the kind, the requests if they are known, and then the other rules, each with its status in this state.

    Without statuses, they depend only on the family, the budgets, the LimitRanges and the priority classes.
    """
    stated, sample, pods, priority_class, _, model, updated = family.recall(_read_stated)
    kind = "Static pod" if family.key[0] == "Pod" and any(map(is_static, pods)) else api_kind(family.key[0])
    rules = [Rule(KIND, kind)]
    if kind == "DaemonSet" and with_statuses:
        # In a surge, a node has two pods.
        nodes = {pod.node_name or get_target_node(msgspec.to_builtins(pod.spec)) for pod in pods}
        is_everywhere = len(nodes) >= len(state.cluster.objects.get("Node", ()))
        rules.append(Rule(KIND, "one on each node" if is_everywhere else "one on each eligible node"))
    if kind == "Job" and isinstance(job := family.members.get(family.key), Workload):
        rules += _read_completions(job)
    if sample is None:
        return rules + stated
    if not pods:
        ranges = state.list_namespace("LimitRange", sample.namespace) if "LimitRange" in state.cluster.objects else []
        rules += family.recall(partial(_read_template_requests, sample, ranges), ranges, REQUESTS)
    spread = count_spread(state, family, model or sample, pods, stated) if with_statuses else {}
    for rule in stated:
        if rule.label == "priority" and _is_default_class(state, priority_class):
            continue
        if rule.spread and with_statuses:
            key, counts = rule.spread.topology_key, spread.get(rule.spread.when_unsatisfiable, {})
            rule = rule._replace(status=describe_spread(key, counts.get(key, {})))
        elif rule.label == CLAIM and with_statuses:
            rule = add_claim_status(state, rule, sample.namespace, pods)
        rules.append(rule)
    if updated:
        has_gate = state.settings.behavior.stateful_set_max_unavailable
        rules += family.recall(lambda _: read_strategy(family.key[0], updated, has_gate=has_gate), has_gate, Workload)
    return rules + _read_budgets(state, sample, with_statuses=with_statuses)


def have_rules_changed(before: Family, after: Family) -> bool:
    """Return whether a workload states other rules than it did, apart from its requests."""
    old, new = (
        {rule[:2] for rule in one.recall(_read_stated).rules if rule.label not in (REQUESTS, KIND)}
        for one in (before, after)
    )
    return old != new


def list_selected_labels(families: Iterable[Family]) -> set[PodLabel]:
    """Return the pod labels that these workloads' affinity rules name."""
    return {label for family in families for rule in family.recall(_read_stated).rules for label in rule.pod_labels}


def read_selected_labels(family: Family, selected: Container[PodLabel]) -> list[Rule]:
    """Return a rule with those of the labels that its pods have, unless they only repeat the workload's name."""
    stated = family.recall(_read_stated)
    labels = sorted(pod.labels.items()) if (pod := stated.model or stated.sample) else []
    labels = [(key, value) for key, value in labels if (key, value) in selected or (key, None) in selected]
    telling = [f"{abbreviate_key(key)}={value}" for key, value in labels if value != family.key[2]]
    return [Rule("is labelled", ", ".join(telling))] if telling else []


def list_subset_names(family: Family) -> Sequence[str]:
    """Return the subsets that a UnitedDeployment's rules have, in their order."""
    return family.recall(_read_stated).subsets


def _read_completions(job: Workload) -> list[Rule]:
    """Return how many pods a Job needs to succeed and runs at once, unless it has just one."""
    completions, parallelism = job.spec.completions, 1 if job.spec.parallelism is None else job.spec.parallelism
    if completions in (None, 1) and parallelism == 1:
        return []
    needed = "" if completions is None else f"{count(completions, 'completion')}, "
    return [Rule("", f"{needed}parallelism {parallelism:,}")]


def _is_default_class(state: Simulation, name: str) -> bool:
    found = state.cluster.get("PriorityClass", "", name)
    return isinstance(found, PriorityClass) and bool(found.global_default)


def _read_stated(family: Family) -> _StatedRules:
    pods = list(filter(is_active, family.pods))
    owners = _list_highest_members(family, pods)
    owner = owners[0] if owners else None
    spec = owner.spec if isinstance(owner, Workload) else None
    template = spec.template if spec else None
    if united := _decode_united(owner):
        template = read_field(united.template.get("spec"), dict[str, Any], {}).get("template")
    model = _read_template(template, family.key[1], pods) if isinstance(template, dict) else None
    sample = pods[-1] if pods else model
    if sample is None:
        return _StatedRules([], None, pods)
    rules = [rule for rule in read_pod_rules(model or sample) if rule.label not in (REQUESTS, KIND)]
    if family.key not in family.members:
        rules = _keep_shared_rules(rules, _list_variants(owners, family.key[1], pods))
    placed = model or (sample if family.key[0] == "Pod" else None)
    if placed and placed.node_name and placed.status is None:  # a binding leaves a status
        rules.insert(0, Rule("nodeName", f"{placed.node_name}, which bypasses the scheduler"))
    if united:
        rules += _read_subsets(united)
    elif model:
        rules += _read_added_requirements(rules, pods)
    rules += read_own_claims(spec.volume_claim_templates or () if spec else ())
    requests = [_read_requests(pods, is_bare=family.key[0] == "Pod")] if pods else []
    if [pod for pod in pods if LIMIT_RANGER in (pod.metadata.annotations or ())]:
        requests += read_request_source(pods)
    subsets = [subset.name for subset in united.subsets] if united else []
    priority_class = (model or sample).spec.priority_class_name or ""
    updated = cast(Workload, owner) if spec and (spec.strategy or spec.update_strategy) else united
    return _StatedRules(requests + rules, sample, pods, priority_class, subsets, model, updated)


def _list_highest_members(family: Family, pods: list[Pod]) -> list[KubernetesObject]:
    """Return the owner or, if the input lacks it, the workloads right below it. Those that have no pods are old."""
    if owner := family.members.get(family.key):
        return [owner]
    highest = {key: member for key, member in family.members.items() if controller_of(member) not in family.members}
    used = {controller_of(pod) for pod in pods}
    used |= {controller_of(member) for key, member in family.members.items() if key in used}
    return [member for key, member in highest.items() if key in used] or list(highest.values())


def _list_variants(owners: list[KubernetesObject], namespace: str, pods: list[Pod]) -> list[Pod]:
    """Return a pod of each of these workloads' templates or, without templates, one of each controller."""
    templates = [owner.spec.template for owner in owners if isinstance(owner, Workload) and owner.spec.template]
    models = [_read_template(template, namespace, pods) for template in templates]
    return models or list({get_controller(pod): pod for pod in pods}.values())


def _keep_shared_rules(rules: list[Rule], variants: list[Pod]) -> list[Rule]:
    """Return the rules that all `variants` have, and one that says if they differ."""
    if len(variants) < 2:
        return rules
    stated = [{rule[:2] for rule in read_pod_rules(pod) if rule.label not in (REQUESTS, KIND)} for pod in variants]
    shared = [rule for rule in rules if all(rule[:2] in own for own in stated)]
    return shared if all(own == stated[0] for own in stated) else [*shared, Rule("", "its pods differ in their rules")]


def _read_template_requests(model: Pod, ranges: list[KubernetesObject], _: Family) -> list[Rule]:
    """Return the requests that admission would give the first pod of a template, and their source."""
    try:
        pod = add_default_requests(model, cast(list[LimitRange], ranges))
        return [_read_requests([pod], is_bare=False), *(read_request_source([pod]) if ranges else ())]
    except Invalid:
        return [INVALID_REQUESTS]


def _decode_united(owner: KubernetesObject | None) -> uniteddeployment.UnitedDeployment | None:
    try:
        return uniteddeployment.decode(msgspec.to_builtins(owner)) if isinstance(owner, UnitedDeployment) else None
    except msgspec.ValidationError:
        return None


def _read_template(template: Mapping[str, Any], namespace: str, pods: list[Pod]) -> Pod:
    """Return a pod of the template. It takes the priority that admission gave the existing ones."""
    labels = read_field(template.get("metadata"), ObjectMeta, ObjectMeta()).labels
    spec = read_field({"spec": template.get("spec")}, Pod, Pod()).spec
    if pods and spec.priority_class_name in (None, (own := pods[-1].spec).priority_class_name):
        admitted = {name: getattr(own, name) for name in ("priority", "priority_class_name", "preemption_policy")}
        spec = replace(spec, **admitted)
    return Pod(metadata=ObjectMeta(namespace=namespace, labels=labels), spec=spec)


def _read_requests(pods: list[Pod], *, is_bare: bool) -> Rule:
    sizes = {tuple(sorted(PodInfo(pod).requests.items())) for pod in pods}
    resources = tuple(sorted({name for size in sizes for name, amount in size if amount}))
    if len(sizes) > 1:
        return Rule(REQUESTS, "its pods differ in their requests", resources=resources)
    amounts = [
        format_resource(name, amount) + ("" if name == MEMORY else f" {shorten_key(name)}")
        for name, amount in sizes.pop()
        if amount
    ]
    text = ", ".join(amounts) + ("" if is_bare else " each")
    return Rule(REQUESTS, text if amounts else "no requests", resources=resources)


def _read_subsets(united: uniteddeployment.UnitedDeployment) -> Iterator[Rule]:
    for subset in united.subsets:
        stated = read_field(subset.node_selector_term, NodeSelectorTerm, NodeSelectorTerm())
        term = NodeSelectorTerm(stated.match_expressions)  # OpenKruise ignores matchFields
        rule = read_node_terms(SUBSET, [term])
        tolerated = read_tolerations(read_field(subset.tolerations, list[Toleration], []))
        parts = [rule.text] if term.match_expressions else []
        parts += [f"{one.label} {one.text}" for one in tolerated]
        yield rule._replace(text=f"{subset.name} ({', '.join(parts)})" if parts else subset.name)


def _read_added_requirements(stated: list[Rule], pods: list[Pod]) -> list[Rule]:
    """Return what all pods require beyond their template: by a RuntimeClass or a webhook, or by an older template."""
    if not pods or not (pods[-1].spec.node_selector or pods[-1].spec.affinity):
        return []
    known = {rule[:2] for rule in stated}
    added = [rule for rule in read_pod_rules(pods[-1]) if rule.label == REQUIRES and rule[:2] not in known]
    for pod in [pods[0], *{get_controller(pod): pod for pod in pods}.values()] if added else ():
        own = read_pod_rules(pod)
        added = [rule for rule in added if rule in own]
    return [rule._replace(label="its pods require", spread=None) for rule in added]


def _read_budgets(state: Simulation, pod: Pod, *, with_statuses: bool) -> list[Rule]:
    stored = state.cluster.objects.get(BUDGET)
    keys = state.cluster.get_budget_index(pod.namespace).find(pod) if stored else []
    budgets = [cast(PodDisruptionBudget, stored[key]) for key in keys] if stored else []
    describe = partial(_describe_budget, state) if with_statuses else _describe_limit
    return [Rule("budget", budget.name if keys[1:] else "", status=describe(budget)) for budget in budgets]


def _describe_budget(state: Simulation, budget: PodDisruptionBudget) -> str:
    status = get_current_status(state, budget)
    if status.expected_pods and status.desired_healthy is not None:
        # With a number as minAvailable, `expectedPods` counts a Terminating pod and also its replacement.
        replicas = count_covered_replicas(state, budget) if isinstance(budget.spec.min_available, int) else 0
        return f"{status.desired_healthy:,} of {replicas or status.expected_pods:,} must stay"
    return _describe_limit(budget)


def _describe_limit(budget: PodDisruptionBudget) -> str:
    spec = budget.spec
    if spec.max_unavailable is not None:
        return f"maxUnavailable {spec.max_unavailable}"
    return "" if spec.min_available is None else f"minAvailable {spec.min_available}"
