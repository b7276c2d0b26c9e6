"""Add the table that tells which writes of a transaction were rolled back."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("scheduler", "0043_ownership"),
    ]

    operations = [
        migrations.CreateModel(
            name="WriteMarker",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "transaction_key",
                    models.CharField(help_text="Random, and shared by the writes of a transaction.", max_length=32),
                ),
                ("position", models.IntegerField()),
            ],
            options={
                "default_permissions": (),
                "indexes": [models.Index(fields=["transaction_key", "position"], name="write_marker_key")],
            },
        ),
    ]
