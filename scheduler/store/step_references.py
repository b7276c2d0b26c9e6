"""Stores the steps of a `ScenarioLoaded` event as references to the same steps in an earlier event.

An edit in the past plans the later edits and repeats them, and each such copy of a scenario would take megabytes.
In a payload of version 2, any list of steps may have `{"seq", "index", "count", "delay_us", "action"}` in place of
`count` steps. They are those from `index` on in the stored list of event `seq`, `delay_us` later. `action` is that of
the first, and `_DEFAULTS` are left out. The engine sees only whole events.
"""

from collections.abc import Callable
from typing import Any

import msgspec
from django.db.models import QuerySet, TextField
from django.db.models.functions import Cast

VERSION = 2
PLAN_NAME = "later edits"
_MAX_LOADS = 3  # of scenarios in one edit
_DEFAULTS = {"index": 0, "count": 1, "delay_us": 0}
_Step = dict[str, Any]


def count_steps(steps: list[_Step]) -> int:
    return sum(step.get("count", 1) for step in steps)


class StepReferences:
    """Converts the payloads of one cluster, whose `Event` rows are `rows`."""

    def __init__(self, rows: QuerySet[Any]) -> None:
        self._rows = rows.filter(kind="ScenarioLoaded").order_by("seq")
        self._stored: dict[int, list[_Step]] = {}

    def expand_payload(self, payload: dict[str, Any]) -> dict[str, Any]:
        """Raises `LookupError` or `TypeError` if a reference is damaged."""
        return payload | {"steps": self._expand_steps(payload["steps"])}

    def shorten_payload(self, seq: int, payload: dict[str, Any], edit_seq: int) -> dict[str, Any] | None:
        """Return the payload of event `seq` with references, or None if it can have none.

        `edit_seq` is the first event of the edit that it may repeat, or 0.
        """
        steps = payload["steps"]
        if steps and "edit" in steps[0]:
            shortened = self._shorten_plan(seq, steps)
        else:
            shortened = self._shorten_scenario(seq, steps, edit_seq) if edit_seq else steps
        return None if shortened == steps else payload | {"steps": shortened}

    def _expand_steps(self, steps: list[_Step]) -> list[_Step]:
        expanded = []
        for step in self._resolve_references(steps):
            expanded.append(_map_nested_steps(step, self._resolve_references) if "edit" in step else step)
        return expanded

    def _resolve_references(self, steps: list[_Step]) -> list[_Step]:
        self._load_steps({step["seq"] for step in steps if "seq" in step})
        resolved = []
        for step in steps:
            if "seq" not in step:
                resolved.append(step)
                continue
            reference, source = _DEFAULTS | step, self._stored[step["seq"]]
            places = range(reference["index"], reference["index"] + reference["count"])
            resolved += _delay_steps([source[place] for place in places], reference["delay_us"])
        return resolved

    def _load_steps(self, seqs: set[int]) -> None:
        if missing := seqs - self._stored.keys():
            for seq, payload in self._rows.filter(seq__in=missing).values_list("seq", "payload"):
                self._stored[seq] = payload["steps"]

    def _shorten_scenario(self, seq: int, steps: list[_Step], edit_seq: int) -> list[_Step]:
        loads = self._rows.filter(seq__gte=edit_seq, seq__lt=seq, version=1).values_list("seq", flat=True)
        for source_seq in loads[:_MAX_LOADS]:
            self._load_steps({source_seq})
            source = self._stored[source_seq]
            if steps and len(source) == len(steps):
                delay_us = steps[0]["at_us"] - source[0]["at_us"]
                if msgspec.json.encode(_delay_steps(source, delay_us)) == msgspec.json.encode(steps):
                    return [_build_reference(source_seq, 0, steps, delay_us)]
        return steps

    def _shorten_plan(self, seq: int, steps: list[_Step]) -> list[_Step]:
        references, shortened = self._index_previous_plan(seq), []
        for step in steps:
            edit_seq = step["edit"]["first_seq"]
            stored = _map_nested_steps(step, lambda nested: self._shorten_scenario(seq, nested, edit_seq))  # noqa: B023
            shortened.append(references.get(msgspec.json.encode(stored), stored))
        return shortened

    def _index_previous_plan(self, seq: int) -> dict[bytes, _Step]:
        """Return a reference for each step of the last plan before event `seq`, by the step as it is stored."""
        rows = self._rows.filter(seq__lt=seq).alias(text=Cast("payload", TextField()))
        plan_seq = rows.filter(text__startswith=f'{{"name":"{PLAN_NAME}"').values_list("seq", flat=True).last()
        if plan_seq is None:
            return {}
        self._load_steps({plan_seq})
        references = [
            step if "seq" in step else _build_reference(plan_seq, index, [step], 0)
            for index, step in enumerate(self._stored[plan_seq])
        ]
        references = [reference for reference in references if "count" not in reference]
        return dict(zip(map(msgspec.json.encode, self._resolve_references(references)), references, strict=True))


def _build_reference(seq: int, index: int, steps: list[_Step], delay_us: int) -> _Step:
    fields = {"seq": seq, "index": index, "count": len(steps), "delay_us": delay_us, "action": steps[0]["action"]}
    return {name: value for name, value in fields.items() if value != _DEFAULTS.get(name)}


def _delay_steps(steps: list[_Step], delay_us: int) -> list[_Step]:
    return [step | {"at_us": step["at_us"] + delay_us} for step in steps] if delay_us else steps


def _map_nested_steps(step: _Step, convert: Callable[[list[_Step]], list[_Step]]) -> _Step:
    """Return a planned edit in which `convert` has replaced the steps of each scenario that it loads."""
    edit = step["edit"]
    if "commands" not in edit:
        return step
    commands = [
        command | {"steps": convert(command["steps"])} if "steps" in command else command
        for command in edit["commands"]
    ]
    return step | {"edit": edit | {"commands": commands}}
