from django.db import migrations, models

import scheduler.models.fields


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0018_karpenter_kinds")]

    operations = [
        migrations.AddField(
            model_name="mirror",
            name="max_bytes",
            field=models.BigIntegerField(
                blank=True, help_text="How much history is kept; empty for no limit.", null=True
            ),
        ),
        migrations.AddField(
            model_name="mirror",
            name="size",
            field=scheduler.models.fields.OrderedJSONField(
                help_text="The history's size, as the watcher last measured it.", null=True
            ),
        ),
    ]
