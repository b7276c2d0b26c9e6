"""Adds the chosen starts of a cluster, and what takes back its latest Undo or Reset."""

import scheduler.models.fields
from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0032_edit_purpose"),
    ]

    operations = [
        migrations.AddField(
            model_name="cluster",
            name="reversal",
            field=scheduler.models.fields.OrderedJSONField(
                editable=False, help_text="How to take back the latest Undo, Reset or move of the start.", null=True
            ),
        ),
        migrations.AddField(
            model_name="cluster",
            name="start_seqs",
            field=scheduler.models.fields.OrderedJSONField(
                editable=False, help_text="Events that were made the start, oldest first.", null=True
            ),
        ),
    ]
