"""Views that run an edit, follow and cancel a long run, take edits back, and offer a branch of a mirror."""

from django.contrib import messages
from django.db import DatabaseError
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.urls import reverse
from django.views.decorators.http import require_POST

from dashboard.common.actions import form_view, require_write_access
from dashboard.common.edits import (
    announce_outcome,
    asks_to_settle,
    render_undo_button,
    report_unsaved_run,
    settle_and_redirect,
)
from dashboard.common.links import find_surviving_url
from dashboard.common.views import PageNotFound, cluster_or_404, cluster_view, json_response, read_at_seq, show
from dashboard.edits.restoring import move_start, restore
from scheduler import services
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster
from scheduler.models.edit import Edit
from scheduler.selectors.edits import load_edits
from scheduler.services.addresses import sanitize_redirect
from scheduler.services.edit_runs import request_run, settle_edit
from scheduler.services.requeued_pods import format_requeued_pods


def get_next_url(request: HttpRequest, cluster: Cluster) -> str:
    given = request.POST.get("next") or request.GET.get("next", "")
    return sanitize_redirect(given) or reverse("problems", args=(cluster.name,))


def _get_edit(cluster: Cluster, last_seq: int | None) -> Edit:
    if edit := Edit.objects.filter(cluster=cluster, last_seq=last_seq or 0).first():
        return edit
    raise PageNotFound(f"Edit not found in cluster `{cluster.name}`.")


@cluster_view
def show_menu(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    """Render the header's list of edits, for a page that follows the cluster."""
    here, at = get_next_url(request, cluster), read_at_seq(request, cluster)
    return show(request, "edits/_menu.html", "", cluster, here=here, at=at)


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
    messages.success(request, render_to_string("edits/_saved.html", context))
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
        return show(request, "edits/run.html", "", row, edit=listed, head=number, here=address, failure=failure)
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
def restore_state(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """Go back `to` the "snapshot", the "start", the state before the "last" edit, or the one that was just "undone".

    "from-SEQ" takes back the edit that begins at that event with all later ones, and "only-SEQ" repeats those.
    "reversal" takes back the latest of these requests, or a move of the start.
    `edit` is the first event of the last edit that the user saw, so that nobody's newer edit is lost unseen.
    """
    require_write_access(request)
    row = cluster_or_404(cluster)
    seen_edit = parse_whole_number(request.POST.get("edit", "")) or 0
    try:
        text = restore(row.pk, request.POST.get("to", ""), seen_edit, request.user.get_username())
        messages.success(request, text, extra_tags="spoken")
    except Refused as error:
        messages.error(request, str(error))
    return redirect(find_surviving_url(row, get_next_url(request, row)))


@require_POST
def make_start(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """Make the event `at`, or else the latest, the one to which Restart and Reset return."""
    require_write_access(request)
    row, given = cluster_or_404(cluster), request.POST.get("at", "")
    seq = parse_whole_number(given)
    if given and not 0 < (seq or 0) <= row.seq:
        raise PageNotFound(f"No such event in `{row.name}`. The latest event is {row.seq}.")
    try:
        messages.success(request, move_start(row.pk, seq), extra_tags="spoken")
    except Refused as error:
        messages.error(request, str(error))
    return redirect(get_next_url(request, row))


@cluster_view
def offer_branch(request: HttpRequest, cluster: Cluster) -> HttpResponseBase:
    address = get_next_url(request, cluster)
    if not hasattr(cluster, "mirror"):
        return redirect(address)
    return show(request, "edits/offer.html", "", cluster, here=address, at=read_at_seq(request, cluster))
