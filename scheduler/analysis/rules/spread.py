"""Counts the pods in each domain of a workload's spread rules, as the next pod of its template would."""

from collections import Counter
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from scheduler.analysis.rules.pods import Rule
from scheduler.engine.controllers.deployments import find_template_set
from scheduler.engine.controllers.pod_revisions import has_current_template
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import count
from scheduler.engine.framework.node_labels import HOSTNAME
from scheduler.engine.framework.short_labels import name_domain
from scheduler.engine.objects import Pod, ReplicaSet, Workload
from scheduler.engine.plugins.pod_topology_spread.topology import count_pods_by_constraint
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.families import Family
from scheduler.engine.state.objects import has_matching_profile
from scheduler.engine.state.owners import controller_of
from scheduler.engine.workloads.pod_identity import HASH, REVISION_HASH

_MAX_NAMED_DOMAINS = 4  # more would fill a line of the table
_NEXT_REVISION = dict.fromkeys((HASH, REVISION_HASH), "next")  # which no pod has


def count_spread(
    state: Simulation, family: Family, model: Pod, pods: Sequence[Pod], rules: Sequence[Rule]
) -> dict[str, dict[str, dict[str, int]]]:
    """Return the pods that the rules of `model` count, by whenUnsatisfiable, topology key and domain.

    It is empty if the family's `pods` differ in a label of `matchLabelKeys`, so that each has counts of its own,
    or if the template is invalid, so that there is no next pod.
    """
    spreads = [rule.spread for rule in rules if rule.spread]
    if not spreads or not has_matching_profile(state, model):
        return {}
    keys = {key for spread in spreads for key in spread.match_label_keys or ()} - model.labels.keys()
    if keys and pods:  # a controller may add those
        current = [pod.labels for pod in _select_current_pods(state, family, pods)] or [_NEXT_REVISION]
        added = [{key: labels[key] for key in keys if key in labels} for labels in current]
        if added.count(added[0]) < len(added):
            return {}
        model = replace(model, metadata=replace(model.metadata, labels={**model.labels, **added[0]}))
    actions = dict.fromkeys(spread.when_unsatisfiable for spread in spreads)
    try:
        cycle = state.new_cycle(model)
        return {action: count_pods_by_constraint(cycle, action) for action in actions}
    except Invalid:
        return {}


def _select_current_pods(state: Simulation, family: Family, pods: Sequence[Pod]) -> Sequence[Pod]:
    """Return the pods of the workload's present template, or all if nothing tells them apart."""
    key, owner = family.key, family.members.get(family.key)
    if not isinstance(owner, Workload):
        return pods
    if sets := {one.name: one for one in family.members.values() if isinstance(one, ReplicaSet) and one is not owner}:
        current = "ReplicaSet", key[1], find_template_set(owner, sets)
        return [pod for pod in pods if controller_of(pod) == current]
    return [pod for pod in pods if has_current_template(state.cluster.objects, key, owner, pod)]


def describe_spread(key: str, counts: Mapping[str, int]) -> str:
    """Return the pods that a constraint counts in each domain, such as "2 in zone-a, 1 in zone-b"."""
    place = "on" if key == HOSTNAME else "in"
    if len(counts) <= _MAX_NAMED_DOMAINS:
        return ", ".join(f"{pods:,} {place} {domain}" for domain, pods in sorted(counts.items()))
    noun = name_domain(key) if name_domain(key) in ("node", "zone") else "domain"
    alike = sorted(Counter(counts.values()).items(), reverse=True)
    if len(alike) > _MAX_NAMED_DOMAINS:
        return f"{alike[-1][0]:,} to {alike[0][0]:,} {place} each of {count(len(counts), noun)}"
    return ", ".join(f"{pods:,} {place} {'each of ' * (size > 1)}{count(size, noun)}" for pods, size in alike)
