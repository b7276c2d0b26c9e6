"""The IDs of deleted rows, which an undo gives back to them."""

from django.db import models

from scheduler.models.cluster import Cluster


class RetiredId(models.Model):
    """The ID that a row of a cluster's tables had when it was last deleted."""

    cluster = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="+")
    key = models.TextField(help_text="The row's model, natural key and UID.")
    row_id = models.BigIntegerField()

    class Meta:
        default_permissions = ()
        constraints = [models.UniqueConstraint(fields=["cluster", "key"], name="retired_id_cluster_key")]

    def __str__(self) -> str:
        return self.key
