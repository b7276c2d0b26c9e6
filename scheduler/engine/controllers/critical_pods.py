"""The pods that a kubelet preempts to admit a critical pod. Source: kubernetes pkg/kubelet/preemption."""

from collections import Counter
from collections.abc import Iterable

from scheduler.engine.admission.admission import CRITICAL_PRIORITY
from scheduler.engine.objects import Node, Pod
from scheduler.engine.objects.pods import is_static
from scheduler.engine.state.allocations import iterate_shortages, measure_allocation
from scheduler.engine.state.state import SimulationState
from scheduler.engine.values.requests import CPU, MEMORY, PODS, compute_qos_class

_SPARED_FIRST = ("Guaranteed", "Burstable", "BestEffort")


def is_critical(pod: Pod) -> bool:
    return pod.priority >= CRITICAL_PRIORITY or is_static(pod)


def choose_victims(state: SimulationState, pod: Pod, node: Node) -> list[Pod]:
    """Return the pods whose room a critical pod takes, or [] if it is not critical, or they are needless or too few.

    A QoS class gives only what the lower classes cannot. Priorities matter only among critical pods.
    """
    shortages = iterate_shortages(state, pod, node) if is_critical(pod) else ()
    if not (lack := Counter({found.resource: found.requested + found.used - found.capacity for found in shortages})):
        return []
    others = (info for info in state.cluster.pods_on(node.name) if info.key != pod.key)
    sizes = {
        info.key: Counter({**measure_allocation(info), PODS: 1})
        for info in others
        if not is_critical(info.pod) or info.pod.priority < pod.priority
    }
    if lack - _add_up(sizes.values()):
        return []
    victims = []
    for qos in _SPARED_FIRST:
        peers = {key: sizes.pop(key) for key in sorted(sizes) if compute_qos_class(state.pods[key]) == qos}
        while share := lack - _add_up(sizes.values()):
            _, key = min((_rank_victim(size, share), key) for key, size in peers.items())
            lack -= peers.pop(key)
            victims.append(state.pods[key])
    return victims


def _add_up(sizes: Iterable[Counter[str]]) -> Counter[str]:
    return sum(sizes, Counter[str]())


def _rank_victim(size: Counter[str], lack: Counter[str]) -> tuple[float, int, int]:
    """Return a sort key that puts first the pod which leaves the least lacking, and of those the smallest."""
    return sum((rest / lack[name]) ** 2 for name, rest in (lack - size).items()), size[MEMORY], size[CPU]
