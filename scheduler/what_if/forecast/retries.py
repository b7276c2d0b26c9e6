"""Spares a long forecast the retries with which a large outage would take quadratic time.

The nodes of a lost zone get their NoExecute taints one by one, and kube-scheduler retries every Pending pod after each.
"""

from scheduler.engine.framework import IN_TREE
from scheduler.engine.framework.cluster_event import NODE, Action, ClusterEvent, event_of
from scheduler.engine.objects import KubernetesObject, Node
from scheduler.engine.objects.nodes import is_down
from scheduler.engine.queue.entry import QueuedPod

EXACT_STEPS = 10_000
"""How many steps a forecast plays exactly as Run does."""
_BUILT_IN = frozenset(IN_TREE)
_TAINT_CHANGE = event_of(NODE, Action.UPDATE_NODE_TAINT)


class RetryFilter:
    """A `QueueControl.intercept`. The pods that it leaves in their queue still get the periodic retry."""

    has_skipped = False

    def __call__(self, pods: list[QueuedPod], event: ClusterEvent, changed: KubernetesObject | None) -> list[QueuedPod]:
        if event != _TAINT_CHANGE or not (isinstance(changed, Node) and is_down(changed)):
            return pods
        hopeful = list(filter(_may_gain_from_taint, pods))
        self.has_skipped |= len(hopeful) < len(pods)
        return hopeful


def _may_gain_from_taint(queued: QueuedPod) -> bool:
    """Return whether a node's taint may let the pod onto another node, as when a spread then leaves out its zone."""
    for constraint in queued.pod.spec.topology_spread_constraints or ():
        if constraint.node_taints_policy == "Honor":
            return True
    return not _BUILT_IN.issuperset(queued.entry.unschedulable_plugins)
