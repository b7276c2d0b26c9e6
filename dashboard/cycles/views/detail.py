"""Views for a single cycle: the board at it, JSON and CSV data, score explanations and per-node results."""

import io
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import reverse

from dashboard.board.frames.presenters import FramePresenter
from dashboard.board.frames.schemas import Rights, View
from dashboard.board.views import show_board
from dashboard.common.downloads import write_csv
from dashboard.common.views import PageNotFound, cluster_view, json_response, past_view, read_at_seq, read_number
from dashboard.cycles.presenters.cycle import build_score_matrix
from dashboard.cycles.presenters.explain import NoSuchCell, explain_cell, explain_node
from dashboard.cycles.presenters.loading import load_cycle_view, open_attempt
from dashboard.cycles.presenters.node_results import list_node_results, list_rejected_nodes
from dashboard.cycles.presenters.scores import pick_rows, score_table
from dashboard.cycles.presenters.today import recompute_today
from dashboard.cycles.presenters.topology import build_topology
from dashboard.cycles.schemas import RefusedNodes
from scheduler.engine.cycle.phases import PHASES
from scheduler.models import Cluster, Event
from scheduler.selectors.attempts import Attempt
from scheduler.selectors.cycle_numbers import load_cycle_numbers
from scheduler.selectors.cycles import CycleRecord, cycle_record
from scheduler.selectors.history import History, Position
from scheduler.selectors.past import as_of

MAX_NODES = 500


def get_cycle_or_404(cluster: Cluster, number: int) -> CycleRecord:
    record = cycle_record(cluster.pk, number, cluster.seq) if number < 2**62 else None
    if record is None:
        others = (reverse("cycles", args=(cluster.name,)), f"Cycles of {cluster.name}")
        raise PageNotFound(f"Cycle {number} not found in `{cluster.name}`.", others)
    return record


@cluster_view
def cycle_page(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Show the board at the end of a cycle, or as far as that had come at event `?at=`.

    With `?of=run`, the number is the one that pages show, and the answer leads to the cycle's own address.
    """
    at = read_at_seq(request, cluster)
    seen = cluster if at is None else as_of(cluster, at)
    if request.GET.get("of") == "run":
        return redirect("cycle", cluster.name, load_cycle_numbers(cluster.pk, seen.seq).find_number(number))
    seq = _find_cycle_end(seen, get_cycle_or_404(seen, number))
    moves_on = cluster.wanted == Cluster.Wanted.RUNNING or hasattr(cluster, "mirror")
    is_live = seq == cluster.seq and not moves_on and not _rests_elsewhere(cluster, number)
    return show_board(request, cluster, None if is_live else seq, here=reverse("board", args=(cluster.name,)))


def _rests_elsewhere(cluster: Cluster, number: int) -> bool:
    """Return whether the board of the latest event, which ends this cycle, explains something else."""
    shown = FramePresenter(cluster, View("board"), Rights()).present_stage()["cycle"]
    return shown is None or shown["number"] != number


def _find_cycle_end(cluster: Cluster, record: CycleRecord) -> int:
    """Return the event by which a cycle's pod is requeued and its victims are deleted, or its last one so far."""
    if record.finished_seq is None:
        phases = Event.objects.filter(cluster=cluster, cycle=record.number, kind="PhaseReached", seq__lte=cluster.seq)
        return max(phases.values_list("seq", flat=True), default=record.popped_seq)
    behind = History(cluster, Position(record.finished_seq)).find_last_step()
    if behind is None or behind[1].edit:  # an edit of an earlier release can hold many cycles
        return record.finished_seq
    return behind[1].end.seq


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
    """Explain the score that the plugin `?algorithm=` gave to `?node=`, or the node's filter results without a plugin.

    `?version=today` scores the cycle with the default version. `?ahead=1` includes the scores that the workers of an
    open cycle have yet to return.
    """
    node, plugin = request.GET.get("node", ""), request.GET.get("algorithm")
    with open_attempt(cluster, look_ahead(request, get_cycle_or_404(cluster, number))) as attempt:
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
    with open_attempt_or_404(cluster, number) as made:
        return json_response(page_rejected_nodes(request, made))


def page_rejected_nodes(request: HttpRequest, attempt: Attempt) -> RefusedNodes:
    offset, limit = read_number(request, "offset", 0), min(MAX_NODES, read_number(request, "limit", 100))
    search, first_only = request.GET.get("q", "").strip(), request.GET.get("first") == "1"
    return list_rejected_nodes(attempt, search, offset, limit, first_only=first_only)


@past_view
def scores_json(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    """Return the scores of every feasible node as JSON, in the order found."""
    with open_attempt_or_404(cluster, number) as attempt:
        scores = build_score_matrix(attempt)
        return json_response(pick_rows(scores, list(range(len(scores.names)))))


def look_ahead(request: HttpRequest, record: CycleRecord) -> CycleRecord:
    """With `?ahead=1`, return an open cycle's record as it will be after Reduce."""
    is_early = record.decision is None and record.phase not in PHASES[PHASES.index("Reduce") :]
    return replace(record, phase="Reduce") if is_early and request.GET.get("ahead") == "1" else record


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
