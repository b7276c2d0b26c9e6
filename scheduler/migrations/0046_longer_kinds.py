from typing import Any

from django.db import migrations, models


class _WidenField(migrations.AlterField):
    """SQLite enforces no length, and would copy the whole table to change one."""

    def database_forwards(self, app_label: str, schema_editor: Any, from_state: Any, to_state: Any) -> None:
        if schema_editor.connection.vendor != "sqlite":
            super().database_forwards(app_label, schema_editor, from_state, to_state)


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0045_refused_evictions")]

    operations = [
        _WidenField(model_name="kubeobject", name="kind", field=models.CharField(max_length=317)),
        _WidenField(
            model_name="kubeobject",
            name="owner_kind",
            field=models.CharField(blank=True, editable=False, max_length=317),
        ),
        _WidenField(
            model_name="pod", name="owner_kind", field=models.CharField(blank=True, editable=False, max_length=317)
        ),
        _WidenField(
            model_name="event",
            name="object_key",
            field=models.CharField(blank=True, help_text="Kind/namespace/name of the affected object.", max_length=635),
        ),
    ]
