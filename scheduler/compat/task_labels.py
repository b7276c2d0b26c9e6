"""Recovers a map task's range from its label, for the execution reports of releases that did not record it."""

import re
from collections.abc import Iterable
from typing import Any


def parse_range(label: str) -> tuple[int, int] | None:
    """Return the range that `format_range` made this label from, or None for the label of another task."""
    found = re.fullmatch(r"nodes? (\d+)(?:–(\d+))?", label)
    return (int(found[1]) - 1, int(found[2] or found[1])) if found else None


def restore_spans(tasks: Iterable[Any]) -> None:
    for task in tasks:
        if task["kind"] == "map" and "span" not in task and (span := parse_range(task["label"])):
            task["span"] = list(span)
