"""The Cluster model, which holds the head of a cluster's event log and its run settings."""

from django.core.validators import RegexValidator
from django.db import models
from django.urls import reverse

from scheduler.models.fields import OrderedJSONField

DNS_LABEL = RegexValidator(
    r"^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\Z",
    "Use lower-case letters, digits and '-', at most 63, beginning and ending with a letter or digit.",
)


class Cluster(models.Model):
    """A stored cluster: the head of its event log, its virtual clock and its run settings.

    `seq` is the number of the last event written. The writer that advances it from n to m owns events n+1 to m.
    """

    class Wanted(models.TextChoices):
        PAUSED = "paused"
        RUNNING = "running"

    name = models.CharField(max_length=63, unique=True, validators=[DNS_LABEL])
    description = models.CharField(max_length=200, blank=True)
    created = models.DateTimeField(auto_now_add=True)
    is_demo = models.BooleanField(
        default=False,
        db_default=False,
        editable=False,
        help_text="A built-in demo, to which nobody has added objects or settings.",
    )

    parent = models.ForeignKey("self", null=True, editable=False, on_delete=models.SET_NULL, related_name="branches")
    parent_seq = models.BigIntegerField(default=0, editable=False, help_text="Event at which this branch was created.")
    applied_fix = models.CharField(
        max_length=200, blank=True, editable=False, help_text="Fix applied when this branch was created."
    )

    seq = models.BigIntegerField(default=0, editable=False)
    snapshot_seq = models.BigIntegerField(
        null=True, editable=False, help_text="Last event of the snapshot, if that ends after the cluster's creation."
    )
    now_us = models.BigIntegerField(default=0, editable=False, help_text="Virtual time, µs since the Unix epoch.")
    start_us = models.BigIntegerField(default=0, editable=False)
    cycle = models.BigIntegerField(default=0, editable=False, help_text="Number of the last cycle started.")

    tally = OrderedJSONField(default=dict, editable=False, help_text="Cumulative counters at the latest event.")

    wanted = models.CharField(max_length=8, choices=Wanted.choices, default=Wanted.PAUSED, editable=False)
    speed = models.FloatField(default=1.0, editable=False, help_text="Virtual seconds per second; 0 is maximum speed.")
    wanted_reason = models.CharField(max_length=200, blank=True, editable=False, help_text="Why the run stopped.")
    until = models.CharField(max_length=400, blank=True, editable=False, help_text="Conditions that stop the run.")
    until_seq = models.BigIntegerField(
        default=0, editable=False, help_text="Latest event when the stop conditions were set."
    )
    lease_holder = models.CharField(max_length=64, blank=True, editable=False)
    lease_expires = models.DateTimeField(null=True, editable=False)

    class Meta:
        ordering = ["name"]
        permissions = [
            ("view_sensitive_values", "Can view sensitive values"),
            ("use_admin_site", "Can use the admin site without staff status"),
        ]

    def __str__(self) -> str:
        return self.name

    def get_absolute_url(self) -> str:
        return reverse("board", args=(self.name,))
