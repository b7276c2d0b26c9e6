"""The nodes of the workload that is changing, which the overview of a large cluster marks."""

from typing import TypedDict

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import cluster_view, json_response, read_at_seq
from scheduler.analysis.lives.fold import Lives
from scheduler.analysis.lives.progress import describe_progress
from scheduler.analysis.lives.records import STRANDED, UNSTARTED
from scheduler.engine.state.moves import BOUND
from scheduler.models import Cluster
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives


class _WorkloadNodes(TypedDict):
    name: str
    new: list[str]  # have a pod of its current version
    old: list[str]  # have only pods of earlier ones


@cluster_view
def get_changing_nodes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the nodes of the workload that has the line of progress at event `?at=`. `workload` may be null."""
    run = find_run(cluster, read_at_seq(request, cluster) or cluster.seq)
    with reading_lives(cluster, run.seq, run) as lives:
        return json_response({"workload": find_changing_nodes(lives, run.seq)})


def find_changing_nodes(lives: Lives, seq: int) -> _WorkloadNodes | None:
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
