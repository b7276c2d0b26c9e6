"""Problems by root cause."""

from dataclasses import replace
from typing import Any

from django.http import HttpRequest, HttpResponse
from django.shortcuts import render

from dashboard.common.views import paged, past_view, show
from scheduler import store
from scheduler.engine.analysis.diagnosis.causes import Remedy
from scheduler.engine.analysis.diagnosis.findings import Finding
from scheduler.engine.analysis.diagnosis.pods import Outcome
from scheduler.engine.analysis.diagnosis.suggestions import convert_fix, has_pool_remedies, leads_with_search
from scheduler.engine.analysis.fixes.kubectl import add_context
from scheduler.engine.formatting import strip_markup
from scheduler.engine.objects import ObjectKey
from scheduler.models import Cluster
from scheduler.selectors.problems import get_audit, search_fix, try_pool_fixes
from scheduler.services.coverage import load_input_notices
from scheduler.services.mirrors import get_context

LISTED_PODS, LISTED_WORKLOADS = 20, 50


@past_view
def list_problems(request: HttpRequest, cluster: Cluster) -> HttpResponse:
    audit, context = get_audit(cluster), get_context(cluster.pk)
    with store.reading(cluster.pk, cluster.seq) as simulation:
        controllers = simulation.settings.controllers
    page = paged(request, [finding for finding in audit.findings if _matches_finding(request, finding)])
    lacks_pods = any(problem.diagnosis.outcome is Outcome.NOT_CREATED for problem in audit.problems)
    return show(
        request,
        "problems/list.html",
        "problems",
        cluster,
        audit=audit,
        summary=audit.summarize(),
        notices=load_input_notices(cluster),
        rows=[_build_row(finding, context) for finding in page],
        paging=page,
        offers_controllers=not controllers and lacks_pods,
    )


def _matches(request: HttpRequest, workload: ObjectKey, reason: str = "") -> bool:
    return request.GET.get("q", "").strip().lower() in "{} {}/{} {}".format(*workload, reason).lower()


def _matches_finding(request: HttpRequest, finding: Finding) -> bool:
    return any(_matches(request, symptom.subject, strip_markup(finding.title)) for symptom in finding.symptoms)


def _build_row(finding: Finding, context: str) -> dict[str, Any]:
    is_deferred = has_pool_remedies(finding)  # the page fetches them with their results
    return {
        "finding": finding,
        "symptoms": [
            (symptom, [key.partition("/")[2] for key in symptom.pods[:LISTED_PODS]], len(symptom.pods[LISTED_PODS:]))
            for symptom in finding.symptoms[:LISTED_WORKLOADS]
        ],
        "more": len(finding.symptoms[LISTED_WORKLOADS:]),
        "remedies": [] if is_deferred else [_present_remedy(remedy, context) for remedy in finding.cause.remedies],
        "searched_pod": finding.searchable and finding.searchable.pods[0].partition("/")[2],
        "leads_with_search": is_deferred or leads_with_search(finding),
    }


def _present_remedy(remedy: Remedy, context: str) -> Remedy:
    return replace(remedy, commands=tuple(add_context(line, context) for line in remedy.commands))


@past_view
def show_fix(request: HttpRequest, cluster: Cluster, finding: str) -> HttpResponse:
    """Return the best simulated fix for a finding as a fragment of the Problems page."""
    found = next((candidate for candidate in get_audit(cluster).findings if candidate.id == finding), None)
    if found is None:
        return render(request, "problems/_remedy.html", {"is_gone": True})
    if has_pool_remedies(found):
        remedies = [_present_remedy(remedy, get_context(cluster.pk)) for remedy in try_pool_fixes(cluster, found)]
        return render(request, "problems/_remedies.html", {"finding": found, "remedies": remedies or [None]})
    fix = search_fix(cluster, found)
    remedy = _present_remedy(convert_fix(fix), get_context(cluster.pk)) if fix else None
    return render(request, "problems/_remedy.html", {"remedy": remedy})
