"""What-if analyses, as background jobs. They only read the cluster, so every user who can see it may start one."""

from datetime import datetime
from typing import Any, Literal

from django.http import Http404, HttpRequest
from ninja import Field, Query, Router, Schema, Status
from pydantic import create_model

from dashboard.access import may_view_values
from dashboard.api.v1.auth import get_cluster, require_permissions
from dashboard.api.v1.errors import describe_responses
from dashboard.api.v1.imports import Progress
from dashboard.api.v1.parameters import MAX_INTEGER, ClusterName, Input, Number, Page, Paging, paginate
from scheduler.models.what_if import WhatIfJob
from scheduler.services.accounts.access import REPLACE, WRITE
from scheduler.services.accounts.withholding import screen_job
from scheduler.services.analyses import what_if
from scheduler.services.analyses.what_if_fields import OPTION_FIELDS
from scheduler.what_if.question import Kind

router = Router(tags=["What-if jobs"])


class Question(create_model("Options", __base__=Input, **OPTION_FIELDS)):  # type: ignore[misc]
    kind: Kind
    seq: int | None = Field(None, ge=1, le=MAX_INTEGER, description="The event to ask about. Default: the latest.")


class WhatIfSummary(Schema):
    id: int
    title: str
    state: Literal["waiting", "running", "done", "failed", "cancelled"]
    seq: int
    created: datetime
    user: str


class WhatIfPage(Page):
    items: list[WhatIfSummary]


class WhatIf(WhatIfSummary):
    question: dict[str, Any] = Field(
        description="As parsed. Sensitive values are masked unless the user may see them, and for everyone once a "
        "mirror's job has ended. A cancelled job has no manifests. `instance_types` has only their names, "
        "and is empty until they are parsed. A `scenario` has only the number of its steps."
    )
    progress: Progress
    error: str = Field(description="Why the job failed; empty otherwise.")
    result: dict[str, Any] | None = Field(description="What `podium what-if -o json` prints; null until it is done.")


def _summarize_job(job: WhatIfJob) -> dict[str, Any]:
    user = job.user.get_username() if job.user else ""
    return {"id": job.pk, "title": job.title, "state": job.state, "seq": job.seq, "created": job.created, "user": user}


def _describe_job(request: HttpRequest, job: WhatIfJob) -> dict[str, Any]:
    job = screen_job(job, request.user)
    described = what_if.describe_job(job, reveal=may_view_values(request))
    return {**described, "title": job.title, "state": str(job.state)}


def _get_job(request: HttpRequest, cluster: str, number: int) -> WhatIfJob:
    try:
        return what_if.get_job(get_cluster(request, cluster), number)
    except WhatIfJob.DoesNotExist:
        raise Http404(f"What-if job {number} not found in cluster {cluster}.") from None


@router.get("/clusters/{cluster}/what-if", response=describe_responses(200, WhatIfPage))
def list_what_if_jobs(request: HttpRequest, cluster: ClusterName, paging: Query[Paging]) -> Any:
    """List the cluster's what-if analyses, newest first, without their results."""
    jobs = what_if.list_jobs(get_cluster(request, cluster))
    return paginate(jobs, paging, lambda page: (_summarize_job(screen_job(job, request.user)) for job in page))


@router.post("/clusters/{cluster}/what-if", response=describe_responses(202, WhatIf))
def start_what_if(request: HttpRequest, cluster: ClusterName, body: Question) -> Any:
    """Start a what-if analysis with the options of `podium what-if`. Poll the job until it has ended.

    The cluster is not changed, so this also works on a mirror.
    """
    data = body.model_dump(exclude={"seq"}, exclude_unset=True)
    job = what_if.submit_question(get_cluster(request, cluster), data, request.user, body.seq)
    return Status(202, _describe_job(request, job))


@router.get("/clusters/{cluster}/what-if/{number}", response=describe_responses(200, WhatIf))
def read_what_if(request: HttpRequest, cluster: ClusterName, number: Number) -> Any:
    """Return the progress of an analysis, and its result once it is done."""
    return _describe_job(request, _get_job(request, cluster, number))


@router.delete("/clusters/{cluster}/what-if/{number}", response=describe_responses(204, None))
def delete_what_if(request: HttpRequest, cluster: ClusterName, number: Number) -> Any:
    """Delete an analysis, finished or not. Deleting another user's needs the permission to delete clusters."""
    job = _get_job(request, cluster, number)
    if job.user_id != request.user.pk:
        require_permissions(request, REPLACE)
    what_if.delete_job(job)
    return Status(204, None)


@router.post("/clusters/{cluster}/what-if/{number}/cancel", response=describe_responses(200, WhatIf))
def cancel_what_if(request: HttpRequest, cluster: ClusterName, number: Number) -> Any:
    """Stop an analysis. Stopping another user's needs the permission to change clusters."""
    job = _get_job(request, cluster, number)
    if job.user_id != request.user.pk:
        require_permissions(request, WRITE)
    what_if.cancel_job(job)
    return _describe_job(request, job)
