"""The edits of a cluster, and the end of its snapshot."""

import django.db.models.deletion
import scheduler.models.fields
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0020_log_lookups"),
    ]

    operations = [
        migrations.AddField(
            model_name="cluster",
            name="snapshot_seq",
            field=models.BigIntegerField(
                editable=False,
                help_text="Last event of the snapshot, if that ends after the cluster's creation.",
                null=True,
            ),
        ),
        migrations.CreateModel(
            name="Edit",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("first_seq", models.BigIntegerField()),
                (
                    "is_drain",
                    models.BooleanField(
                        default=False, help_text="A drain that evicts nothing has the events of a cordon."
                    ),
                ),
                ("last_seq", models.BigIntegerField(help_text="Last event of the change itself.")),
                ("end_seq", models.BigIntegerField(help_text="Last event of its run, or else of the change.")),
                (
                    "outcome",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="Result of the run, once it has ended.", null=True
                    ),
                ),
                (
                    "progress",
                    models.CharField(blank=True, help_text="What a long run has done so far.", max_length=200),
                ),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="edits", to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "ordering": ["first_seq"],
                "default_permissions": (),
                "constraints": [models.UniqueConstraint(fields=("cluster", "first_seq"), name="edit_cluster_seq")],
            },
        ),
    ]
