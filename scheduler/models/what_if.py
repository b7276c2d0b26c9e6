"""Models for what-if analyses that run in the background, and for their tasks."""

from django.conf import settings
from django.db import models

from scheduler.models.cluster import Cluster
from scheduler.models.fields import OrderedJSONField


class WhatIfState(models.TextChoices):
    WAITING = "waiting"
    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"


UNFINISHED = (WhatIfState.WAITING, WhatIfState.RUNNING)


class WhatIfJob(models.Model):
    """A background what-if analysis of a cluster as of event `seq`.

    `question` may hold sensitive values; `result` does not. With `drops_values`, they are replaced when the job ends.
    `is_limited` is false for jobs stored before per-user limits existed, which are never counted, trimmed or evicted.
    `last_turn` is when one of the job's tasks last started. With `is_masked`, it runs without the cluster's sensitive
    values. `reads_values` says whether its result may depend on any, and is None until a worker has decided that.
    """

    cluster = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="what_if_jobs")
    seq = models.BigIntegerField()
    user = models.ForeignKey(settings.AUTH_USER_MODEL, null=True, on_delete=models.SET_NULL, related_name="+")
    title = models.CharField(max_length=200)
    question = OrderedJSONField()
    state = models.CharField(max_length=10, choices=WhatIfState.choices, default=WhatIfState.WAITING, db_index=True)
    verdict = models.CharField(max_length=10, blank=True)
    result = OrderedJSONField(null=True)
    error = models.TextField(blank=True)
    created = models.DateTimeField(auto_now_add=True)
    updated = models.DateTimeField(auto_now=True)
    is_limited = models.BooleanField(default=False, db_default=False)
    drops_values = models.BooleanField(default=False, db_default=False)
    stored_bytes = models.BigIntegerField(default=0, db_default=0)
    last_turn = models.DateTimeField(null=True)
    is_masked = models.BooleanField(default=False, db_default=False)
    reads_values = models.BooleanField(null=True)

    is_withheld = False  # true only for the copy that `screen_job` makes

    class Meta:
        ordering = ["-pk"]
        default_permissions = ()

    def __str__(self) -> str:
        return self.title

    @property
    def is_finished(self) -> bool:
        return self.state not in UNFINISHED


class WhatIfTask(models.Model):
    """A unit of work in a what-if job: the simulation of one failure domain, candidate node type or random seed.

    `heard` is when the task was last dispatched or its worker last reported. The `steps` of the first seed are used to
    open the result as a branch. `is_main` marks the worst domain or the best candidate.
    """

    job = models.ForeignKey(WhatIfJob, on_delete=models.CASCADE, related_name="tasks")
    target = OrderedJSONField()
    seed = models.PositiveSmallIntegerField(default=0)
    state = models.CharField(max_length=10, choices=WhatIfState.choices, default=WhatIfState.WAITING)
    attempt = models.PositiveSmallIntegerField(default=0)
    heard = models.DateTimeField()
    stage = models.CharField(max_length=100, blank=True)
    result = OrderedJSONField(null=True)
    steps = OrderedJSONField(null=True)
    is_main = models.BooleanField(default=False)

    class Meta:
        ordering = ["pk"]
        default_permissions = ()

    def __str__(self) -> str:
        return f"Task {self.pk} of what-if job {self.job_id}"
