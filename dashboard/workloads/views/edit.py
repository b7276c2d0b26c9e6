"""Views that scale a workload and add a Deployment. Both end on the workload's page, with the simulated outcome."""

import json
from typing import Any

from django.contrib import messages
from django.http import HttpRequest, HttpResponseBase
from django.shortcuts import redirect
from django.views.decorators.http import require_POST
from msgspec.structs import replace

from dashboard.common import actions
from dashboard.common.edits import asks_to_settle
from dashboard.common.links import get_object_url
from dashboard.common.views import cluster_or_404, show
from dashboard.workloads.forms import MAX_REPLICAS, DeploymentForm
from dashboard.workloads.presenters.scaling import Scaling, describe_outcome
from dashboard.workloads.views.detail import get_workload, read_key
from scheduler import services, store
from scheduler.engine.errors import Invalid, PodiumError, Refused
from scheduler.engine.formatting import count
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.placeholders import Placeholders
from scheduler.engine.state.autoscalers import find_autoscaler
from scheduler.engine.values.integers import parse_whole_number
from scheduler.models import Cluster
from scheduler.selectors.evictions import limit_preview
from scheduler.selectors.inventory import get_pools
from scheduler.services.coverage import list_unlogged_omissions
from scheduler.services.objects import manifest_of
from scheduler.services.what_if import parse_question
from scheduler.services.workloads import workloads_scale
from scheduler.store.visibility import are_values_hidden
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.preview import MAX_STEPS

_APPLIED_METADATA = ("name", "namespace", "labels", "annotations")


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
    return _finish(request, row, key, committed, f"Scaled {name} to {count(replicas, 'replica')}.", scaling.caution)


@actions.form_view
def add_deployment(request: HttpRequest, cluster: str) -> HttpResponseBase:
    actions.require_write_access(request)
    row, form = cluster_or_404(cluster), DeploymentForm(request.POST if request.method == "POST" else None)
    with store.reading(row.pk) as simulation:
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
            return _finish(request, row, key, committed, f"Created Deployment {key[1]}/{key[2]}.")
    selectors = sorted({pool.selector for pool in get_pools(row)} - {""})
    response = show(request, "workloads/add.html", "workloads", row, form=form, selectors=selectors)
    response.status_code = 400 if form.errors else 200
    return response


def _finish(
    request: HttpRequest, cluster: Cluster, key: ObjectKey, committed: services.Committed, text: str, caution: str = ""
) -> HttpResponseBase:
    """End on the workload's page. A request without `?settle=1` runs nothing, and gets the outcome on a copy."""
    response = actions.finish_change(request, cluster, committed, text, get_object_url(cluster, key))
    if not asks_to_settle(request):
        _announce_outcome(request, cluster, key, committed)
        if caution:
            messages.warning(request, caution)
    return response


def _announce_outcome(request: HttpRequest, cluster: Cluster, key: ObjectKey, committed: services.Committed) -> None:
    """Say what comes of the change, by applying the changed workload as a release to the state before it."""
    if not committed.events:
        return
    try:
        changed = _strip_server_fields(manifest_of(cluster.pk, key))
        if are_values_hidden():
            changed = Placeholders().hide_values(changed)
        manifest = json.dumps(changed)
        question = parse_question({"kind": "apply", "manifest": manifest, "tool": "kubectl", "max_steps": MAX_STEPS})
        with store.reading(cluster.pk, committed.first_seq - 1) as simulation:
            question = replace(question, unsimulated=list_unlogged_omissions(cluster, simulation.settings))
            result = Analysis(simulation, question, limit_preview(simulation), suggests_fixes=False).answer()
    except PodiumError as error:
        messages.info(request, f"The outcome was not simulated: {error}")
    else:
        level = messages.SUCCESS if result.verdict == "ok" else messages.WARNING
        messages.add_message(request, level, describe_outcome(result, key))


def _strip_server_fields(manifest: dict[str, Any]) -> dict[str, Any]:
    metadata = {name: value for name, value in manifest["metadata"].items() if name in _APPLIED_METADATA}
    return {name: value for name, value in manifest.items() if name != "status"} | {"metadata": metadata}
