"""The model for mirrors: read-only stored clusters that are kept in sync with a live cluster."""

from datetime import timedelta

from django.db import models
from django.utils import timezone

from scheduler.models.cluster import Cluster
from scheduler.models.fields import OrderedJSONField

DEFAULT_RETENTION = timedelta(days=7)
DEFAULT_MAX_BYTES = 2 << 30
"""The limit of a new mirror. It is not the field's default, which would cut the history of stored mirrors."""
STALE_AFTER = timedelta(seconds=10)


class Mirror(models.Model):
    """Marks a cluster as a read-only mirror of a live cluster, and stores its sync status and watch positions.

    It stores no server address or credentials.
    """

    cluster = models.OneToOneField(Cluster, on_delete=models.CASCADE, primary_key=True, related_name="mirror")
    context = models.TextField(blank=True, help_text="Kubeconfig context; empty for in-cluster credentials.")
    source_uid = models.CharField(max_length=64, blank=True, help_text="UID of the kube-system namespace.")
    managed = models.BooleanField(default=False, help_text="The runner starts the watcher, with PODIUM_KUBECONFIG.")
    retention = models.DurationField(default=DEFAULT_RETENTION, help_text="How long history is kept.")
    max_bytes = models.BigIntegerField(null=True, blank=True, help_text="How much history is kept; empty for no limit.")

    cursors = OrderedJSONField(default=dict, help_text="The last stored resourceVersion of each resource.")
    holder = models.CharField(max_length=64, blank=True, help_text="The watcher that may write; empty if stopped.")
    heartbeat = models.DateTimeField(null=True, help_text="When the watcher last reported.")
    synced = models.DateTimeField(null=True, help_text="The mirror has every change up to this time.")
    lag_seconds = models.FloatField(default=0, help_text="From receiving the latest changes to storing them.")
    error = models.TextField(blank=True, help_text="Why the watcher is not in sync.")
    warnings = OrderedJSONField(default=list, help_text="What is missing from the mirror.")
    size = OrderedJSONField(null=True, help_text="The history's size, as the watcher last measured it.")

    def __str__(self) -> str:
        return f"mirror {self.cluster}"

    @property
    def is_stale(self) -> bool:
        return not self.holder or self.synced is None or timezone.now() - self.synced > STALE_AFTER
