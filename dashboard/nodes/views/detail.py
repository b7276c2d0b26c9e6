"""The node page: allocatable and requested resources, the node's pods, and its results in recent cycles."""

from typing import Any

import yaml
from django.core.exceptions import PermissionDenied
from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.views.decorators.http import require_http_methods

from dashboard.common.actions import (
    apply_and_redirect,
    edits_past,
    get_node_or_404,
    get_return_url,
    require_write_access,
)
from dashboard.common.ages import format_before_start, render_age
from dashboard.common.colours import OwnerStyles
from dashboard.common.formatting import count, format_percent, format_timestamp
from dashboard.common.views import cluster_or_404, paginate_rows, past_view, read_at_seq, show
from dashboard.nodes.presenters.bars import Bar, build_bars, build_segments, list_owner_shares
from dashboard.nodes.presenters.devices import list_node_devices
from dashboard.nodes.presenters.owner_styles import load_owner_styles
from dashboard.nodes.presenters.recent_cycles import load_recent_cycles, summarize_recent_cycles
from dashboard.nodes.views.listing import format_status
from dashboard.pods.views.listing import build_pod_row
from scheduler import services, store
from scheduler.engine.cluster.node_info import NodeInfo
from scheduler.engine.values.requests import CPU, node_allocatable
from scheduler.models import Cluster, Node, Pod
from scheduler.selectors.clock import sync_clock
from scheduler.selectors.past import as_of, rows_of
from scheduler.services.access import mask_for_user

OWNERS = 16  # pod owners listed in the legend


@edits_past
@require_http_methods(["GET", "HEAD", "POST"])
def node_page(request: HttpRequest, cluster: str, name: str) -> HttpResponseBase:
    """GET shows the node; POST cordons or uncordons it."""
    row = cluster_or_404(cluster)
    at = read_at_seq(request, row)
    if request.method == "POST":
        return set_schedulable(request, row, name)
    return _render_page(request, sync_clock(row) if at is None else as_of(row, at), name)


def _render_page(request: HttpRequest, cluster: Cluster, name: str) -> HttpResponse:
    row = get_node_or_404(cluster, name)
    pods = paginate_rows(
        request, rows_of(Pod, cluster).filter(node_name=name).order_by("-milli_cpu", "namespace", "name")
    )
    context = {
        "row": row,
        **_build_header(cluster, row),
        **_build_usage_context(cluster, name),
        **_get_manifest_context(mask_for_user(request.user, row.manifest)),
        "pods": [build_pod_row(pod, cluster.now_us) for pod in pods],
        "paging": pods,
        "finished": rows_of(Pod, cluster).filter(node_name=name, phase__in=("Succeeded", "Failed")).count(),
        "here": request.get_full_path(),
        "state": {},
    }
    return show(request, "nodes/detail.html", "nodes", cluster, **context)


def _build_header(cluster: Cluster, row: Node) -> dict[str, Any]:
    """Return the template context for the node page's header: status, summary sentence and age."""
    return {
        "status": format_status(row),
        "sentence": _summarize_node(row),
        "age": render_age(cluster.now_us, row.created_us),
        "before": format_before_start(cluster.start_us, row.created_us, cluster.now_us),
        "created": format_timestamp(row.created_us),
    }


def _build_usage_context(cluster: Cluster, name: str) -> dict[str, Any]:
    """Return the template context for the node's resource bars, devices and pod owners."""
    with store.reading(cluster.pk, cluster.seq) as simulation:
        info = simulation.cluster.infos.get(name)
        if info is None:
            return {"resources": []}
        styles = load_owner_styles(cluster.pk, simulation)
        return {
            "resources": build_bars(info, styles),
            "devices": list_node_devices(simulation, name),
            **_build_owner_context(info, styles),
        }


def _get_manifest_context(manifest: dict[str, Any]) -> dict[str, Any]:
    """Return the template context for the node's labels, taints, conditions and YAML manifest."""
    metadata, spec, reported = (manifest.get(part) or {} for part in ("metadata", "spec", "status"))
    return {
        "labels": sorted((metadata.get("labels") or {}).items()),
        "taints": spec.get("taints") or [],
        "conditions": reported.get("conditions") or [],
        "manifest": yaml.safe_dump(manifest, sort_keys=False, allow_unicode=True),
    }


@past_view
def node_lately(request: HttpRequest, cluster: Cluster, name: str) -> HttpResponse:
    """Render an HTML fragment with the node's results in recent cycles. `?whole=1` adds the scores by plugin."""
    found = summarize_recent_cycles(load_recent_cycles(cluster), name)
    whole = "whole" in request.GET
    return show(request, "nodes/_recent_cycles.html", "nodes", cluster, lately=found, whole=whole, name=name)


def _summarize_node(row: Node) -> str:
    cpu, memory = (
        format_percent(row.requested_milli_cpu, row.milli_cpu),
        format_percent(row.requested_memory, row.memory),
    )
    held = f"`{row.name}` has {count(row.pod_count, 'pod')}"
    if row.unschedulable:
        held += f" and is cordoned{'' if row.ready else ' and not ready'}"
    elif not row.ready:
        held += " and is not ready"
    return f"{held}; {cpu or '0%'} of its cpu and {memory or '0%'} of its memory are requested."


def _build_owner_context(info: NodeInfo, styles: OwnerStyles) -> dict[str, Any]:
    """Return the template context that breaks down the node's requested CPU by pod owner."""
    whole = (node_allocatable(info.node) if info.node else {}).get(CPU, 0)
    asked: Bar = build_bars(info, styles, [CPU])[0]
    found = list_owner_shares(info, styles, CPU)
    summary = ", ".join(f"{one.name} {one.percent}" for one in found[:OWNERS])
    total = max(whole, sum(dict(pod.requested).get(CPU, 0) for pod in info.pods))
    return {
        "owners": found[:OWNERS],
        "more_owners": max(0, len(found) - OWNERS),
        "owners_told": summary,
        "segments": build_segments(info.pods, styles, CPU, total),
        "cpu": asked,
    }


def set_schedulable(request: HttpRequest, cluster: Cluster, name: str) -> HttpResponseBase:
    """Cordon or uncordon the node, then redirect to the page that submitted the form."""
    require_write_access(request)
    cordoned = request.POST.get("form") == "cordon"
    if request.POST.get("form") not in ("cordon", "uncordon"):
        raise PermissionDenied("Unknown action.")
    message = f"{'Cordoned' if cordoned else 'Uncordoned'} {name}."
    return apply_and_redirect(
        request,
        cluster,
        lambda: services.nodes_cordon(cluster.pk, [name], request.user.get_username(), cordoned=cordoned),
        message,
        get_return_url(request, cluster, name),
    )
