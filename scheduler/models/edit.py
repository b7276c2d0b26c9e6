"""Marks the events of a cluster's log that are a user's change to the snapshot."""

from django.db import models

from scheduler.models.cluster import Cluster
from scheduler.models.fields import OrderedJSONField


class Edit(models.Model):
    """One change, and the run that followed it. An edit that was undone stays, like its events."""

    cluster = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="edits")
    first_seq = models.BigIntegerField()
    last_seq = models.BigIntegerField(help_text="Last event of the change itself.")
    end_seq = models.BigIntegerField(help_text="Last event of its run, or else of the change.")
    is_drain = models.BooleanField(default=False, help_text="A drain that evicts nothing has the events of a cordon.")
    outcome = OrderedJSONField(null=True, help_text="Result of the run, once it has ended.")
    progress = models.CharField(max_length=200, blank=True, help_text="What a long run has done so far.")

    class Meta:
        default_permissions = ()
        ordering = ["first_seq"]
        constraints = [models.UniqueConstraint(fields=["cluster", "first_seq"], name="edit_cluster_seq")]

    def __str__(self) -> str:
        return f"edit of {self.cluster} at event {self.first_seq}"
