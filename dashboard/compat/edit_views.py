"""Views that end an edit, and that start, follow and cancel its run."""

from django.contrib import messages
from django.db import DatabaseError
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.views.decorators.http import require_POST

from dashboard.board.commands import NO_RUNNER
from dashboard.board.edits.views import get_next_url
from dashboard.common.actions import form_view, require_write_access
from dashboard.common.edits import render_undo_button
from dashboard.common.links import find_surviving_url
from dashboard.common.views import PageNotFound, cluster_or_404, cluster_view, json_response, show
from dashboard.compat.forecast_waits import present_forecast
from dashboard.compat.settling import announce_outcome, asks_to_settle, report_unsaved_run, settle_and_redirect
from dashboard.compat.status_views import load_line, render_line
from scheduler import execution, services
from scheduler.compat.settled_edits import request_run, settle_edit
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.edits import load_edits
from scheduler.services.resources.requeued_pods import format_requeued_pods
from scheduler.services.running.runs import run_to_end


def _get_edit(cluster: Cluster, last_seq: int | None) -> Edit:
    if edit := Edit.objects.filter(cluster=cluster, last_seq=last_seq or 0).first():
        return edit
    raise PageNotFound(f"Edit not found in cluster `{cluster.name}`.")


@require_POST
def finish_edit(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """End the edit that was saved up to event `last`. Without `?settle=1`, the stepping is left to the user."""
    require_write_access(request)
    row = cluster_or_404(cluster)
    edit, address = _get_edit(row, parse_whole_number(request.POST.get("last", ""))), get_next_url(request, row)
    if asks_to_settle(request):
        return settle_and_redirect(request, row, edit.last_seq, address)
    listed = load_edits(row.pk, edit.last_seq).edits[-1]
    context = {
        "edit": listed,
        "cluster": row,
        "requeued": format_requeued_pods(row.pk, edit.first_seq, edit.last_seq),
        "undo": render_undo_button(edit.first_seq, edit.last_seq),
    }
    messages.success(request, render_to_string("compat/_edit_saved.html", context))
    return redirect(address)


@require_POST
def start_run(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """Run a cluster that has work left, such as an edit from the board or the API."""
    require_write_access(request)
    row = cluster_or_404(cluster)
    try:
        head = request_run(row.pk, request.user.get_username())
    except PodiumError as error:
        messages.error(request, str(error))
        return redirect(get_next_url(request, row))
    return settle_and_redirect(request, row, head, get_next_url(request, row))


@form_view
def run_edit(request: HttpRequest, cluster: str, number: int) -> HttpResponseBase:
    """POST runs the edit that ends at event `number`. GET shows its progress, or goes on to its result."""
    require_write_access(request)
    row = cluster_or_404(cluster)
    edit, address, failure = _get_edit(row, number), get_next_url(request, row), ""
    if request.method == "POST" and row.seq == number:
        try:
            settle_edit(row.pk, number, request.user.get_username())
        except PodiumError as error:
            failure = str(error)
        except DatabaseError as error:
            failure = report_unsaved_run(error)
        row.refresh_from_db()
        edit.refresh_from_db()
    if not request.accepts("text/html"):
        return json_response({"error": failure})
    if row.seq == number:
        listed = load_edits(row.pk, number).last
        return show(request, "compat/edit_run.html", "", row, edit=listed, head=number, here=address, failure=failure)
    if edit.outcome:
        announce_outcome(request, row, address)
    else:
        messages.warning(request, "The cluster changed during the run, so the edit was not simulated.")
    return redirect(find_surviving_url(row, address))


@cluster_view
def get_progress(request: HttpRequest, cluster: Cluster, number: int) -> HttpResponse:
    return json_response({"progress": _get_edit(cluster, number).progress, "ended": cluster.seq != number})


@require_POST
def cancel_run(request: HttpRequest, cluster: str, number: int) -> HttpResponseBase:
    """Take back the edit, which also ends its run. A run that has just finished is taken back with it."""
    require_write_access(request)
    row = cluster_or_404(cluster)
    edit = _get_edit(row, number)
    try:
        services.undo_to(row.pk, edit.undo_seq, request.user.get_username(), edit.end_seq)
        messages.success(request, "Cancelled. The edit is undone.")
    except Refused as error:
        messages.error(request, str(error))
    return redirect(find_surviving_url(row, get_next_url(request, row)))


@require_POST
def play_edit(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """Run to the end at once, and open the board."""
    require_write_access(request)
    row = cluster_or_404(cluster)
    try:
        if execution.alive("runner") is False:
            raise Refused(NO_RUNNER)
        run_to_end(row.pk)
    except Refused as error:
        messages.error(request, str(error))
    return redirect("board", row.name)


@cluster_view
def show_forecast(request: HttpRequest, cluster: Cluster, waits: bool = False) -> HttpResponse:
    """Render the latest edit's forecast, also after later steps. Only with `waits` is it computed."""
    page, at, log, bar = load_line(request, cluster, waits)
    if bar is None:
        return HttpResponse()
    return render_line(request, cluster, present_forecast(cluster, page, log, bar), at, {})
