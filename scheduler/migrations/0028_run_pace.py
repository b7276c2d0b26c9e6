from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0027_past_edits")]

    operations = [
        migrations.AddField(
            model_name="cluster",
            name="steps_per_second",
            field=models.PositiveIntegerField(
                editable=False, help_text="Pace of the latest run, in place of the speed; 0 is at once.", null=True
            ),
        ),
    ]
