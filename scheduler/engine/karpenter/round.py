"""Runs a provisioning round, and turns the planner's state into NodeClaims, errors and refusals."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence

from msgspec.structs import replace

from scheduler.engine.cluster.pod_info import PodInfo
from scheduler.engine.karpenter import messages
from scheduler.engine.karpenter.catalog import Market, find_cheapest
from scheduler.engine.karpenter.claims import OpenClaim
from scheduler.engine.karpenter.intake import Rejection, WaitingPod, admit_pod
from scheduler.engine.karpenter.labels import HOSTNAME, INITIALIZED, INSTANCE_TYPE, REGISTERED, RESERVATION_ID, RESERVED
from scheduler.engine.karpenter.launch import resolve_custom_labels
from scheduler.engine.karpenter.planner import Planner, Surroundings
from scheduler.engine.karpenter.pools import check_pool, sort_pools
from scheduler.engine.karpenter.refusals import explain_empty_pool, explain_failure
from scheduler.engine.karpenter.requirements import Requirements, merge, require_label, require_values
from scheduler.engine.karpenter.resources import add_quantities, find_least, format_quantities
from scheduler.engine.karpenter.results import Options, PlannedClaim, Refusal, Round
from scheduler.engine.objects import Pod
from scheduler.engine.objects.base import namespace_of
from scheduler.engine.objects.karpenter import CAPACITY_TYPE_LABEL, InstanceType, NodeClaimResources, NodePool
from scheduler.engine.values.go_sort import sort_slice

MAX_INSTANCE_TYPES = 600


def run_round(
    cluster: Surroundings,
    pools: Sequence[NodePool],
    instance_types: Mapping[str, Sequence[InstanceType]],
    pods: Iterable[Pod],
    options: Options,
) -> Round:
    pools = sort_pools(pools)
    report = _Report(pools)
    waiting = []
    for pod in sorted(pods, key=lambda pod: (pod.node_name, namespace_of(pod), pod.name)):
        if isinstance(admitted := admit_pod(PodInfo(pod), cluster.snapshot), WaitingPod):
            waiting.append(admitted)
        else:
            report.reject(pod.key, admitted)
    usable = [pool for pool in pools if pool.name not in report.unusable]
    if not usable or not waiting:
        for left in waiting:
            report.refuse(left.info.key, [])
        return Round(ignored=report.ignored, refusals=report.refusals)
    planner = Planner(cluster, usable, instance_types, waiting, options)
    planner.run()
    return report.finish(planner)


class _Report:
    def __init__(self, pools: Sequence[NodePool]) -> None:
        self._names = [pool.name for pool in pools]
        self.unusable = {pool.name: refusal for pool in pools if (refusal := check_pool(pool))}
        self.errors: dict[str, str] = {}
        self.ignored: dict[str, str] = {}
        self.refusals: dict[str, tuple[Refusal, ...]] = {}

    def reject(self, pod: str, rejection: Rejection) -> None:
        if rejection.is_reported:
            self.ignored[pod] = rejection.message
        self.refusals[pod] = tuple(Refusal(name, rejection.code, rejection.message) for name in self._names)

    def refuse(self, pod: str, refusals: Iterable[Refusal]) -> None:
        by_pool = self.unusable | {refusal.pool: refusal for refusal in refusals}
        self.refusals[pod] = tuple(by_pool[name] for name in self._names if name in by_pool)

    def finish(self, planner: Planner) -> Round:
        empty = {template.name: explain_empty_pool(template) for template in planner.templates if not template.types}
        self.unusable |= empty
        explained: dict[Hashable, tuple[str, list[Refusal]]] = {}
        for key, failure in planner.failures.items():
            alike = failure.demand, bool(failure.pod.info.pod.spec.resource_claims)
            if alike not in explained:
                explained[alike] = explain_failure(planner, failure)
            self.errors[key] = explained[alike][0]
            self.refuse(key, explained[alike][1])
        claims = [self._finish_claim(claim, planner.options) for claim in planner.claims]
        used = [node for node in planner.existing.nodes if node.pods]
        return Round(
            claims=tuple(sorted(filter(None, claims), key=lambda claim: claim.pods[0])),
            existing={node.machine.name: tuple(node.pods) for node in used},
            starting=frozenset(node.machine.name for node in used if not node.machine.is_initialized),
            errors=self.errors,
            ignored=self.ignored,
            pool_events={name: refusal.message for name, refusal in empty.items()},
            refusals=self.refusals,
        )

    def _finish_claim(self, claim: OpenClaim, options: Options) -> PlannedClaim | None:
        """Cut a claim to its cheapest types and build its spec. If too few values remain, its pods fail after all."""
        template, catalog, requirements = claim.template, claim.template.catalog, _get_final_requirements(claim)
        markets = catalog.select_offerings(requirements).markets
        numbers = _order_types(claim, markets)
        kept = claim.types - sum(1 << number for number in numbers[MAX_INSTANCE_TYPES:])
        if not options.relax_min_values and (missing := catalog.count_missing_values(kept, requirements)):
            error = messages.add_details(
                "pod didn\u2019t schedule because NodePool couldn\u2019t meet minValues requirements, "
                f"validating minValues, {messages.describe_min_values(missing)}",
                NodePool=template.name,
            )
            for pod in claim.pods:
                self.errors[pod] = error
                self.refuse(pod, [Refusal(template.name, "min-values", error, key=min(missing))])
            return None
        types = tuple(map(catalog.types.__getitem__, numbers[:MAX_INSTANCE_TYPES]))
        names = require_values(INSTANCE_TYPE, [found.name for found in types])
        capacity_types = [market.capacity_type for market in markets if catalog.available[market] & kept]
        requirements = merge(requirements, [names, require_values(CAPACITY_TYPE_LABEL, capacity_types)])
        overhead = find_least(
            [group.quantities for group in template.groups if group.types & claim.types and group.quantities]
        )
        requests = format_quantities(add_quantities([*(demand.quantities for demand in claim.demands), overhead]))
        spec = replace(
            template.spec,
            requirements=tuple(entry for key in sorted(requirements) for entry in requirements[key].to_manifest()),
            resources=NodeClaimResources({**requests}),
        )
        labels = template.labels | resolve_custom_labels(requirements)
        offering = find_cheapest(types[0], markets)
        return PlannedClaim(
            template.name, tuple(claim.pods), types, offering, spec, labels, template.min_values_relaxed
        )


def _order_types(claim: OpenClaim, markets: frozenset[Market]) -> list[int]:
    """Return the numbers of a claim's types by price.

    Those that its reservations have ruled out stay, at the end and in the order in which Go's sort leaves them.
    """
    catalog = claim.template.catalog
    cheapest_first = catalog.list_by_price(claim.types, markets)
    if len(cheapest_first) == claim.types.bit_count():
        return cheapest_first
    places, last = {number: place for place, number in enumerate(cheapest_first)}, len(cheapest_first)
    parts = (group.types & claim.types for group in claim.template.groups)
    numbers = [number for types in parts for number in range(types.bit_length()) if types >> number & 1]
    sort_slice(numbers, lambda first, second: places.get(first, last) < places.get(second, last))
    return numbers


def _get_final_requirements(claim: OpenClaim) -> Requirements:
    """Return a claim's requirements without those that only planning needs, and tied to its reservations if any."""
    requirements = {
        key: found for key, found in claim.requirements.items() if key not in (HOSTNAME, REGISTERED, INITIALIZED)
    }
    if not claim.reservations:
        return requirements
    requirements[CAPACITY_TYPE_LABEL] = require_label(CAPACITY_TYPE_LABEL, RESERVED)
    return merge(requirements, [require_values(RESERVATION_ID, claim.reservations)])
