"""What follows from a cluster's snapshot alone, kept so that no process has to work it out again."""

from django.db import models

from scheduler.models.cluster import Cluster


class SnapshotAnalysis(models.Model):
    """Derived data, which may be deleted at any time. Users who may not see sensitive values have rows of their own."""

    cluster = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="+")
    name = models.CharField(max_length=32)
    is_masked = models.BooleanField()
    source = models.CharField(max_length=64, help_text="Digest of the snapshot's event and of what analyzed it.")
    result = models.BinaryField(help_text="MessagePack.")

    class Meta:
        default_permissions = ()
        verbose_name_plural = "snapshot analyses"
        constraints = [models.UniqueConstraint(fields=["cluster", "name", "is_masked"], name="snapshot_analysis_key")]

    def __str__(self) -> str:
        return self.name
