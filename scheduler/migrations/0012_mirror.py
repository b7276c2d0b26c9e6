import datetime

import django.db.models.deletion
from django.db import migrations, models

import scheduler.models.fields


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0011_pending_on_node")]

    operations = [
        migrations.CreateModel(
            name="Mirror",
            fields=[
                (
                    "cluster",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE,
                        primary_key=True,
                        related_name="mirror",
                        serialize=False,
                        to="scheduler.cluster",
                    ),
                ),
                (
                    "context",
                    models.TextField(blank=True, help_text="Kubeconfig context; empty for in-cluster credentials."),
                ),
                (
                    "source_uid",
                    models.CharField(blank=True, help_text="UID of the kube-system namespace.", max_length=64),
                ),
                (
                    "managed",
                    models.BooleanField(
                        default=False, help_text="The runner starts the watcher, with PODIUM_KUBECONFIG."
                    ),
                ),
                (
                    "retention",
                    models.DurationField(default=datetime.timedelta(days=7), help_text="How long history is kept."),
                ),
                (
                    "cursors",
                    scheduler.models.fields.OrderedJSONField(
                        default=dict, help_text="The last stored resourceVersion of each resource."
                    ),
                ),
                (
                    "holder",
                    models.CharField(
                        blank=True, help_text="The watcher that may write; empty if stopped.", max_length=64
                    ),
                ),
                ("heartbeat", models.DateTimeField(help_text="When the watcher last reported.", null=True)),
                ("synced", models.DateTimeField(help_text="The mirror has every change up to this time.", null=True)),
                (
                    "lag_seconds",
                    models.FloatField(default=0, help_text="From receiving the latest changes to storing them."),
                ),
                ("error", models.TextField(blank=True, help_text="Why the watcher is not in sync.")),
                (
                    "warnings",
                    scheduler.models.fields.OrderedJSONField(
                        default=list, help_text="What is missing from the mirror."
                    ),
                ),
            ],
        ),
    ]
