"""Valid objects of the kinds that a user edits, and copies of them with one field spoiled."""

import json
from collections.abc import Iterator
from copy import deepcopy
from pathlib import Path
from random import Random
from typing import Any

import yaml

from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.kinds import identify_kind

Steps = tuple[str | int, ...]

_OBJECTS = yaml.safe_load(Path(__file__).with_name("valid_objects.yaml").read_text())
_TEXTS = {identify_kind(manifest): json.dumps(manifest) for manifest in _OBJECTS["valid"]}
_IDENTITY = {("apiVersion",), ("kind",), ("metadata",), ("metadata", "namespace")}
_QUANTITY_FIELDS = ("cpu", "memory", "storage", "pods", "sizeLimit", "averageValue", "capacity")
_QUANTITIES = ["1GB", "256mb", "500 m", "-1", "much", "", "1e", "1,5", "9Ti"]
_WORDS = ["", "Other", "a_b", "a b", "-a", "a/b/c", "x" * 64, "other"]
_PERCENTAGES = ["150%", "-5%", "half", "%", "1", "0%", -1]
_NUMBERS = [-1, 0, 101, 2**31, 1.5, "1"]
_WRONG_TYPES = [7, "7", True, ["a"], {"a": "b"}, [{"a": "b"}], [], {}, None]


def build_valid(kind: str, name: str) -> Manifest:
    """Return a valid object of a stored kind. A workload's pods have the label `app` with its name."""
    return json.loads(_TEXTS[kind].replace("NAME", name))


BASE: list[Manifest] = json.loads(json.dumps(_OBJECTS["base"]))
"""What the valid objects need, in the order of creation. Namespaced objects are in `shop`."""
VALID: dict[str, Manifest] = {kind: build_valid(kind, kind.lower()) for kind in _TEXTS}
"""By stored kind, and named after it. The budget, the autoscaler and the Service are for the Deployment."""


def spoil(manifest: Manifest, random: Random) -> tuple[str, Manifest]:
    """Return a description, and a copy with one field changed. The copy keeps its kind and namespace, and may be valid.

    A workload's own fields are drawn as often as those of its pods, and quantities more often than the rest.
    """
    while True:
        spoiled = deepcopy(manifest)
        places = [steps for steps in _list_places(spoiled) if steps not in _IDENTITY]
        preferred = random.choices(
            [
                [steps for steps in places if "template" in steps[:-1]],
                [steps for steps in places if "template" not in steps[:-1]],
                [steps for steps in places if str(steps[-1]).endswith(_QUANTITY_FIELDS)],
            ],
            weights=(3, 3, 1),
        )[0]
        steps = random.choice(preferred or places)
        change = _change_field(spoiled, steps, random)
        if json.dumps(spoiled) != json.dumps(manifest):
            path = "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in steps)
            return f"{identify_kind(manifest)} {path[1:]}: {change}", spoiled


def _list_places(value: Any, steps: Steps = ()) -> Iterator[Steps]:
    members = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for step, member in members:
        yield (*steps, step)
        yield from _list_places(member, (*steps, step))


def _change_field(manifest: Manifest, steps: Steps, random: Random) -> str:
    """Change the field at `steps` in place, and say how."""
    holder: Any = manifest
    for step in steps[:-1]:
        holder = holder[step]
    key, value = steps[-1], holder[steps[-1]]
    if steps == ("metadata", "name"):  # it stays unique
        holder[key] = random.choice(["A", "a_", "a b", "-", "a.", "x" * 60, "x" * 254]) + value
        return json.dumps(holder[key])
    is_scalar = not isinstance(value, dict | list)
    weights = {"set": 8 * is_scalar, "mistype": 2, "remove": 2, "add": 1 + isinstance(value, dict)}
    action = random.choices(list(weights), list(weights.values()))[0]
    if action == "remove":
        del holder[key]
        return "removed"
    if action == "add" and isinstance(holder, list):
        holder.append(deepcopy(value))
        return "repeated"
    if action == "add":
        holder[other := random.choice([f"{key}z", f"{key} z"])] = holder.pop(key)
        return f"misspelt as {other!r}"
    holder[key] = deepcopy(random.choice(_list_bad_values(str(key), value) if action == "set" else _WRONG_TYPES))
    return json.dumps(holder[key])


def _list_bad_values(field: str, value: Any) -> list[Any]:
    if isinstance(value, bool):
        return [not value, "true"]
    if isinstance(value, int):
        return _NUMBERS
    if field.endswith(_QUANTITY_FIELDS):
        return _QUANTITIES
    return _PERCENTAGES if value.endswith("%") else [*_WORDS, value.swapcase()]
