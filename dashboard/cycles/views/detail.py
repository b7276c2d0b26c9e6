"""Views for a single cycle: its page, JSON and CSV data, score explanations and per-node results."""

import io
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from django.http import Http404, HttpRequest, HttpResponse
from django.urls import reverse

from dashboard.board.presenters.state import build_snapshot, cluster_state
from dashboard.clusters.presenters.timeline import list_marks
from dashboard.common.downloads import write_csv
from dashboard.common.views import PageNotFound, json_response, past_view, read_number, show
from dashboard.cycles.presenters.cycle import build_score_matrix, redraw_tie, search_scores
from dashboard.cycles.presenters.explain import NoSuchCell, explain_cell, explain_node
from dashboard.cycles.presenters.loading import load_cycle_view, open_attempt
from dashboard.cycles.presenters.map_reduce import SAMPLED_ROWS, build_map_reduce, build_today
from dashboard.cycles.presenters.node_results import list_node_results, list_rejected_nodes
from dashboard.cycles.presenters.scores import pick_rows, score_table
from dashboard.cycles.presenters.today import recompute_today
from dashboard.cycles.presenters.topology import build_topology
from scheduler.engine.cycle.phases import PHASES
from scheduler.models import Cluster, Event
from scheduler.selectors.attempts import Attempt
from scheduler.selectors.cycles import CycleRecord, cycle_record
from scheduler.selectors.history import History, Position
from scheduler.services.access import may_write

MAX_NODES = 500
MAX_SEARCH_RESULTS = 200


def get_cycle_or_404(cluster: Cluster, number: int) -> CycleRecord:
    record = cycle_record(cluster.pk, number, cluster.seq) if number < 2**62 else None
    if record is None:
        others = (reverse("cycles", args=(cluster.name,)), f"Cycles of {cluster.name}")
        raise PageNotFound(f"Cycle {number} not found in `{cluster.name}`.", others)
    return record


