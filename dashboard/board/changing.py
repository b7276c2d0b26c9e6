"""The nodes of the workload that is changing, which the board of earlier releases marked."""

from typing import TypedDict

from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.lives.progress import describe_progress
from scheduler.analysis.lives.records import STRANDED, UNSTARTED
from scheduler.engine.state.moves import BOUND


class _WorkloadNodes(TypedDict):
    name: str
    new: list[str]  # have a pod of its current version
    old: list[str]  # have only pods of earlier ones


def find_changing_nodes(lives: Lives, seq: int) -> _WorkloadNodes | None:
    """Return the name of the workload that changed last at event `seq`, and the nodes of its new and old pods.

    Return None if no workload has changed, or if that one has all its pods in place.
    """
    family = lives.last_changed.get(seq)
    if family is None or not describe_progress(lives, seq):
        return None
    new, old = set[str](), set[str]()
    for life in (life for namesakes in lives.by_pod.values() for life in namesakes if life.owner == family.owner):
        stretch = life.find_stretch(seq)
        if stretch and stretch.place in (BOUND, UNSTARTED, STRANDED):
            nodes = old if family.groups[life.subset].is_old(stretch.version, seq) else new
            nodes.add(stretch.node)
    return _WorkloadNodes(name=family.owner[2], new=sorted(new), old=sorted(old - new))
