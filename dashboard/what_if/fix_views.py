"""Views that show the result of a fix without storing anything, and replay it in a branch.

The query names the fix: `event`, and either `finding` and `remedy`, or `pod` and `fix`.
"""

from dataclasses import replace
from urllib.parse import urlencode

from django.http import HttpRequest, HttpResponseBase
from django.urls import reverse
from django.views.decorators.http import require_POST

from dashboard.common.results import may_branch, redirect_to_replay
from dashboard.common.views import PageNotFound, cluster_or_404, cluster_view, read_at_seq, show
from dashboard.what_if import presenters
from dashboard.what_if.views import read_seq
from scheduler import store
from scheduler.analysis.causes import Remedy
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.formatting import strip_markup
from scheduler.models import Cluster
from scheduler.reports.what_if_page import FixRow
from scheduler.selectors.past import as_of
from scheduler.selectors.problems import get_audit, get_remedies
from scheduler.services.fixes import branch_with_remedy, find_pod_remedy, simulate_remedy
from scheduler.services.mirrors import get_context
from scheduler.what_if.result import SuggestedFix


@cluster_view
def show_fix_result(request: HttpRequest, cluster: Cluster) -> HttpResponseBase:
    seq, source = read_seq(cluster, request.GET.get("event", "")), _find_source(request, cluster)
    try:
        remedy, *others = _find_remedies(request, cluster, seq)
        result = simulate_remedy(cluster.pk, seq, remedy)
    except PodiumError as error:
        raise PageNotFound(str(error), source) from None
    context = presenters.present_fix(result, cluster, "/".join(remedy.workload), remedy.drawbacks)
    kube_context = get_context(cluster.pk)
    query = request.GET.dict() | {"event": seq}
    rows = [FixRow(0, SuggestedFix(**remedy.as_json(kube_context)), is_shown=True)]
    for index, other in enumerate(others, 1):
        url = f"?{urlencode(query | {'remedy': other.id})}"
        rows.append(FixRow(index, SuggestedFix(**other.as_json(kube_context)), url))
    at = read_at_seq(request, cluster)
    shown = cluster if at is None else as_of(cluster, at)
    context |= {
        "answer": replace(context["answer"], fixes=rows),
        "title": strip_markup(remedy.title),
        "source": source,
        "is_outdated": presenters.is_outdated(shown, seq),
        "replay_url": may_branch(request) and f"{reverse('fix-replay', args=(cluster.name,))}?{urlencode(query)}",
    }
    return show(request, "what_if/result.html", "problems", shown, **context)


@require_POST
def replay_fix(request: HttpRequest, cluster: str) -> HttpResponseBase:
    row = cluster_or_404(cluster)
    seq = read_seq(row, request.GET.get("event", ""))

    def create_branch() -> Cluster:
        return branch_with_remedy(row.pk, seq, _find_remedies(request, row, seq)[0], request.user.get_username())

    identity = ("fix", str(seq), *(request.GET.get(name, "") for name in ("finding", "remedy", "pod", "fix")))
    return redirect_to_replay(request, row, identity, create_branch, reverse("problems", args=(cluster,)))


def _find_source(request: HttpRequest, cluster: Cluster) -> tuple[str, str]:
    """Return the address and the name of the page that offers the fix."""
    with store.reading(cluster.pk, cluster.seq) as simulation:
        pod = simulation.pods.get(request.GET.get("pod", ""))
    if pod:
        return reverse("pod", args=(cluster.name, *pod.key.split("/"))), pod.key
    return reverse("problems", args=(cluster.name,)), "Problems"


def _find_remedies(request: HttpRequest, cluster: Cluster, seq: int) -> list[Remedy]:
    """Return the fix that the query names, then its finding's other fixes that have a result. Raises Refused."""
    if seq < store.pruned_seq(cluster.pk):
        raise Refused(f"This fix is older than the history that `{cluster.name}` keeps.")
    if "pod" in request.GET:
        with store.reading(cluster.pk, seq) as simulation:
            return [find_pod_remedy(simulation, request.GET["pod"][:400], request.GET.get("fix", ""))]
    then, asked = as_of(cluster, seq), request.GET.get("remedy")
    findings = (finding for finding in get_audit(then).findings if finding.id == request.GET.get("finding"))
    remedies = [remedy for finding in findings for remedy in get_remedies(then, finding) if remedy.is_playable]
    if not any(remedy.id == asked for remedy in remedies):
        raise Refused("This fix no longer applies.")
    return sorted(remedies, key=lambda remedy: remedy.id != asked)
