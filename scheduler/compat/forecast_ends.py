"""Deprecated: parts of a forecast that only released routes and programs read."""

from collections import Counter

from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.pods import is_node_bound
from scheduler.engine.simulation.fork import fork
from scheduler.what_if.edit_assessment import EditAssessment
from scheduler.what_if.forecast.node_ends import NodeEnd, compare_nodes
from scheduler.what_if.forecast.pairs import RunPair


def compare_node_ends(pair: RunPair) -> dict[str, NodeEnd]:
    """Do `compare_nodes`, and add the nodes that do not differ."""
    old, new = fork(pair.without.after), pair.edited.after
    differing = compare_nodes(old, new)
    ends = {info.name: NodeEnd(info, new.cluster.infos.get(info.name), Counter(), Counter()) for info in old.cluster}
    return ends | differing


def comes_with_node(self: EditAssessment, key: ObjectKey) -> bool:
    """Return whether the object is an added node, or its CSINode, ResourceSlice or one of its first pods."""
    if self.run.before.cluster.get(*key):
        return False
    pod = self.run.after.pod("/".join(key[1:])) if key[0] == "Pod" else None
    return is_node_bound(pod) if pod else key[0] in ("Node", "CSINode", "ResourceSlice")
