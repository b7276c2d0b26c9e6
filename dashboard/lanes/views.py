"""The data of the lanes below the pages that are about the steps."""

from django.http import HttpRequest, HttpResponse

from dashboard.common.formatting import format_clock
from dashboard.common.views import cluster_view, json_response, read_at_seq
from dashboard.lanes.presenters.picture import load_affected_owners, present_run
from scheduler.analysis.lives.progress import describe_progress
from scheduler.models import Cluster
from scheduler.selectors.cycle_numbers import count_started_cycles
from scheduler.selectors.history import find_run
from scheduler.selectors.lives import reading_lives

_MAX_OPENED = 8


@cluster_view
def get_lanes(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the run that has the event `?at=`. Each `?open=` opens a lane, and `?strip=1` folds all into one.

    `end_seq` is its last event that is drawn, or null if that is the latest state.
    """
    run = find_run(cluster, read_at_seq(request, cluster) or cluster.seq)
    opened = None if "strip" in request.GET else request.GET.getlist("open")[-_MAX_OPENED:]
    affected = [] if opened is None else load_affected_owners(cluster, run)
    with reading_lives(cluster, run.seq, run) as lives:
        has_end = lives.seq >= run.ranges[-1].last
        return json_response(
            {
                "picture": present_run(cluster, run, lives, opened, affected),
                "cycle": lives.cycle.get(run.seq),
                "run_cycle": count_started_cycles(cluster.pk, run.seq),
                "clock": format_clock(lives.clock.get(run.seq), lives.start_us),
                "progress": describe_progress(lives, run.seq),
                "end_seq": None if has_end and not run.is_undone else lives.seq,
                "is_whole": has_end and lives.first_seq <= run.start_seq,
                "is_undone": run.is_undone,
            }
        )
