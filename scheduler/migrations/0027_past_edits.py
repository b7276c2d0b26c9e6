from django.db import migrations, models

from scheduler.models.fields import OrderedJSONField


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0026_base_managers")]

    operations = [
        migrations.AddField(
            "edit",
            "replaced_seq",
            models.BigIntegerField(null=True, help_text="For an edit in the past, the end of the old run."),
        ),
        migrations.AddField(
            "edit",
            "commands",
            OrderedJSONField(null=True, help_text="Each command's first event and options, to repeat the edit."),
        ),
    ]
