"""JSON about the board, the queues and the timeline that no page reads."""

from django.http import Http404, HttpRequest, HttpResponse
from django.utils.http import quote_etag

from dashboard.board.presenters.pod_fit import preview_pod_fit
from dashboard.board.steps import read_phase, read_position
from dashboard.common.views import cluster_view, json_response, read_at_seq, read_number
from dashboard.compat.board_state import board_state
from dashboard.compat.timeline_marks import list_marks
from dashboard.queue.presenters.flow import build_flow, build_rules
from dashboard.queue.presenters.summary import describe_next_pod, summarize_queue
from scheduler import store
from scheduler.execution import live_clock
from scheduler.models import Cluster
from scheduler.selectors.steps import summarize_step
from scheduler.services.accounts.access import may_write


@cluster_view
def flow_json(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the queue diagram's counts, the queue settings and the next pod as JSON, as of event `?at=`."""
    with store.reading(cluster.pk, read_at_seq(request, cluster)) as simulation:
        return json_response(
            {
                "flow": build_flow(simulation),
                "rules": build_rules(simulation),
                "next": describe_next_pod(simulation),
                "title": summarize_queue(simulation),
            }
        )


@cluster_view
def marks_json(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the latest timeline marks as JSON, or the latest ones before the event `?before=`."""
    last = min(cluster.seq, read_number(request, "before", cluster.seq + 1) - 1)
    return json_response(
        {
            "marks": list_marks(cluster.pk, last),
            "head_seq": cluster.seq,
            "first_seq": store.find_creation_seq(cluster.pk),
        }
    )


@cluster_view
def answers_json(request: HttpRequest, cluster: Cluster, namespace: str, name: str) -> HttpResponse:
    """Return which nodes accept or reject a pending pod as of event `?at=`. Respond with 404 if it is not queued."""
    with store.reading(cluster.pk, read_at_seq(request, cluster)) as simulation:
        found = preview_pod_fit(simulation, f"{namespace}/{name}")
    if found is None:
        raise Http404(f"`{namespace}/{name}` is not in the scheduling queue.")
    return json_response(found)


@cluster_view
def state_json(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the board's state as JSON, at event `?at=SEQ` if given. Respond with 304 if the ETag matches."""
    at, writes = read_at_seq(request, cluster), may_write(request.user)
    passing = live_clock.present_us(cluster.pk)  # the clock advances between events during a run
    etag = quote_etag(
        f"{cluster.pk}.{cluster.created.timestamp()}.{cluster.seq}.{at}.{writes}.{cluster.wanted}.{cluster.speed}"
        f".{cluster.until}.{cluster.wanted_reason}.{passing}.{cluster.steps_per_second}.{cluster.is_live}"
    )
    if request.headers.get("If-None-Match") == etag:
        return HttpResponse(status=304, headers={"ETag": etag})
    response = json_response(board_state(cluster, at, can_write=writes, phase=read_phase(request)))
    response["ETag"] = etag
    return response


@cluster_view
def get_step(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Describe the last step and the next one. See `summarize_step` for `?quick=1`."""
    by_phase = request.GET.get("by") == "phase"
    position = read_position(request, cluster)
    is_quick = "quick" in request.GET
    return json_response(summarize_step(cluster, position, by_phase=by_phase, with_progress=True, is_quick=is_quick))
