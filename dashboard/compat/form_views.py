"""Forms that the drawer has replaced, and the switch that enables controllers."""

from functools import partial

from django.contrib import messages
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from dashboard.common import actions
from dashboard.common.actions import (
    finish_change,
    form_view,
    get_form_cluster,
    get_node_or_404,
    past_form,
    require_write_access,
)
from dashboard.common.links import get_object_url
from dashboard.common.views import cluster_or_404, show
from dashboard.compat.deployment_form import DeploymentForm
from dashboard.compat.node_form import Rows, parse_posted_rows, read_manifest_rows
from scheduler import services
from scheduler.engine.errors import Invalid, Refused
from scheduler.manifests.form_wording import locate_fault
from scheduler.models import Cluster, Node
from scheduler.selectors.inventory import get_pools
from scheduler.selectors.past import read_state
from scheduler.services.accounts.addresses import sanitize_redirect
from scheduler.services.resources.node_changes import describe_over_capacity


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
        request, "compat/node_edit.html", "nodes", cluster, node=node, called=f"`{node.name}`", rows=rows, evicts=evicts
    )
    response.status_code = status
    return response


@actions.past_form
@actions.form_view
def add_deployment(request: HttpRequest, cluster: str) -> HttpResponseBase:
    actions.require_write_access(request)
    row = actions.get_form_cluster(request, cluster)
    form = DeploymentForm(request.POST if request.method == "POST" else None)
    with read_state(row) as simulation:
        if simulation.settings.behavior.is_classic:
            del form.fields["zone_spread"]
    if form.is_valid():
        key = ("Deployment", form.cleaned_data["namespace"], form.cleaned_data["name"])
        try:
            committed = services.object_create(row.pk, form.build_manifest(), request.user.get_username())
        except Invalid as error:
            form.add_rejections(getattr(error, "faults", (error,)))
        except Refused as error:
            form.add_error(None, str(error))
        else:
            text = f"Created Deployment {key[1]}/{key[2]}."
            return actions.finish_change(request, row, committed, text, get_object_url(row, key))
    selectors = sorted({pool.selector for pool in get_pools(row)} - {""})
    response = show(request, "compat/deployment_add.html", "workloads", row, form=form, selectors=selectors)
    response.status_code = 400 if form.errors else 200
    return response


@require_POST
def enable_controllers(request: HttpRequest, cluster: str) -> HttpResponseBase:
    actions.require_write_access(request)
    row = cluster_or_404(cluster)
    enable = partial(services.controllers_switch, row.pk, request.user.get_username(), on=True)
    message = "Controllers enabled. Run the simulation to create the missing pods."
    address = sanitize_redirect(request.POST.get("next", "")) or reverse("workloads", args=(row.name,))
    return actions.apply_and_redirect(request, row, enable, message, address)
