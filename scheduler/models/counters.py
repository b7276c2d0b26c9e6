"""What keeps a cluster's Prometheus counters from falling."""

from django.db import models

from scheduler.models.cluster import Cluster


class CounterOffset(models.Model):
    """The part of each counter that an undo removed from `Cluster.tally`."""

    cluster = models.OneToOneField(Cluster, on_delete=models.CASCADE, related_name="counter_offset")
    tally = models.JSONField(default=list)

    class Meta:
        default_permissions = ()

    def __str__(self) -> str:
        return f"counter offset of {self.cluster}"
