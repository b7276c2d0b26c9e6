"""Remembers which branch replays a result, so that it is created only once."""

from django.db import models

from scheduler.models.cluster import Cluster


class Replay(models.Model):
    parent = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="+")
    key = models.CharField(max_length=64, help_text="Digest of what identifies the result within its cluster.")
    branch = models.OneToOneField(Cluster, on_delete=models.CASCADE, related_name="+")
    start_seq = models.BigIntegerField(help_text="Event of the branch at which the change is made but not yet run.")

    class Meta:
        default_permissions = ()
        constraints = [models.UniqueConstraint(fields=["parent", "key"], name="replay_parent_key")]

    def __str__(self) -> str:
        return f"replay in {self.branch}"
