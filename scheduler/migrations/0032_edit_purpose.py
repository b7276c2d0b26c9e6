import scheduler.models.fields
from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0031_step_references"),
    ]

    operations = [
        migrations.AddField(
            model_name="edit",
            name="purpose",
            field=scheduler.models.fields.OrderedJSONField(
                help_text="What the edit was for, if Try made it.", null=True
            ),
        ),
    ]
