"""Lets stored lessons play as they did, which was without grace periods or the node lifecycle unless they asked."""

import re
from typing import Any

from django.db import migrations

from scheduler.manifests.documents import read_pasted_yaml
from scheduler.manifests.file_errors import FileError
from scheduler.manifests.limits import DEFAULT
from scheduler.manifests.list_writer import yaml_text
from scheduler.manifests.unwrap import unwrap_item

_INSERTIONS = (
    (r"^title:", r"settings: {grace_periods: null}\n\g<0>"),
    (r"^settings: *\{", r"\g<0>grace_periods: null, "),
    (r"^settings:.*\n( +)", r"\g<0>grace_periods: null\n\1"),
)


def _read_documents(text: str) -> list[Any]:
    try:
        return [inner.value for item in read_pasted_yaml("lesson", text, DEFAULT) for _, inner in unwrap_item(item)]
    except FileError:
        return []


def _add_setting(text: str) -> str:
    """Return the lesson with `grace_periods: null`. A text with the usual layout keeps that, and its comments."""
    documents = _read_documents(text)
    settings = documents[0].get("settings", {}) if documents and isinstance(documents[0], dict) else None
    if not isinstance(settings, dict) or "grace_periods" in settings:
        return text
    documents[0] = documents[0] | {"settings": settings | {"grace_periods": None}}
    for pattern, replacement in _INSERTIONS:
        edited = re.sub(pattern, replacement, text, count=1, flags=re.MULTILINE)
        if len(re.findall("^settings:", edited, re.MULTILINE)) == 1 and _read_documents(edited) == documents:
            return edited
    return "---\n".join(map(yaml_text, documents))


def _keep_settings(apps: Any, schema_editor: Any) -> None:
    cases = apps.get_model("scheduler", "Case").objects
    for pk, text in list(cases.values_list("pk", "text")):
        cases.filter(pk=pk).update(text=_add_setting(text))


class Migration(migrations.Migration):
    dependencies = [("scheduler", "0050_drain_turns")]

    operations = [migrations.RunPython(_keep_settings, migrations.RunPython.noop)]
