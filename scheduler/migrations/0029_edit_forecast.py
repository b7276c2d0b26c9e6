import scheduler.models.fields
from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0028_run_pace"),
    ]

    operations = [
        migrations.AddField(
            model_name="edit",
            name="forecast",
            field=scheduler.models.fields.OrderedJSONField(
                help_text="Outcome of the forecast, once a page has asked for it.", null=True
            ),
        ),
    ]
