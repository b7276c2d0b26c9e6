"""Models for the append-only event log and for checkpoints of the simulation state."""

from django.db import models

from scheduler.models.cluster import Cluster
from scheduler.models.fields import OrderedJSONField
from scheduler.models.writes import GuardedModel


class Event(GuardedModel):
    """An entry in a cluster's event log. `payload` is the event as JSON; the other columns exist for lookups."""

    write_advice = "Call undo() or cluster_reset() of scheduler.services to go back, or delete the Cluster."

    cluster = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="events")
    seq = models.BigIntegerField()
    at_us = models.BigIntegerField()
    kind = models.CharField(max_length=32)
    version = models.PositiveSmallIntegerField(default=1)
    payload = OrderedJSONField()
    object_key = models.CharField(max_length=635, blank=True, help_text="Kind/namespace/name of the affected object.")
    cycle = models.BigIntegerField(null=True)
    outcome = models.CharField(
        max_length=16, blank=True, help_text="Result of a finished cycle: bound, unschedulable or error."
    )
    actor = models.CharField(max_length=150, blank=True, help_text="User who triggered the event, if any.")
    source = models.CharField(max_length=16, blank=True, help_text="Queue or state that the pod left.")
    target = models.CharField(max_length=16, blank=True, help_text="Queue or state that the pod entered.")
    cause = models.CharField(max_length=64, blank=True, help_text="The event label, as kube-scheduler names it.")
    hint = models.CharField(max_length=100, blank=True, help_text="Plugin whose queueing hint moved the pod.")

    class Meta:
        ordering = ["cluster", "seq"]
        constraints = [models.UniqueConstraint(fields=["cluster", "seq"], name="event_cluster_seq")]
        indexes = [
            models.Index(fields=["cluster", "kind", "seq"], name="event_by_kind"),
            models.Index(fields=["cluster", "object_key", "seq"], name="event_by_object"),
            models.Index(fields=["cluster", "cycle", "seq"], name="event_by_cycle"),
            # A query must repeat the condition to use it: see `filter_outcome`.
            models.Index(
                fields=["cluster", "outcome", "seq"], name="event_by_outcome", condition=models.Q(outcome__gt="")
            ),
        ]

    def __str__(self) -> str:
        return f"event {self.seq}: {self.kind}"


class Checkpoint(models.Model):
    """A snapshot of the simulation state at event `seq`, so that loading it does not replay the whole log."""

    cluster = models.ForeignKey(Cluster, on_delete=models.CASCADE, related_name="checkpoints")
    seq = models.BigIntegerField()
    format = models.PositiveSmallIntegerField()
    blob = models.BinaryField()
    created = models.DateTimeField(auto_now_add=True)

    class Meta:
        ordering = ["cluster", "-seq"]
        constraints = [models.UniqueConstraint(fields=["cluster", "seq"], name="checkpoint_cluster_seq")]

    def __str__(self) -> str:
        return f"{self.cluster} at event {self.seq}"
