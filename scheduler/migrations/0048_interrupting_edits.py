"""Marks the edits that are made in the middle of a run. Each earlier edit keeps a forecast and a result of its own."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0047_owner_groups")]

    operations = [
        migrations.AddField(
            model_name="edit",
            name="interrupts_run",
            field=models.BooleanField(
                default=False, help_text="The cluster had steps left, so it has one result with the edit before it."
            ),
        ),
    ]
