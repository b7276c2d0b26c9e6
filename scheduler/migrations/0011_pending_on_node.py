"""Show pods that have a node but report phase Pending as Pending. They were stored as Running."""

from typing import Any

from django.db import migrations


def correct_phases(apps: Any, schema_editor: Any) -> None:
    pods = apps.get_model("scheduler", "Pod").objects
    rows = pods.filter(phase="Running").values_list("pk", "manifest").iterator()
    for pk in [pk for pk, manifest in rows if (manifest.get("status") or {}).get("phase") == "Pending"]:
        pods.filter(pk=pk).update(phase="Pending")
        pods.filter(pk=pk, status="Running").update(status="Pending")


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0010_help_texts")]

    operations = [migrations.RunPython(correct_phases, migrations.RunPython.noop)]
