from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0050_drain_turns")]

    operations = [migrations.AddField("case", "has_grace_periods", models.BooleanField(default=False))]
