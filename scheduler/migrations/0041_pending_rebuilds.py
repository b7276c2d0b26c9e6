from django.apps.registry import Apps
from django.db import migrations, models


def _mark_clusters(apps: Apps, schema_editor: object) -> None:
    """An earlier upgrade may have been interrupted, which left no trace."""
    apps.get_model("scheduler", "Cluster").objects.update(awaits_rebuild=True)


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0040_relations")]

    operations = [
        migrations.AddField(
            model_name="cluster",
            name="awaits_rebuild",
            field=models.BooleanField(
                db_default=False, default=False, editable=False, help_text="A migration has outdated its derived rows."
            ),
        ),
        migrations.RunPython(_mark_clusters, migrations.RunPython.noop),
    ]
