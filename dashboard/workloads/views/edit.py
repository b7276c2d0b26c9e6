"""Views that scale a workload and add a Deployment. Both end on the workload's page."""

from django.contrib import messages
from django.http import HttpRequest, HttpResponseBase
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from dashboard.common import actions
from dashboard.common.links import get_object_url
from dashboard.common.views import cluster_or_404, show
from dashboard.workloads.forms import MAX_REPLICAS, DeploymentForm
from dashboard.workloads.presenters.scaling import Scaling
from dashboard.workloads.views.detail import get_workload, read_key
from scheduler import services, store
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.formatting import count
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.engine.values.integers import parse_whole_number
from scheduler.selectors.inventory import get_pools
from scheduler.selectors.past import read_state
from scheduler.services.workloads import workloads_scale


@actions.edits_past
@require_POST
def scale_workload(request: HttpRequest, cluster: str, kind: str, namespace: str, name: str) -> HttpResponseBase:
    actions.require_write_access(request)
    row, key = cluster_or_404(cluster), read_key(kind, namespace, name)
    workload, replicas = get_workload(row, key), parse_whole_number(request.POST.get("replicas", "").strip())
    with store.reading(row.pk, row.seq) as simulation:
        scaling = Scaling(workload, find_autoscaler(simulation, key))
    try:
        if replicas is None or replicas > MAX_REPLICAS:
            raise Refused(f"Not scaled: enter a whole number from 0 to {MAX_REPLICAS:,}.")
        if obstacle := scaling.check_replicas(replicas):
            raise Refused(obstacle)
        committed = workloads_scale(row.pk, [key], replicas, request.user.get_username())
    except (Invalid, Refused) as error:
        messages.error(request, str(error))
        return redirect(get_object_url(row, key))
    size = count(replicas, "replica")
    text = f"Scaled {name} to {size}." if committed.events else f"{name} is already set to {size}."
    return actions.finish_change(request, row, committed, text, get_object_url(row, key))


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
    response = show(request, "workloads/add.html", "workloads", row, form=form, selectors=selectors)
    response.status_code = 400 if form.errors else 200
    return response
