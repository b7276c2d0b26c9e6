import django.db.models.deletion
import scheduler.models.fields
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0036_pod_status_and_roles"),
    ]

    operations = [
        migrations.CreateModel(
            name="UnloggedWrite",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=63)),
                ("number", models.BigIntegerField(help_text="Counts the cluster's writes of this kind, from 1.")),
                ("seq", models.BigIntegerField(help_text="The latest event of the log at the time.")),
                ("namespace", models.CharField(max_length=63)),
                ("name", models.CharField(max_length=253)),
                (
                    "manifest",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="The whole object, or null for a deletion.", null=True
                    ),
                ),
                (
                    "cluster",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="scheduler.cluster",
                    ),
                ),
            ],
            options={
                "default_permissions": (),
                "constraints": [
                    models.UniqueConstraint(fields=("cluster", "kind", "number"), name="unlogged_write_number")
                ],
            },
        ),
    ]
