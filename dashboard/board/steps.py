"""Finds where Restart, Back and Step lead in the history.

A request has a position: `?at=SEQ` (default: the latest event) and `?upto=PHASE`. `?by=phase` makes each phase a step.
"""

from itertools import islice

from django.http import Http404, HttpRequest, HttpResponse

from dashboard.board.frames.forms import parse_phase
from dashboard.common.views import cluster_view, json_response, read_at_seq, read_number
from scheduler.models import Cluster
from scheduler.selectors.history import History, Position

_MAX_SKIPPED = 1_000  # steps


def read_phase(request: HttpRequest) -> str:
    """Return `?upto=`, the phase after which a past event's open cycle is shown. It is "" without `?at=`."""
    phase = parse_phase(request.GET)
    return phase if request.GET.get("at") else ""


def read_position(request: HttpRequest, cluster: Cluster) -> Position:
    """Return the position in `?at=` and `?upto=`. The default is the latest event."""
    return Position(read_at_seq(request, cluster) or cluster.seq, read_phase(request))


@cluster_view
def find_position(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Return the position `?to=` the `start`, one step `back` or `forward`, or at the `end` of the present step.

    `start` is the snapshot, and `restart` is where Restart goes.
    `at` is null for the latest state. Going forward takes `?steps=` steps, and more within `?span_ms=` of virtual time.
    """
    at, phase, has_moved = find_target(request, cluster)
    return json_response({"at": at, "upto": phase, "has_moved": has_moved})


def find_target(request: HttpRequest, cluster: Cluster) -> tuple[int | None, str, bool]:
    """Return the event and phase to which `?to=` leads, and whether that differs from the request's position.

    The event is None for the latest state. `find_position` describes the query. Raises `Http404` for an invalid one.
    Forward from the end of an undone run is the latest state.
    """
    history = History(cluster, read_position(request, cluster), by_phase=request.GET.get("by") == "phase")
    direction = request.GET.get("to", "end")
    if direction == "start":
        target = history.start
    elif direction == "restart":
        target = history.find_restart()
    elif direction == "forward":
        target = _go_forward(history, 1_000 * read_number(request, "span_ms", 0), read_number(request, "steps", 1))
    elif direction not in ("back", "end"):
        raise Http404("`to` must be start, restart, back, forward or end.")
    elif behind := history.find_last_step():
        previous, step = behind
        target = previous if direction == "back" else step.end
    else:
        target = history.here
    is_latest = target == history.end and not history.is_undone
    has_moved = target != history.here
    if direction == "forward" and history.is_undone and not has_moved:
        is_latest = has_moved = True
    return None if is_latest else target.seq, target.phase, has_moved


def _go_forward(history: History, span_us: int, min_steps: int) -> Position:
    """Return the position `min_steps` steps ahead, or further while the steps end within `span_us` of virtual time.

    It takes one step even for a `min_steps` of 0. Once it has enough, it stops after a step without events, such as an
    edit. It always stops at the end of the history, and after `_MAX_SKIPPED` steps.
    """
    target, first_us = history.here, None
    for number, step in enumerate(islice(history.iterate_next_steps(), _MAX_SKIPPED), 1):
        if number < min_steps:
            target = step.end
            continue
        if step.events:
            first_us = first_us or step.events[0].at_us
            if number > max(1, min_steps) and step.events[-1].at_us - first_us > span_us:
                break
        target = step.end
        if not span_us or not step.events:
            break
    return target
