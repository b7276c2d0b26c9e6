import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0041_pending_rebuilds"),
    ]

    operations = [
        migrations.CreateModel(
            name="SnapshotAnalysis",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=32)),
                ("is_masked", models.BooleanField()),
                (
                    "source",
                    models.CharField(
                        help_text="Digest of the snapshot's event and of what analyzed it.", max_length=64
                    ),
                ),
                ("result", models.BinaryField(help_text="MessagePack.")),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "snapshot analyses",
                "default_permissions": (),
                "constraints": [
                    models.UniqueConstraint(fields=("cluster", "name", "is_masked"), name="snapshot_analysis_key")
                ],
            },
        ),
    ]
