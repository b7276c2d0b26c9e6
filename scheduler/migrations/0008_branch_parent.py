"""Store the parent of a branch in columns."""

import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0007_view_sensitive_values"),
    ]

    operations = [
        migrations.AddField(
            model_name="cluster",
            name="applied_fix",
            field=models.CharField(blank=True, editable=False, help_text="Fix this branch began with.", max_length=200),
        ),
        migrations.AddField(
            model_name="cluster",
            name="parent",
            field=models.ForeignKey(
                editable=False,
                null=True,
                on_delete=django.db.models.deletion.SET_NULL,
                related_name="branches",
                to="scheduler.cluster",
            ),
        ),
        migrations.AddField(
            model_name="cluster",
            name="parent_seq",
            field=models.BigIntegerField(
                default=0, editable=False, help_text="Event at which this branch was created."
            ),
        ),
    ]
