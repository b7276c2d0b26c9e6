"""Creates the tables of a new database at once. An existing database is upgraded by the migrations that this replaces."""

import datetime
from importlib import import_module
from types import ModuleType
from typing import Any

import django.core.validators
import django.db.models.deletion
import django.db.models.manager
from django.conf import settings
from django.db import migrations, models

import scheduler.models.fields
import scheduler.models.relations


def _import_migration(name: str) -> ModuleType:
    return import_module(f"scheduler.migrations.{name}")


def _create_indexes(apps: Any, schema_editor: Any) -> None:
    """Run the statements that Django defers to the end.

    `describe_log` needs the indexes. And only without deferred statements does Django record the migrations in the
    same transaction, so that an interrupted first start leaves all of them or none.
    """
    while schema_editor.deferred_sql:
        schema_editor.execute(schema_editor.deferred_sql.pop(0), None)


class Migration(migrations.Migration):
    initial = True

    replaces = [
        ("scheduler", "0001_initial"),
        ("scheduler", "0002_moves_and_tally"),
        ("scheduler", "0003_cluster_until"),
        ("scheduler", "0004_job_attempt"),
        ("scheduler", "0005_longer_object_keys"),
        ("scheduler", "0006_case"),
        ("scheduler", "0007_view_sensitive_values"),
        ("scheduler", "0008_branch_parent"),
        ("scheduler", "0009_fill_branch_parent"),
        ("scheduler", "0010_help_texts"),
        ("scheduler", "0011_pending_on_node"),
        ("scheduler", "0012_mirror"),
        ("scheduler", "0013_what_if_job"),
        ("scheduler", "0014_access"),
        ("scheduler", "0015_uploads_and_counters"),
        ("scheduler", "0016_what_if_limits"),
        ("scheduler", "0017_demo_clusters"),
        ("scheduler", "0018_karpenter_kinds"),
        ("scheduler", "0019_mirror_size"),
        ("scheduler", "0020_log_lookups"),
        ("scheduler", "0021_edits"),
        ("scheduler", "0022_find_edits"),
        ("scheduler", "0023_replays"),
        ("scheduler", "0024_masked_what_if_jobs"),
        ("scheduler", "0025_retired_ids"),
        ("scheduler", "0026_base_managers"),
        ("scheduler", "0027_past_edits"),
        ("scheduler", "0028_run_pace"),
        ("scheduler", "0029_edit_forecast"),
        ("scheduler", "0030_event_base_manager"),
        ("scheduler", "0031_step_references"),
        ("scheduler", "0032_edit_purpose"),
        ("scheduler", "0033_cluster_start"),
        ("scheduler", "0034_live_run"),
        ("scheduler", "0035_kubectl_access"),
        ("scheduler", "0036_pod_status_and_roles"),
        ("scheduler", "0037_unlogged_writes"),
        ("scheduler", "0038_cluster_scoped_inert_kinds"),
        ("scheduler", "0039_inert_edits"),
        ("scheduler", "0040_relations"),
        ("scheduler", "0041_pending_rebuilds"),
        ("scheduler", "0042_snapshot_analyses"),
        ("scheduler", "0043_ownership"),
        ("scheduler", "0044_write_markers"),
        ("scheduler", "0045_refused_evictions"),
        ("scheduler", "0046_longer_kinds"),
        ("scheduler", "0047_owner_groups"),
        ("scheduler", "0048_interrupting_edits"),
        ("scheduler", "0049_outdated_checkpoints"),
        ("scheduler", "0050_drain_turns"),
        ("scheduler", "0051_lesson_settings"),
        ("scheduler", "0052_provider_logins"),
        ("scheduler", "0053_failed_imports"),
        ("scheduler", "0054_handout_seq"),
        ("scheduler", "0055_active_deadlines"),
    ]

    dependencies = [
        ("auth", "0012_alter_user_first_name_max_length"),
        ("contenttypes", "0002_remove_content_type_name"),
        ("sessions", "0001_initial"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        migrations.CreateModel(
            name="Cluster",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "name",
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
                ("description", models.CharField(blank=True, max_length=200)),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("seq", models.BigIntegerField(default=0, editable=False)),
                (
                    "now_us",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Virtual time, µs since the Unix epoch."
                    ),
                ),
                ("start_us", models.BigIntegerField(default=0, editable=False)),
                (
                    "cycle",
                    models.BigIntegerField(default=0, editable=False, help_text="Number of the last cycle started."),
                ),
                (
                    "wanted",
                    models.CharField(
                        choices=[("paused", "Paused"), ("running", "Running")],
                        default="paused",
                        editable=False,
                        max_length=8,
                    ),
                ),
                (
                    "speed",
                    models.FloatField(
                        default=1.0, editable=False, help_text="Virtual seconds per second; 0 is maximum speed."
                    ),
                ),
                (
                    "wanted_reason",
                    models.CharField(blank=True, editable=False, help_text="Why the run stopped.", max_length=200),
                ),
                ("lease_holder", models.CharField(blank=True, editable=False, max_length=64)),
                ("lease_expires", models.DateTimeField(editable=False, null=True)),
                (
                    "tally",
                    scheduler.models.fields.OrderedJSONField(
                        default=dict, editable=False, help_text="Cumulative counters at the latest event."
                    ),
                ),
                (
                    "until",
                    models.CharField(
                        blank=True, editable=False, help_text="Conditions that stop the run.", max_length=400
                    ),
                ),
                (
                    "until_seq",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Latest event when the stop conditions were set."
                    ),
                ),
                (
                    "applied_fix",
                    models.CharField(
                        blank=True,
                        editable=False,
                        help_text="Fix applied when this branch was created.",
                        max_length=200,
                    ),
                ),
                (
                    "parent",
                    models.ForeignKey(
                        editable=False,
                        null=True,
                        on_delete=django.db.models.deletion.SET_NULL,
                        related_name="branches",
                        to="scheduler.cluster",
                    ),
                ),
                (
                    "parent_seq",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Event at which this branch was created."
                    ),
                ),
                (
                    "is_demo",
                    models.BooleanField(
                        db_default=False,
                        default=False,
                        editable=False,
                        help_text="A built-in demo, to which nobody has added objects or settings.",
                    ),
                ),
                (
                    "snapshot_seq",
                    models.BigIntegerField(
                        editable=False,
                        help_text="Last event of the snapshot, if that ends after the cluster's creation.",
                        null=True,
                    ),
                ),
                (
                    "steps_per_second",
                    models.PositiveIntegerField(
                        editable=False,
                        help_text="Pace of the latest run, in place of the speed; 0 is at once.",
                        null=True,
                    ),
                ),
                (
                    "reversal",
                    scheduler.models.fields.OrderedJSONField(
                        editable=False, help_text="How to take back the latest Undo, Run again or Clear.", null=True
                    ),
                ),
                (
                    "start_seqs",
                    scheduler.models.fields.OrderedJSONField(
                        editable=False, help_text="Events that were made the start, oldest first.", null=True
                    ),
                ),
                (
                    "is_live",
                    models.BooleanField(
                        db_default=False,
                        default=False,
                        editable=False,
                        help_text="The latest run was started by kubectl.",
                    ),
                ),
                (
                    "awaits_rebuild",
                    models.BooleanField(
                        db_default=False,
                        default=False,
                        editable=False,
                        help_text="A migration has outdated its derived rows.",
                    ),
                ),
                (
                    "refused_evictions",
                    scheduler.models.fields.OrderedJSONField(
                        editable=False,
                        help_text="What disruption budgets last refused to a Kubernetes client.",
                        null=True,
                    ),
                ),
                (
                    "handout_seq",
                    models.BigIntegerField(
                        editable=False,
                        help_text="Last event of what was handed out, in a copy or a branch of one.",
                        null=True,
                    ),
                ),
            ],
            options={
                "ordering": ["name"],
                "permissions": [
                    ("view_sensitive_values", "Can view sensitive values"),
                    ("use_admin_site", "Can use the admin site without staff status"),
                ],
            },
        ),
        migrations.CreateModel(
            name="Job",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=32)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("waiting", "Waiting"),
                            ("running", "Running"),
                            ("done", "Done"),
                            ("failed", "Failed"),
                            ("cancelled", "Cancelled"),
                        ],
                        default="waiting",
                        max_length=10,
                    ),
                ),
                ("cluster_name", models.CharField(blank=True, max_length=63)),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("updated", models.DateTimeField(auto_now=True)),
                ("stage", models.CharField(blank=True, max_length=100)),
                ("done", models.BigIntegerField(default=0)),
                ("total", models.BigIntegerField(default=0)),
                ("cancel_requested", models.BooleanField(default=False)),
                ("arguments", models.JSONField(default=dict)),
                ("result", models.JSONField(default=dict)),
                (
                    "user",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.SET_NULL, to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "attempt",
                    models.PositiveSmallIntegerField(default=0, help_text="Number of times the job was started."),
                ),
                ("holder", models.CharField(blank=True, help_text="Host that last started the job.", max_length=64)),
            ],
            options={
                "ordering": ["-created"],
            },
        ),
        migrations.CreateModel(
            name="Case",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.SlugField(max_length=63, unique=True)),
                ("title", models.CharField(max_length=100)),
                ("question", models.TextField()),
                ("text", models.TextField()),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("updated", models.DateTimeField(auto_now=True)),
                (
                    "user",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.SET_NULL, to=settings.AUTH_USER_MODEL
                    ),
                ),
                ("has_grace_periods", models.BooleanField(default=False)),
            ],
            options={
                "ordering": ["created", "pk"],
            },
        ),
        migrations.CreateModel(
            name="LoginCounter",
            fields=[
                ("key", models.CharField(max_length=64, primary_key=True, serialize=False)),
                ("failures", models.IntegerField(default=0)),
                ("expires", models.DateTimeField(db_index=True)),
            ],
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
                (
                    "last_login",
                    models.DateTimeField(blank=True, help_text="When the provider last admitted the user.", null=True),
                ),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("issuer", "subject"), name="oidc_issuer_subject")],
            },
        ),
        migrations.CreateModel(
            name="UploadChunk",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("upload", models.CharField(db_index=True, max_length=64)),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("data", models.BinaryField()),
            ],
            options={
                "default_permissions": (),
            },
        ),
        migrations.CreateModel(
            name="WriteMarker",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "transaction_key",
                    models.CharField(help_text="Random, and shared by the writes of a transaction.", max_length=32),
                ),
                ("position", models.IntegerField()),
            ],
            options={
                "default_permissions": (),
                "indexes": [models.Index(fields=["transaction_key", "position"], name="write_marker_key")],
            },
        ),
        migrations.CreateModel(
            name="Checkpoint",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("seq", models.BigIntegerField()),
                ("format", models.PositiveSmallIntegerField()),
                ("blob", models.BinaryField()),
                ("created", models.DateTimeField(auto_now_add=True)),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="checkpoints", to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "ordering": ["cluster", "-seq"],
                "constraints": [models.UniqueConstraint(fields=("cluster", "seq"), name="checkpoint_cluster_seq")],
            },
        ),
        migrations.CreateModel(
            name="Event",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("seq", models.BigIntegerField()),
                ("at_us", models.BigIntegerField()),
                ("kind", models.CharField(max_length=32)),
                ("version", models.PositiveSmallIntegerField(default=1)),
                ("payload", scheduler.models.fields.OrderedJSONField()),
                (
                    "object_key",
                    models.CharField(
                        blank=True, help_text="Kind/namespace/name of the affected object.", max_length=400
                    ),
                ),
                ("cycle", models.BigIntegerField(null=True)),
                (
                    "outcome",
                    models.CharField(
                        blank=True,
                        help_text="Result of a finished cycle: bound, unschedulable or error.",
                        max_length=16,
                    ),
                ),
                (
                    "actor",
                    models.CharField(blank=True, help_text="User who triggered the event, if any.", max_length=150),
                ),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="events", to="scheduler.cluster"
                    ),
                ),
                ("source", models.CharField(blank=True, help_text="Queue or state that the pod left.", max_length=16)),
                (
                    "target",
                    models.CharField(blank=True, help_text="Queue or state that the pod entered.", max_length=16),
                ),
                (
                    "cause",
                    models.CharField(
                        blank=True, help_text="The event label, as kube-scheduler names it.", max_length=64
                    ),
                ),
                (
                    "hint",
                    models.CharField(blank=True, help_text="Plugin whose queueing hint moved the pod.", max_length=100),
                ),
            ],
            options={
                "ordering": ["cluster", "seq"],
                "indexes": [
                    models.Index(fields=["cluster", "kind", "seq"], name="event_by_kind"),
                    models.Index(fields=["cluster", "object_key", "seq"], name="event_by_object"),
                    models.Index(fields=["cluster", "cycle", "seq"], name="event_by_cycle"),
                    models.Index(
                        condition=models.Q(("outcome__gt", "")),
                        fields=["cluster", "outcome", "seq"],
                        name="event_by_outcome",
                    ),
                ],
                "constraints": [models.UniqueConstraint(fields=("cluster", "seq"), name="event_cluster_seq")],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
        migrations.CreateModel(
            name="Node",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=253)),
                ("uid", models.CharField(blank=True, max_length=330)),
                (
                    "manifest",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="The current manifest, including a bound pod's node."
                    ),
                ),
                ("labels", models.TextField(blank=True, help_text="Search index in the form ,key=value,key=value,")),
                (
                    "created_us",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Virtual time, µs since the Unix epoch."
                    ),
                ),
                (
                    "changed_seq",
                    models.BigIntegerField(default=0, editable=False, help_text="Event that last changed this row."),
                ),
                ("zone", models.CharField(blank=True, max_length=128)),
                ("roles", models.CharField(blank=True, help_text="Node roles, comma separated.", max_length=200)),
                ("version", models.CharField(blank=True, help_text="Kubelet version.", max_length=64)),
                ("ready", models.BooleanField(default=True)),
                ("unschedulable", models.BooleanField(default=False)),
                (
                    "taints",
                    models.CharField(blank=True, help_text="key=value:Effect, comma separated.", max_length=1000),
                ),
                ("milli_cpu", models.BigIntegerField(default=0)),
                ("memory", models.BigIntegerField(default=0)),
                ("max_pods", models.BigIntegerField(default=0)),
                ("requested_milli_cpu", models.BigIntegerField(default=0)),
                ("requested_memory", models.BigIntegerField(default=0)),
                ("pod_count", models.IntegerField(default=0)),
                (
                    "cluster",
                    models.ForeignKey(
                        db_index=False, on_delete=django.db.models.deletion.CASCADE, to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "ordering": ["cluster", "name"],
                "indexes": [models.Index(fields=["cluster", "zone", "name"], name="node_by_zone")],
                "constraints": [models.UniqueConstraint(fields=("cluster", "name"), name="node_cluster_name")],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
        migrations.CreateModel(
            name="Profile",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("position", models.PositiveSmallIntegerField(default=0)),
                ("scheduler_name", models.CharField(max_length=253)),
                ("configuration", scheduler.models.fields.OrderedJSONField(default=dict)),
                (
                    "changed_seq",
                    models.BigIntegerField(default=0, editable=False, help_text="Event that last changed this row."),
                ),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="profiles", to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "ordering": ["cluster", "position"],
                "constraints": [
                    models.UniqueConstraint(fields=("cluster", "scheduler_name"), name="profile_cluster_name")
                ],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
        migrations.CreateModel(
            name="UnitedDeployment",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=253)),
                ("uid", models.CharField(blank=True, max_length=330)),
                (
                    "manifest",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="The current manifest, including a bound pod's node."
                    ),
                ),
                ("labels", models.TextField(blank=True, help_text="Search index in the form ,key=value,key=value,")),
                (
                    "created_us",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Virtual time, µs since the Unix epoch."
                    ),
                ),
                (
                    "changed_seq",
                    models.BigIntegerField(default=0, editable=False, help_text="Event that last changed this row."),
                ),
                ("namespace", models.CharField(max_length=63)),
                ("replicas", models.IntegerField(default=1)),
                (
                    "cluster",
                    models.ForeignKey(
                        db_index=False, on_delete=django.db.models.deletion.CASCADE, to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "ordering": ["cluster", "namespace", "name"],
                "constraints": [
                    models.UniqueConstraint(fields=("cluster", "namespace", "name"), name="ud_cluster_key")
                ],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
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
                (
                    "max_bytes",
                    models.BigIntegerField(
                        blank=True, help_text="How much history is kept; empty for no limit.", null=True
                    ),
                ),
                (
                    "size",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="The history's size, as the watcher last measured it.", null=True
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="WhatIfJob",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("seq", models.BigIntegerField()),
                ("title", models.CharField(max_length=200)),
                ("question", scheduler.models.fields.OrderedJSONField()),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("waiting", "Waiting"),
                            ("running", "Running"),
                            ("done", "Done"),
                            ("failed", "Failed"),
                            ("cancelled", "Cancelled"),
                        ],
                        db_index=True,
                        default="waiting",
                        max_length=10,
                    ),
                ),
                ("verdict", models.CharField(blank=True, max_length=10)),
                ("result", scheduler.models.fields.OrderedJSONField(null=True)),
                ("error", models.TextField(blank=True)),
                ("created", models.DateTimeField(auto_now_add=True)),
                ("updated", models.DateTimeField(auto_now=True)),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="what_if_jobs", to="scheduler.cluster"
                    ),
                ),
                (
                    "user",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.SET_NULL,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                ("drops_values", models.BooleanField(db_default=False, default=False)),
                ("is_limited", models.BooleanField(db_default=False, default=False)),
                ("last_turn", models.DateTimeField(null=True)),
                ("stored_bytes", models.BigIntegerField(db_default=0, default=0)),
                ("is_masked", models.BooleanField(db_default=False, default=False)),
                ("reads_values", models.BooleanField(null=True)),
            ],
            options={
                "ordering": ["-pk"],
                "default_permissions": (),
            },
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
                (
                    "cluster",
                    models.ForeignKey(
                        editable=False,
                        help_text="If set, the token opens only this cluster's Kubernetes API.",
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="scheduler.cluster",
                    ),
                ),
            ],
            options={
                "verbose_name": "API token",
                "ordering": ["-pk"],
            },
        ),
        migrations.CreateModel(
            name="CounterOffset",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("tally", models.JSONField(default=list)),
                (
                    "cluster",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="counter_offset",
                        to="scheduler.cluster",
                    ),
                ),
            ],
            options={
                "default_permissions": (),
            },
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
                (
                    "replaced_seq",
                    models.BigIntegerField(help_text="For an edit in the past, the end of the old run.", null=True),
                ),
                (
                    "commands",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="Each command's first event and options, to repeat the edit.", null=True
                    ),
                ),
                (
                    "forecast",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="Outcome of the forecast, once a page has asked for it.", null=True
                    ),
                ),
                (
                    "purpose",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="What the edit was for, if Try made it.", null=True
                    ),
                ),
                (
                    "session",
                    models.CharField(
                        blank=True, help_text="Shared by the edits of one kubectl command.", max_length=64
                    ),
                ),
                (
                    "is_inert",
                    models.BooleanField(default=False, help_text="It changes only objects that no simulation reads."),
                ),
                (
                    "interrupts_run",
                    models.BooleanField(
                        default=False,
                        help_text="The cluster had steps left, so it has one result with the edit before it.",
                    ),
                ),
            ],
            options={
                "ordering": ["first_seq"],
                "default_permissions": (),
                "constraints": [models.UniqueConstraint(fields=("cluster", "first_seq"), name="edit_cluster_seq")],
            },
        ),
        migrations.CreateModel(
            name="Replay",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "key",
                    models.CharField(
                        help_text="Digest of what identifies the result within its cluster.", max_length=64
                    ),
                ),
                (
                    "start_seq",
                    models.BigIntegerField(
                        help_text="Event of the branch at which the change is made but not yet run."
                    ),
                ),
                (
                    "branch",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="scheduler.cluster"
                    ),
                ),
                (
                    "parent",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "default_permissions": (),
                "constraints": [models.UniqueConstraint(fields=("parent", "key"), name="replay_parent_key")],
            },
        ),
        migrations.CreateModel(
            name="RetiredId",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("key", models.TextField(help_text="The row's model, natural key and UID.")),
                ("row_id", models.BigIntegerField()),
                (
                    "cluster",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="scheduler.cluster"
                    ),
                ),
            ],
            options={
                "default_permissions": (),
                "constraints": [models.UniqueConstraint(fields=("cluster", "key"), name="retired_id_cluster_key")],
            },
        ),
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
        migrations.CreateModel(
            name="Ownership",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "shows_values",
                    models.BooleanField(default=False, help_text="The owner sees all its sensitive values."),
                ),
                (
                    "cluster",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="scheduler.cluster"
                    ),
                ),
                (
                    "user",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "default_permissions": (),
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
            name="KubeObject",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=253)),
                ("uid", models.CharField(blank=True, max_length=330)),
                (
                    "manifest",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="The current manifest, including a bound pod's node."
                    ),
                ),
                ("labels", models.TextField(blank=True, help_text="Search index in the form ,key=value,key=value,")),
                (
                    "created_us",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Virtual time, µs since the Unix epoch."
                    ),
                ),
                (
                    "changed_seq",
                    models.BigIntegerField(default=0, editable=False, help_text="Event that last changed this row."),
                ),
                ("kind", models.CharField(max_length=63)),
                ("namespace", models.CharField(blank=True, max_length=63)),
                (
                    "cluster",
                    models.ForeignKey(
                        db_index=False, on_delete=django.db.models.deletion.CASCADE, to="scheduler.cluster"
                    ),
                ),
                ("owner_kind", models.CharField(blank=True, editable=False, max_length=63)),
                ("owner_name", models.CharField(blank=True, editable=False, max_length=253)),
                ("owner_namespace", models.CharField(blank=True, editable=False, max_length=63)),
                ("subset_name", models.CharField(blank=True, editable=False, max_length=63)),
                ("united_deployment_name", models.CharField(blank=True, editable=False, max_length=253)),
                (
                    "controller",
                    scheduler.models.relations.NameRelation(
                        blank=True,
                        from_fields=["cluster", "owner_kind", "owner_namespace", "owner_name"],
                        null=True,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="controlled_objects",
                        serialize=False,
                        to="scheduler.kubeobject",
                        to_fields=["cluster", "kind", "namespace", "name"],
                    ),
                ),
                (
                    "united_deployment",
                    scheduler.models.relations.NameRelation(
                        blank=True,
                        from_fields=["cluster", "namespace", "united_deployment_name"],
                        null=True,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="subsets",
                        serialize=False,
                        to="scheduler.uniteddeployment",
                        to_fields=["cluster", "namespace", "name"],
                    ),
                ),
            ],
            options={
                "verbose_name": "object",
                "verbose_name_plural": "other objects",
                "ordering": ["cluster", "kind", "namespace", "name"],
                "constraints": [
                    models.UniqueConstraint(fields=("cluster", "kind", "namespace", "name"), name="object_cluster_key")
                ],
                "indexes": [models.Index(fields=["cluster", "owner_name", "owner_namespace"], name="object_by_owner")],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
        migrations.CreateModel(
            name="WhatIfTask",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("target", scheduler.models.fields.OrderedJSONField()),
                ("seed", models.PositiveSmallIntegerField(default=0)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("waiting", "Waiting"),
                            ("running", "Running"),
                            ("done", "Done"),
                            ("failed", "Failed"),
                            ("cancelled", "Cancelled"),
                        ],
                        default="waiting",
                        max_length=10,
                    ),
                ),
                ("attempt", models.PositiveSmallIntegerField(default=0)),
                ("heard", models.DateTimeField()),
                ("stage", models.CharField(blank=True, max_length=100)),
                ("result", scheduler.models.fields.OrderedJSONField(null=True)),
                ("steps", scheduler.models.fields.OrderedJSONField(null=True)),
                ("is_main", models.BooleanField(default=False)),
                (
                    "job",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="tasks", to="scheduler.whatifjob"
                    ),
                ),
            ],
            options={
                "ordering": ["pk"],
                "default_permissions": (),
            },
        ),
        migrations.CreateModel(
            name="Pod",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=253)),
                ("uid", models.CharField(blank=True, max_length=330)),
                (
                    "manifest",
                    scheduler.models.fields.OrderedJSONField(
                        help_text="The current manifest, including a bound pod's node."
                    ),
                ),
                ("labels", models.TextField(blank=True, help_text="Search index in the form ,key=value,key=value,")),
                (
                    "created_us",
                    models.BigIntegerField(
                        default=0, editable=False, help_text="Virtual time, µs since the Unix epoch."
                    ),
                ),
                (
                    "changed_seq",
                    models.BigIntegerField(default=0, editable=False, help_text="Event that last changed this row."),
                ),
                ("namespace", models.CharField(max_length=63)),
                ("node_name", models.CharField(blank=True, max_length=253)),
                ("nominated_node_name", models.CharField(blank=True, max_length=253)),
                ("phase", models.CharField(blank=True, max_length=20)),
                ("status", models.CharField(blank=True, help_text="Status as printed by kubectl.", max_length=32)),
                ("priority", models.IntegerField(default=0)),
                ("scheduler_name", models.CharField(blank=True, max_length=253)),
                (
                    "owner",
                    models.CharField(blank=True, help_text="Kind/name of the controlling owner.", max_length=320),
                ),
                ("milli_cpu", models.BigIntegerField(default=0)),
                ("memory", models.BigIntegerField(default=0)),
                ("queue", models.CharField(blank=True, max_length=16)),
                ("attempts", models.IntegerField(default=0)),
                ("message", models.TextField(blank=True)),
                (
                    "cluster",
                    models.ForeignKey(
                        db_index=False, on_delete=django.db.models.deletion.CASCADE, to="scheduler.cluster"
                    ),
                ),
                ("owner_kind", models.CharField(blank=True, editable=False, max_length=63)),
                ("owner_name", models.CharField(blank=True, editable=False, max_length=253)),
                ("owner_namespace", models.CharField(blank=True, editable=False, max_length=63)),
                (
                    "controller",
                    scheduler.models.relations.NameRelation(
                        blank=True,
                        from_fields=["cluster", "owner_kind", "owner_namespace", "owner_name"],
                        null=True,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="controlled_pods",
                        serialize=False,
                        to="scheduler.kubeobject",
                        to_fields=["cluster", "kind", "namespace", "name"],
                    ),
                ),
                (
                    "node",
                    scheduler.models.relations.NameRelation(
                        blank=True,
                        from_fields=["cluster", "node_name"],
                        null=True,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="pods",
                        serialize=False,
                        to="scheduler.node",
                        to_fields=["cluster", "name"],
                    ),
                ),
            ],
            options={
                "ordering": ["cluster", "namespace", "name"],
                "indexes": [
                    models.Index(fields=["cluster", "node_name"], name="pod_by_node"),
                    models.Index(fields=["cluster", "status"], name="pod_by_status"),
                    models.Index(fields=["cluster", "queue"], name="pod_by_queue"),
                    models.Index(fields=["cluster", "owner_name", "owner_namespace"], name="pod_by_owner"),
                ],
                "constraints": [
                    models.UniqueConstraint(fields=("cluster", "namespace", "name"), name="pod_cluster_key")
                ],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
        migrations.CreateModel(
            name="QueueEntry",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("pod", models.CharField(help_text="namespace/name", max_length=320)),
                (
                    "queue",
                    models.CharField(
                        choices=[
                            ("active", "ActiveQ"),
                            ("backoff", "BackoffQ"),
                            ("error_backoff", "BackoffQ (errors)"),
                            ("unschedulable", "Unschedulable"),
                            ("gated", "Gated"),
                            ("in_flight", "In flight"),
                        ],
                        max_length=16,
                    ),
                ),
                ("priority", models.IntegerField(default=0)),
                ("timestamp_us", models.BigIntegerField(default=0)),
                ("initial_attempt_us", models.BigIntegerField(null=True)),
                ("attempts", models.IntegerField(default=0)),
                ("unschedulable_count", models.IntegerField(default=0)),
                ("consecutive_errors", models.IntegerField(default=0)),
                ("backoff_expiry_us", models.BigIntegerField(null=True)),
                ("unschedulable_plugins", scheduler.models.fields.OrderedJSONField(default=list)),
                ("pending_plugins", scheduler.models.fields.OrderedJSONField(default=list)),
                ("gating_plugin", models.CharField(blank=True, max_length=100)),
                (
                    "cluster",
                    models.ForeignKey(
                        db_index=False, on_delete=django.db.models.deletion.CASCADE, to="scheduler.cluster"
                    ),
                ),
                ("pod_name", models.CharField(blank=True, editable=False, max_length=253)),
                ("pod_namespace", models.CharField(blank=True, editable=False, max_length=63)),
                (
                    "queued_pod",
                    scheduler.models.relations.NameRelation(
                        blank=True,
                        from_fields=["cluster", "pod_namespace", "pod_name"],
                        null=True,
                        on_delete=django.db.models.deletion.DO_NOTHING,
                        related_name="queue_entries",
                        serialize=False,
                        to="scheduler.pod",
                        to_fields=["cluster", "namespace", "name"],
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "queue entries",
                "ordering": ["cluster", "queue", "-priority", "timestamp_us"],
                "indexes": [
                    models.Index(fields=["cluster", "queue", "-priority", "timestamp_us"], name="queue_order"),
                    models.Index(fields=["cluster", "pod_name"], name="queue_by_pod"),
                ],
                "constraints": [models.UniqueConstraint(fields=("cluster", "pod"), name="queue_one_place_per_pod")],
            },
            managers=[
                ("objects", django.db.models.manager.Manager()),
                ("_table", django.db.models.manager.Manager()),
            ],
        ),
        *_import_migration("0046_longer_kinds").Migration.operations,  # SQLite keeps the old lengths
        migrations.RunPython(_create_indexes, migrations.RunPython.noop),
        migrations.RunPython(_import_migration("0020_log_lookups").describe_log, migrations.RunPython.noop),
        migrations.RunPython(
            _import_migration("0007_view_sensitive_values").grant_to_existing_users, migrations.RunPython.noop
        ),
    ]
