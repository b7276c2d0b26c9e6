"""The data of the lanes below the pages that are about the steps."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import cluster_view, json_response, read_at_seq
from dashboard.lanes.presenters.picture import load_affected_owners, present_lanes
from scheduler.models import Cluster
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives

_MAX_OPENED = 8


@cluster_view
def get_lanes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the run that has the event `?at=`. Each `?open=` opens a lane, and `?strip=1` folds all into one.

    `?hide=1` draws it as if that event were the latest.
    """
    run = find_run(cluster, read_at_seq(request, cluster) or cluster.seq)
    opened = None if "strip" in request.GET else request.GET.getlist("open")[-_MAX_OPENED:]
    hides_later = "hide" in request.GET
    affected = [] if opened is None or hides_later else load_affected_owners(cluster, run)
    with reading_lives(cluster, run.seq, run, hides_later=hides_later) as lives:
        return json_response(present_lanes(cluster, run, lives, opened, affected))
