"""Views that play a what-if result or a fix in a new branch."""

from django.contrib import messages
from django.core.exceptions import PermissionDenied
from django.http import HttpRequest, HttpResponseBase
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from dashboard.common import actions
from dashboard.common.branches import announce_branch, may_branch
from dashboard.common.views import cluster_or_404, read_at_seq
from dashboard.compat.results import redirect_to_replay, simulate_branch
from dashboard.problems.views import find_finding
from dashboard.what_if.fix_views import find_remedies
from dashboard.what_if.views import get_job, read_seq
from scheduler.compat import replays
from scheduler.engine.errors import PodiumError, Refused
from scheduler.engine.formatting import strip_markup
from scheduler.models import Cluster
from scheduler.models.what_if import WhatIfJob
from scheduler.selectors.past import as_of
from scheduler.selectors.problems import get_remedies
from scheduler.services.analyses import what_if
from scheduler.services.edits.undo import undo_to
from scheduler.services.trials.fixes import branch_with_remedy


@require_POST
def open_branch(request: HttpRequest, cluster: str, number: int) -> HttpResponseBase:
    """Create a branch with the job's change. With `play`, run it and show its result instead of its board."""
    if not may_branch(request):
        raise PermissionDenied("You do not have permission to create branches.")
    job = get_job(request, cluster_or_404(cluster), number)
    domain, plays = request.POST.get("domain", ""), "play" in request.POST
    try:
        branch = replays.open_branch(job, domain, request.user.get_username(), named=plays)
        address = simulate_branch(request, branch, job=job.pk, domain=domain) if plays else branch.get_absolute_url()
    except PodiumError as error:
        messages.error(request, str(error))
        return redirect("what-if-job", cluster, number)
    if not plays:
        announce_branch(request, cluster, branch)
    _warn_of_differences(request, job)
    return redirect(address)


@require_POST
def replay_job(request: HttpRequest, cluster: str, number: int) -> HttpResponseBase:
    row = cluster_or_404(cluster)
    job = get_job(request, row, number)
    over_time = (job.result or {}).get("over_time")
    profile = request.POST.get("profile", over_time["recommended"] or "current") if over_time else ""
    identity = ("job", job.pk, profile) if profile else ("job", job.pk)

    def create_branch() -> Cluster:
        branch = replays.open_branch(job, profile, actor=request.user.get_username(), named=True)
        _warn_of_differences(request, job)
        return branch

    way_back = reverse("what-if-job", args=(cluster, number))
    return redirect_to_replay(request, row, identity, create_branch, way_back)


def _warn_of_differences(request: HttpRequest, job: WhatIfJob) -> None:
    if what_if.has_dropped_values(job):
        messages.warning(request, "The branch has placeholders instead of the release's sensitive values.")
    if "over_time" in job.result:
        messages.info(request, "The branch plays one run, without consolidation. Its ties may be broken differently.")
    if job.result["depends_on_ties"]:
        messages.warning(
            request, "This verdict depends on ties. The branch plays the first seed, which may end differently."
        )


@require_POST
def replay(request: HttpRequest, cluster: str) -> HttpResponseBase:
    """Take a branch back to event `start`, where its change was made, unless it has changed since event `end`."""
    actions.require_write_access(request)
    row = cluster_or_404(cluster)
    start, end = (read_seq(row, request.POST.get(name, "")) for name in ("start", "end"))
    try:
        if start < end:
            undo_to(row.pk, start, request.user.get_username(), end)
        messages.success(request, "The change is made, and nothing has been scheduled yet. Step or run to see it.")
    except PodiumError as error:
        messages.error(request, str(error))
    return redirect("board", row.name)


@require_POST
def replay_fix(request: HttpRequest, cluster: str) -> HttpResponseBase:
    row = cluster_or_404(cluster)
    seq = read_seq(row, request.GET.get("event", ""))

    def create_branch() -> Cluster:
        return branch_with_remedy(row.pk, seq, find_remedies(request, row, seq)[0], request.user.get_username())

    identity = ("fix", str(seq), *(request.GET.get(name, "") for name in ("finding", "remedy", "pod", "fix")))
    return redirect_to_replay(request, row, identity, create_branch, reverse("problems", args=(cluster,)))


@require_POST
def show_result(request: HttpRequest, cluster: str, finding: str) -> HttpResponseBase:
    """Apply the posted `remedy` of a finding at event `?at=` to a branch, run it, and redirect to its result."""
    if not may_branch(request):
        raise PermissionDenied("You do not have permission to create branches.")
    latest = cluster_or_404(cluster)
    then = as_of(latest, read_at_seq(request, latest) or latest.seq)
    found, asked = find_finding(then, finding), request.POST.get("remedy")
    remedies = get_remedies(then, found) if found else []
    try:
        if (remedy := next((fix for fix in remedies if fix.id == asked and fix.is_playable), None)) is None:
            raise Refused("This fix no longer applies.")
        branch = branch_with_remedy(then.pk, then.seq, remedy, request.user.get_username())
        return redirect(simulate_branch(request, branch, remedy.workload))
    except PodiumError as error:
        messages.error(request, strip_markup(str(error)))
        return redirect("problems", cluster)
