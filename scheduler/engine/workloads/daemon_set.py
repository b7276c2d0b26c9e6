"""The DaemonSet controller, which keeps one pod on every eligible node. Source: v1.34.1 pkg/controller/daemon."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from scheduler.engine.workloads.actions import PodCreation, PodDeletion, ReconcileActions
from scheduler.engine.workloads.amounts import BURST, resolve_int_or_percent
from scheduler.engine.workloads.deletion_order import in_deletion_order
from scheduler.engine.workloads.owned import OwnedPod, OwnedPods


class DaemonPods(OwnedPods):
    """The pods of a DaemonSet, also indexed by their target node."""

    def __init__(self, pods: Iterable[OwnedPod] = ()) -> None:
        self._by_node: dict[str, list[OwnedPod]] | None = {}
        super().__init__(pods)

    def copy(self) -> DaemonPods:
        other = self._copy_to(DaemonPods())
        other._by_node = None
        return other

    def put(self, pod: OwnedPod) -> None:
        """Add or replace a pod. If it shares a node or changes its node, the index by node is rebuilt on next use."""
        old = self.get(pod.name)
        super().put(pod)
        if self._by_node is not None:
            there = self._by_node.setdefault(pod.meant_for, [pod])
            if there[0] is old and len(there) == 1:
                there[0] = pod
            elif old is not None or there[0] is not pod:
                self._by_node = None

    def drop(self, name: str) -> None:
        old = self.get(name)
        super().drop(name)
        if old is not None and self._by_node is not None:
            if len(self._by_node[old.meant_for]) == 1:
                del self._by_node[old.meant_for]
            else:
                self._by_node = None

    def by_node(self) -> Mapping[str, Sequence[OwnedPod]]:
        if self._by_node is None:
            self._by_node = {}
            for pod in self:
                self._by_node.setdefault(pod.meant_for, []).append(pod)
        return self._by_node


def plan_daemon_set(
    spec: dict[str, Any],
    pods: Iterable[OwnedPod],
    eligible: Sequence[str],
    updated: str,
    now_us: int,
    may_stay: Sequence[str] = (),
    *,
    awaits_stops: bool = False,
) -> ReconcileActions:
    """Decide which pods a DaemonSet creates and deletes, and compute its status.

    `eligible` names the nodes that should run a pod. `may_stay` names other nodes that keep their pod despite a
    NoSchedule taint. With `awaits_stops`, only a surge puts a new pod beside a Terminating one.
    """
    all_pods = pods if isinstance(pods, DaemonPods) else DaemonPods(pods)
    seconds = spec.get("minReadySeconds") or 0
    wanted, deletes, kept = set(eligible), list[PodDeletion](), dict[str, OwnedPod]()
    surge = _surge(spec, len(eligible))
    beside: dict[str, OwnedPod] = {}
    alive = {node: [pod for pod in given if pod.is_active] for node, given in all_pods.by_node().items()}
    for node, given in alive.items():
        if node not in wanted:
            deletes += [PodDeletion(pod.name, "no longer meant for its node") for pod in given if node not in may_stay]
        elif given:
            *extra, kept[node] = in_deletion_order(given, now_us) if len(given) > 1 else given
            if surge and extra:
                extra = _keep_surge_pair(node, given, kept, beside, updated, now_us)
            deletes += [PodDeletion(pod.name, "one a node is enough") for pod in extra]
    occupied = {pod.meant_for for pod in all_pods.list_terminating()} if awaits_stops and not surge else ()
    creates = [PodCreation(updated, node=node) for node in eligible if not alive.get(node) and node not in occupied]
    if surge:
        creates += [
            PodCreation(updated, node=node) for node in _list_surge_nodes(surge, kept, beside, updated, seconds, now_us)
        ]
        deletes += _plan_surge_deletions(kept, beside, seconds, now_us)
    else:
        staying = {node: alive[node][0] for node in may_stay if node not in wanted and alive.get(node)}
        deletes += _plan_replacements(spec, kept | staying, eligible, updated, now_us)
    misplaced = sum(bool(given) for node, given in alive.items() if node not in wanted)
    status: dict[str, int | str] = {
        "desiredNumberScheduled": len(eligible),
        "currentNumberScheduled": len(kept),
        "numberMisscheduled": misplaced,
        "numberReady": sum(bool(pod.ready) for pod in kept.values()),
        "numberAvailable": sum(pod.is_available(seconds, now_us) for pod in kept.values()),
        "updatedNumberScheduled": sum(pod.revision == updated for pod in kept.values()),
    }
    return ReconcileActions(tuple(creates[:BURST]), tuple(deletes), status, all_pods.wait_us(seconds, now_us))


def _surge(spec: dict[str, Any], wanted: int) -> int:
    """Return maxSurge as a count: the number of nodes that may run a new pod beside the old one during an update."""
    strategy = spec.get("updateStrategy") or {}
    given = (strategy.get("rollingUpdate") or {}).get("maxSurge")
    return 0 if strategy.get("type") == "OnDelete" else resolve_int_or_percent(given, wanted, up=True)


def _keep_surge_pair(
    node: str,
    given: Sequence[OwnedPod],
    kept: dict[str, OwnedPod],
    beside: dict[str, OwnedPod],
    updated: str,
    now_us: int,
) -> list[OwnedPod]:
    """Keep one old pod (in `kept`) and one new pod (in `beside`) on a surging node, and return its other pods."""
    new = [pod for pod in in_deletion_order(given, now_us) if pod.revision == updated]
    old = [pod for pod in in_deletion_order(given, now_us) if pod.revision != updated]
    if new and old:
        kept[node], beside[node] = old[-1], new[-1]
    return [*old[:-1], *new[:-1]]


def _list_surge_nodes(
    surge: int,
    kept: Mapping[str, OwnedPod],
    beside: Mapping[str, OwnedPod],
    updated: str,
    min_ready_seconds: int,
    now_us: int,
) -> list[str]:
    """Return the nodes that get a new pod beside the old: all whose old pod is unavailable,
    then up to maxSurge more.
    """
    old = [node for node, pod in kept.items() if pod.revision != updated and node not in beside]
    down = [node for node in old if not kept[node].is_available(min_ready_seconds, now_us)]
    under_way = sum(not pod.is_available(min_ready_seconds, now_us) for pod in beside.values())
    gone = set(down)
    return [*down, *[node for node in old if node not in gone][: max(surge - under_way, 0)]]


def _plan_surge_deletions(
    kept: Mapping[str, OwnedPod], beside: Mapping[str, OwnedPod], min_ready_seconds: int, now_us: int
) -> list[PodDeletion]:
    """Return the old pods to delete on surging nodes: those whose replacement is available, or that are not ready."""
    return [
        PodDeletion(kept[node].name, "replaced")
        for node, pod in beside.items()
        if pod.is_available(min_ready_seconds, now_us) or not kept[node].ready
    ]


def _plan_replacements(
    spec: dict[str, Any], kept: Mapping[str, OwnedPod], eligible: Sequence[str], updated: str, now_us: int
) -> list[PodDeletion]:
    """Return the old pods to delete in a rolling update: all unavailable ones, then
    as many as maxUnavailable allows. That includes pods on nodes that are not `eligible` for a new one.
    """
    strategy = spec.get("updateStrategy") or {}
    old = [node for node, pod in kept.items() if pod.revision != updated]
    if not old or strategy.get("type") == "OnDelete":
        return []
    max_unavailable = resolve_int_or_percent(
        (strategy.get("rollingUpdate") or {}).get("maxUnavailable"), len(eligible), up=True, absent=1
    )
    seconds = spec.get("minReadySeconds") or 0
    down = {node for node, pod in kept.items() if not pod.is_available(seconds, now_us)}
    room = max(max_unavailable, 1) - len(down) - sum(node not in kept for node in eligible)
    up = [node for node in old if node not in down]
    chosen = [node for node in old if node in down] + up[: max(room, 0)]
    return [PodDeletion(kept[node].name, "replaced") for node in chosen]
