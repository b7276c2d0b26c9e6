"""Orders the pods of an OpenKruise workload for an update, by their labels. Source: kruise pkg/util/updatesort."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from itertools import islice
from string import digits

from scheduler.engine.errors import Invalid
from scheduler.engine.labels import label_selector
from scheduler.engine.objects.update_order import OrderedKey, Priority, ScatterTerm, Weight
from scheduler.engine.values.integers import parse_whole_number
from scheduler.engine.workloads.owned import OwnedPod


def sort_by_priority(pods: list[OwnedPod], priority: Priority) -> list[OwnedPod]:
    """Return the pods with those of the highest priority first. Ties keep their order."""
    if priority.weight_priority:
        return sorted(pods, key=lambda pod: -_sum_weights(pod.labels, priority.weight_priority))
    return sorted(pods, key=lambda pod: _rank_by_keys(pod.labels, priority.order_priority))


def _sum_weights(labels: Mapping[str, str], weights: tuple[Weight, ...]) -> int:
    total = 0
    for term in weights:
        with suppress(Invalid):
            total += term.weight * label_selector(term.match_selector).matches(labels)
    return total


def _rank_by_keys(labels: Mapping[str, str], keys: tuple[OrderedKey, ...]) -> tuple[int, int]:
    """Rank a pod by the first key that it has, then by the number that ends its value. One without a key is first."""
    for position, term in enumerate(keys):
        if (value := labels.get(term.ordered_key)) is not None:
            return position, -(parse_whole_number(value.removeprefix(value.rstrip(digits))) or 0)
    return -1, 0


def scatter_pods(
    pods: list[OwnedPod], terms: tuple[ScatterTerm, ...], replicas: Collection[OwnedPod]
) -> list[OwnedPod]:
    """Return the pods with those of each term spread among the others. `replicas` includes the updated pods."""
    for term in sorted(terms, key=lambda term: -len(_split_pods(pods, term)[0])):
        pods = _scatter_term(pods, term, replicas)
    return pods


def _scatter_term(pods: list[OwnedPod], term: ScatterTerm, replicas: Collection[OwnedPod]) -> list[OwnedPod]:
    """Alternate between batches of matching and other pods, and end with a matching one."""
    matching, others = _split_pods(pods, term)
    if min(len(matching), len(others)) < 2:
        return pods
    last = matching.pop()
    all_matching = len(_split_pods(replicas, term)[0]) - 1
    all_others = len(replicas) - all_matching - 1
    if all_others * len(matching) >= len(others) * all_matching:
        sizes, rounds, lead = _size_batches(len(matching), len(others)), min(len(matching), len(others)), 0
    else:  # matching pods are ahead of their share, so others go first
        sizes = _size_batches(all_matching, all_others)
        rounds = min(len(matching) // sizes[0], len(others) // sizes[1])
        lead = len(others) - rounds * sizes[1]
    queues, order = (iter(matching), iter(others[lead:])), others[:lead]
    for queue, size in [*zip(queues, sizes, strict=True)] * rounds:
        order += islice(queue, size)
    return [*order, *queues[0], *queues[1], last]


def _split_pods(pods: Collection[OwnedPod], term: ScatterTerm) -> tuple[list[OwnedPod], list[OwnedPod]]:
    """Return the pods that have the term's label, and the others."""
    matching = [pod for pod in pods if pod.labels.get(term.key, "") == term.value]
    return matching, [pod for pod in pods if pod.labels.get(term.key, "") != term.value]


def _size_batches(matching: int, others: int) -> tuple[int, int]:
    """Return the ratio of two counts in whole numbers, one of which is 1. A half rounds up."""
    fewer = min(matching, others)
    return (2 * matching + fewer) // (2 * fewer), (2 * others + fewer) // (2 * fewer)
