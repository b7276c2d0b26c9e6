"""Views that clone a node and edit its labels, taints and resources."""

from typing import Any

from django.contrib import messages
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.shortcuts import redirect
from django.urls import reverse

from dashboard.common.actions import (
    apply_and_redirect,
    finish_change,
    form_view,
    get_form_cluster,
    get_node_or_404,
    past_form,
    require_write_access,
)
from dashboard.common.views import show
from dashboard.nodes.forms import Rows, parse_posted_rows, read_manifest_rows
from scheduler import services
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.state.node_copies import list_taken_node_names
from scheduler.engine.values.integers import parse_whole_number
from scheduler.manifests.form_wording import locate_fault
from scheduler.models import Cluster, Node
from scheduler.selectors.past import read_state
from scheduler.services.node_changes import MAX_CLONES, describe_over_capacity, new_names

LISTED_CLONES = 3  # clone names listed in the preview, besides the last


@past_form
@form_view
def node_clone(request: HttpRequest, cluster: str, name: str) -> HttpResponseBase:
    require_write_access(request, "scheduler.add_node", "nodes", deed="makes")
    row = get_form_cluster(request, cluster)
    node = get_node_or_404(row, name)
    raw = request.POST.get("copies", request.GET.get("copies", "1"))
    copies = parse_whole_number(raw)
    if copies is None or not 0 < copies <= MAX_CLONES:
        error = f"Enter a number from 1 to {MAX_CLONES} (got {raw[:20] or 'no value'})."
        return _render_clone_form(request, row, node, copies=raw, fault=error)
    with read_state(row) as simulation:
        names = new_names(name, copies, list_taken_node_names(simulation))
    if request.method == "POST":
        return apply_and_redirect(
            request,
            row,
            lambda: services.node_clone(row.pk, name, copies, request.user.get_username()),
            f"Created {names[0] if copies == 1 else f'{copies} nodes, {names[0]} to {names[-1]}'}.",
            reverse("nodes", args=(row.name,)),
        )
    listed_names = names[:LISTED_CLONES] if copies > LISTED_CLONES + 1 else names
    return _render_clone_form(
        request, row, node, copies=copies, names=listed_names, last=names[-1] if len(listed_names) < copies else ""
    )


def _render_clone_form(request: HttpRequest, cluster: Cluster, node: Node, **more: Any) -> HttpResponse:
    context = {"node": node, "called": f"`{node.name}`", "most": MAX_CLONES}
    return show(request, "nodes/clone.html", "nodes", cluster, **context, **more)


@past_form
@form_view
def node_edit(request: HttpRequest, cluster: str, name: str) -> HttpResponseBase:
    """Show the form for a node's labels, taints and allocatable resources, and save it on POST."""
    require_write_access(request)
    row = get_form_cluster(request, cluster)
    node = get_node_or_404(row, name)
    if request.method != "POST":
        return _render_edit_form(request, row, node, read_manifest_rows(node.manifest))
    rows = parse_posted_rows(request.POST)
    if rows.faults:
        return _render_edit_form(request, row, node, rows, status=400)
    try:
        actor, amounts = request.user.get_username(), rows.as_allocatable
        committed = services.node_edit(row.pk, name, rows.as_labels, rows.as_taints, actor, allocatable=amounts)
    except Invalid as error:
        rows.faults.extend(map(locate_fault, getattr(error, "faults", (error,))))
        return _render_edit_form(request, row, node, rows, status=400)
    except Refused as error:
        messages.error(request, str(error))
        return redirect("nodes", cluster=row.name)
    response = finish_change(request, row, committed, f"Updated {name}.", reverse("node", args=(row.name, name)))
    if committed.events and (over := describe_over_capacity(get_node_or_404(row, name).manifest)):
        messages.warning(request, over)
    return response


def _render_edit_form(
    request: HttpRequest, cluster: Cluster, node: Node, rows: Rows, status: int = 200
) -> HttpResponse:
    with read_state(cluster) as simulation:
        evicts = simulation.settings.has_node_lifecycle
    response = show(
        request, "nodes/edit.html", "nodes", cluster, node=node, called=f"`{node.name}`", rows=rows, evicts=evicts
    )
    response.status_code = status
    return response
