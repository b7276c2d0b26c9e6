"""Finds a field's line by parsing its object's text again. Only errors need lines, so the readers do not store them."""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import yaml

from scheduler.engine.parsing.yaml_parser import place, scan_yaml
from scheduler.engine.values.integers import parse_whole_number

_STEP = re.compile(r"\[([^\]]*)\]|\.?([^.\[\]]+)")
_SEARCHED_CHARS = 4 << 20
_Events = Iterator[tuple[int, Any]]


def field_line(text: str, path: str) -> int:
    """Return the 0-based line in `text` of the field at `path`, or of its closest existing parent."""
    if not path or len(text) > _SEARCHED_CHARS:
        return 0
    line, events = 0, scan_yaml(text)
    with suppress(yaml.YAMLError, ValueError, StopIteration):
        node = next(event for _, event in events if isinstance(event, yaml.NodeEvent))
        line = place(node)[0]
        for level, step in enumerate(steps(path), 1):
            line, node = next(_find_child(_list_children(events, level), node, step))
    return line


def _list_children(events: _Events, level: int) -> Iterator[Any]:
    """Yield the first event of each node in the collection that has just begun."""
    for found, event in events:
        if found < level:
            return
        if found == level and isinstance(event, yaml.NodeEvent):
            yield event


def _find_child(children: Iterator[Any], parent: Any, step: str) -> Iterator[tuple[int, Any]]:
    """Yield the line and the first event of the child that `step` names, if there is one."""
    if isinstance(parent, yaml.MappingStartEvent):
        pairs = zip(children, children, strict=False)
        yield from ((key.start_mark.line, value) for key, value in pairs if getattr(key, "value", None) == step)
    elif isinstance(parent, yaml.SequenceStartEvent):
        index = parse_whole_number(step)
        yield from ((child.start_mark.line, child) for number, child in enumerate(children) if number == index)


def repeated_key(text: str) -> tuple[int, int, str] | None:
    """Return the first duplicate mapping key as (line, line of its first use, key), or None. Lines are 0-based."""
    lines: dict[int, dict[str, int] | None] = {0: None}  # of the keys of the open mapping at each level
    is_key = {0: False}
    with suppress(yaml.YAMLError, ValueError):
        for level, event in scan_yaml(text):
            if not isinstance(event, yaml.NodeEvent):
                continue
            is_key[level] = not is_key[level]
            if (seen := lines[level]) is not None and is_key[level] and isinstance(event, yaml.ScalarEvent):
                line = place(event)[0]
                if event.value in seen:
                    return line, seen[event.value], event.value
                seen[event.value] = line
            lines[level + 1], is_key[level + 1] = {} if isinstance(event, yaml.MappingStartEvent) else None, False
    return None


def steps(path: str) -> list[str]:
    """Split a field path into its parts: `spec.containers[0].requests[cpu]` → spec, containers, 0, requests, cpu."""
    return [match[1] if match[1] is not None else match[2] for match in _STEP.finditer(path.removeprefix("$"))]