@past_view
def cycle_page(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    view = load_cycle_view(cluster, get_cycle_or_404(cluster, number)).view
    frame = cluster_state(
        cluster, build_snapshot(cluster, cluster.seq), can_write=may_write(request.user) and not hasattr(cluster, "at")
    )
    state = {"cluster": frame, "cycle": view, "marks": list_marks(cluster.pk, cluster.seq)}
    earlier, later = _find_adjacent_cycles(cluster, view["popped_seq"])
    links = {"previous": earlier, "next": later, "board_at": _find_step_end(cluster, view["finished_seq"])}
    return show(request, "cycles/detail.html", "cycles", cluster, cycle=view, state=state, **links)


def _find_step_end(cluster: Cluster, finished_seq: int | None) -> int | None:
    """Return the event by which a cycle's pod is requeued and its victims are deleted, or None for the latest."""
    behind = History(cluster, Position(finished_seq)).find_last_step() if finished_seq else None
    seq = behind[1].end.seq if behind else finished_seq
    return None if seq == cluster.seq else seq


def _find_adjacent_cycles(cluster: Cluster, popped_seq: int) -> tuple[int | None, int | None]:
    """Return the numbers of the previous and the next cycle, each None if there is none."""
    started = Event.objects.filter(cluster=cluster, kind="CycleStarted")
    begun = started.values_list("cycle", flat=True)
    earlier = begun.filter(seq__lt=popped_seq).order_by("-seq").first()
    return earlier, begun.filter(seq__gt=popped_seq, seq__lte=cluster.seq).order_by("seq").first()


@past_view
def cycle_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    return json_response(load_cycle_view(cluster, get_cycle_or_404(cluster, number)).view)


@past_view
def cycle_csv(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Download the raw, normalized and weighted scores of every scored node as CSV, one node per row."""
    with open_attempt_or_404(cluster, number) as made:
        text = io.StringIO()
        write_csv(text, score_table(made))
    response = HttpResponse(text.getvalue(), content_type="text/csv; charset=utf-8")
    response["Content-Disposition"] = f'attachment; filename="{cluster.name}-cycle-{number}.csv"'
    return response


@past_view
def explain_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Explain the score that the plugin `?algorithm=` gave to `?node=`, or the node's
    filter results without a plugin. `?version=` and `?ahead=` are as in `map_reduce_json`.
    """
    node, plugin = request.GET.get("node", ""), request.GET.get("algorithm")
    with open_attempt(cluster, _look_ahead(request, get_cycle_or_404(cluster, number))) as attempt:
        made = recompute_today(attempt) if request.GET.get("version") == "today" else attempt
        try:
            if plugin is None:
                return json_response(explain_node(made, node))
            return json_response(explain_cell(made, node, plugin))
        except NoSuchCell as error:
            raise Http404(str(error)) from None


@past_view
def nodes_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return every node's result in the cycle as JSON, or a page of rejected nodes with `?verdict=refused`.

    That page accepts `q` (search text), `first=1` (search only first rejections), `offset` and `limit`.
    """
    if request.GET.get("verdict") != "refused":
        with open_attempt_or_404(cluster, number) as made:
            return json_response({"cycle": number, "nodes": list_node_results(made)})
    offset, limit = read_number(request, "offset", 0), min(MAX_NODES, read_number(request, "limit", 100))
    with open_attempt_or_404(cluster, number) as made:
        first_only = request.GET.get("first") == "1"
        return json_response(
            list_rejected_nodes(made, request.GET.get("q", "").strip(), offset, limit, first_only=first_only)
        )


@past_view
def rows_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the scores of up to 200 nodes whose names contain `?q=` as JSON, best first."""
    with open_attempt_or_404(cluster, number) as made:
        return json_response(search_scores(made, request.GET.get("q", "").strip(), MAX_SEARCH_RESULTS))


@past_view
def scores_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the scores of every feasible node as JSON, in the order found."""
    with open_attempt_or_404(cluster, number) as attempt:
        scores = build_score_matrix(attempt)
        return json_response(pick_rows(scores, list(range(len(scores.names)))))


@past_view
def map_reduce_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the map and reduce view with about `?limit=` nodes, up to 500, as JSON. `view` is null without scores.

    `?columns=all` includes plugins that give every node the same score. `?version=today` scores the cycle with the
    default version. `?ahead=1` includes the scores that the workers of an open cycle have yet to return.
    """
    limit = min(MAX_NODES, read_number(request, "limit", SAMPLED_ROWS))
    record = get_cycle_or_404(cluster, number)
    ahead = _look_ahead(request, record)
    with open_attempt(cluster, ahead) as made:
        if request.GET.get("version") == "today":
            return json_response({"view": build_today(made, limit)})
        view = build_map_reduce(made, limit, every_column=request.GET.get("columns") == "all")
    if view is not None and ahead is not record:
        view["phase"], view["execution"] = record.phase or "Pop", ""
    return json_response({"view": view})


def _look_ahead(request: HttpRequest, record: CycleRecord) -> CycleRecord:
    """With `?ahead=1`, return an open cycle's record as it will be after Reduce."""
    is_early = record.decision is None and record.phase not in PHASES[PHASES.index("Reduce") :]
    return replace(record, phase="Reduce") if is_early and request.GET.get("ahead") == "1" else record


@past_view
def draws_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the results of the random tie-break with other seeds as JSON."""
    with open_attempt_or_404(cluster, number) as made:
        return json_response({"draws": redraw_tie(made)})


@past_view
def topology_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the cycle's topology spread and pod affinity tables as JSON."""
    with open_attempt_or_404(cluster, number) as made:
        return json_response(build_topology(made))


@contextmanager
def open_attempt_or_404(cluster: Cluster, number: int) -> Iterator[Attempt]:
    record: CycleRecord = get_cycle_or_404(cluster, number)
    with open_attempt(cluster, record) as made:
        yield made
