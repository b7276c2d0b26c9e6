from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0023_replays"),
    ]

    operations = [
        migrations.AddField(
            model_name="whatifjob",
            name="is_masked",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="whatifjob",
            name="reads_values",
            field=models.BooleanField(null=True),
        ),
    ]
