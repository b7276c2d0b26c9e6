"""The data of the lanes below the pages that are about the steps."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.views import cluster_view, json_response, read_at_seq
from dashboard.lanes.presenters.picture import load_effects, present_lanes
from scheduler.models import Cluster
from scheduler.selectors.edit_effects import NO_EFFECTS
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives

_MAX_OPENED = 8


@cluster_view
def get_lanes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the run that has the event `?at=`. Each `?open=` opens a lane, and `?strip=1` folds all into one.

    `?hide=1` draws it as if that event were the latest. With that or `?plain=1`, no forecast chooses the lanes.
    """
    run = find_run(cluster, read_at_seq(request, cluster) or cluster.seq)
    opened = None if "strip" in request.GET else request.GET.getlist("open")[-_MAX_OPENED:]
    hides_later = "hide" in request.GET
    is_plain = opened is None or hides_later or "plain" in request.GET
    effects = NO_EFFECTS if is_plain else load_effects(cluster, run)
    with reading_lives(cluster, run.seq, run, hides_later=hides_later) as lives:
        return json_response(present_lanes(cluster, run, lives, opened, effects=effects))
