import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True

    dependencies = [
        ("contenttypes", "0002_remove_content_type_name"),
        ("scheduler", "0001_initial"),
    ]

    operations = [
        migrations.CreateModel(
            name="Lock",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "cluster",
                    models.ForeignKey(null=True, on_delete=django.db.models.deletion.PROTECT, to="scheduler.cluster"),
                ),
                (
                    "node",
                    models.ForeignKey(null=True, on_delete=django.db.models.deletion.PROTECT, to="scheduler.node"),
                ),
                ("pod", models.ForeignKey(null=True, on_delete=django.db.models.deletion.RESTRICT, to="scheduler.pod")),
                (
                    "unguarded_node",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.DO_NOTHING, related_name="+", to="scheduler.node"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Note",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("object_id", models.BigIntegerField(null=True)),
                (
                    "content_type",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.CASCADE, to="contenttypes.contenttype"
                    ),
                ),
                (
                    "kubeobject",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.SET_NULL, to="scheduler.kubeobject"
                    ),
                ),
                (
                    "node",
                    models.ForeignKey(null=True, on_delete=django.db.models.deletion.CASCADE, to="scheduler.node"),
                ),
                ("nodes", models.ManyToManyField(related_name="listing_notes", to="scheduler.node")),
                (
                    "pod",
                    models.OneToOneField(null=True, on_delete=django.db.models.deletion.CASCADE, to="scheduler.pod"),
                ),
                (
                    "profile",
                    models.ForeignKey(null=True, on_delete=django.db.models.deletion.CASCADE, to="scheduler.profile"),
                ),
                (
                    "queueentry",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.CASCADE, to="scheduler.queueentry"
                    ),
                ),
                (
                    "uniteddeployment",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="scheduler.uniteddeployment",
                    ),
                ),
            ],
        ),
    ]
