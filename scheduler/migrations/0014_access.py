"""Add restrictions, API tokens, OIDC identities and login counters, and record the ancestors of existing branches."""

import django.core.validators
import django.db.models.deletion
from django.conf import settings
from django.db import migrations, models


def record_ancestors(apps, schema_editor):
    database = schema_editor.connection.alias
    clusters = apps.get_model("scheduler", "Cluster").objects.using(database).only("name", "parent").in_bulk()
    ancestors = apps.get_model("scheduler", "Ancestor").objects.using(database)
    for cluster in clusters.values():
        seen, parent = {cluster.pk}, clusters.get(cluster.parent_id)
        while parent is not None and parent.pk not in seen:
            ancestors.create(cluster=cluster, name=parent.name)
            seen.add(parent.pk)
            parent = clusters.get(parent.parent_id)


class Migration(migrations.Migration):
    dependencies = [
        ("auth", "0012_alter_user_first_name_max_length"),
        ("scheduler", "0013_what_if_job"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.CreateModel(
            name="LoginCounter",
            fields=[
                ("key", models.CharField(max_length=64, primary_key=True, serialize=False)),
                ("failures", models.IntegerField(default=0)),
                ("expires", models.DateTimeField(db_index=True)),
            ],
        ),
        migrations.AlterModelOptions(
            name="cluster",
            options={
                "ordering": ["name"],
                "permissions": [
                    ("view_sensitive_values", "Can view sensitive values"),
                    ("use_admin_site", "Can use the admin site without staff status"),
                ],
            },
        ),
        migrations.CreateModel(
            name="Ancestor",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(db_index=True, max_length=63)),
                (
                    "mirrored",
                    models.BooleanField(default=False, help_text="Whether it was a mirror of a live cluster."),
                ),
                (
                    "case",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="ancestors",
                        to="scheduler.case",
                    ),
                ),
                (
                    "cluster",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="ancestors",
                        to="scheduler.cluster",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="ApiToken",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=100)),
                ("digest", models.CharField(editable=False, max_length=64, unique=True)),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("expires", models.DateTimeField(blank=True, null=True)),
                ("last_used", models.DateTimeField(editable=False, null=True)),
                ("revoked", models.DateTimeField(editable=False, null=True)),
                (
                    "user",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="api_tokens",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "verbose_name": "API token",
                "ordering": ["-pk"],
            },
        ),
        migrations.CreateModel(
            name="Restriction",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "cluster_name",
                    models.CharField(
                        max_length=63,
                        unique=True,
                        validators=[
                            django.core.validators.RegexValidator(
                                "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\\Z",
                                "Use lower-case letters, digits and '-', at most 63, beginning and ending with a letter or digit.",
                            )
                        ],
                    ),
                ),
                ("groups", models.ManyToManyField(blank=True, related_name="restrictions", to="auth.group")),
            ],
            options={
                "ordering": ["cluster_name"],
            },
        ),
        migrations.CreateModel(
            name="OidcIdentity",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("issuer", models.CharField(max_length=400)),
                ("subject", models.CharField(max_length=255)),
                (
                    "user",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="oidc_identity",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("issuer", "subject"), name="oidc_issuer_subject")],
            },
        ),
        migrations.RunPython(record_ancestors, migrations.RunPython.noop),
    ]
