"""Lets the lessons of earlier releases play as they did: without grace periods or the node lifecycle, unless asked."""

import re
from typing import Any

from scheduler.manifests.documents import read_pasted_yaml
from scheduler.manifests.file_errors import FileError
from scheduler.manifests.limits import DEFAULT
from scheduler.manifests.list_writer import yaml_text
from scheduler.manifests.unwrap import unwrap_item
from scheduler.models import Case

_INSERTIONS = (
    (r"^title:", r"settings: {grace_periods: null}\n\g<0>"),
    (r"^settings: *\{", r"\g<0>grace_periods: null, "),
    (r"^settings:.*\n( +)", r"\g<0>grace_periods: null\n\1"),
)


def read_case_text(case: Case) -> str:
    """Return a saved lesson's file, with the former default written out if it relies on that."""
    return case.text if case.has_grace_periods else _add_setting(case.text)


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
