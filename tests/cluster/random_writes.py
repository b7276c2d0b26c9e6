"""Changes one random field of a valid object. It knows the fields' types, and nothing of their rules."""

import json
import random
from collections import defaultdict
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import NamedTuple

import yaml

from scheduler.engine.admission.requests import guess_plural
from scheduler.engine.objects.schema import Field, find_struct

OBJECTS = json.loads(json.dumps(yaml.safe_load(Path(__file__).with_name("rich_objects.yaml").read_text())))
TEXTS = ["", "other", "Other", "a_b", "a b", "a.b", "-a", "1", "/a", "../a", "example.com/a", "x" * 64, "x" * 254]
NUMBERS = [-1, 0, 1, 2, 101, 8080, 70_000, 2**31]
SCALARS = {
    "bool": [True, False],
    "int32": NUMBERS,
    "int64": NUMBERS,
    "amount": [*NUMBERS, "0%", "50%", "150%", "1", "other"],
    "quantity": ["0", "-1", "1m", "1500m", "3", "3Mi", "5Gi", "1GB"],
}
WRONG_TYPES = [7, "7", True, ["a"], {"a": "b"}]
SERVER_FIELDS = {
    "status", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
    "deletionGracePeriodSeconds", "managedFields", "selfLink",
}  # fmt: skip


class Write(NamedTuple):
    old: dict | None
    new: dict
    change: str


class Place(NamedTuple):
    """A field, or with `is_item` an item of its list or map."""

    path: str
    holder: dict | list
    key: str | int
    field: Field
    is_item: bool = False

    @property
    def is_set(self):
        return self.is_item or self.key in self.holder


def draw_write(seed):
    """An odd seed gives an update. A workload's own fields are drawn as often as those of its pods."""
    draw = random.Random(seed)
    valid = name_object(draw.choice(OBJECTS["written"]), f"object-{seed}")
    while True:
        new = deepcopy(valid)
        is_set, is_in_template = draw.random() < 0.7, draw.random() < 0.5
        places = [place for place in list_places(new) if place.is_set == is_set]
        place = draw.choice([place for place in places if (".template." in place.path) == is_in_template] or places)
        change = change_place(draw, place)
        is_renamed = place.path == "metadata.name"  # which is a creation
        if new != valid:
            return Write(valid if seed % 2 and not is_renamed else None, new, f"{valid['kind']} {place.path}: {change}")


def name_object(manifest, name):
    return deepcopy(manifest | {"metadata": manifest["metadata"] | {"name": name, "namespace": "default"}})


def locate_kind(manifest):
    version, namespace = manifest["apiVersion"], manifest["metadata"].get("namespace")
    root = "/api/v1" if version == "v1" else f"/apis/{version}"
    return f"{root}{f'/namespaces/{namespace}' if namespace else ''}/{guess_plural(version, manifest['kind'])}"


def locate_object(manifest):
    return f"{locate_kind(manifest)}/{manifest['metadata']['name']}"


def list_places(manifest):
    struct = find_struct(manifest["apiVersion"], manifest["kind"])
    return [place for place in walk_struct(manifest, struct, "") if place.path not in ("metadata", "spec")]


def walk_struct(value, struct, prefix):
    for name, field in struct.by_name.items():
        if name in SERVER_FIELDS and (field.struct or struct.name == "ObjectMeta"):
            continue
        places = [Place(prefix + name, value, name, field)]
        if field.container and name in value:
            keys = value[name] if field.container == "%" else range(len(value[name]))
            places += [Place(f"{prefix}{name}[{key}]", value[name], key, field, is_item=True) for key in keys]
        yield from places
        for place in places:
            if field.struct and place.is_set and place.is_item == bool(field.container):
                yield from walk_struct(place.holder[place.key], field.struct, f"{place.path}.")


def change_place(draw, place):
    holder, key = place.holder, place.key
    if place.path == "metadata.name":  # it stays unique
        holder[key] = draw.choice(TEXTS) + holder[key]
        return holder[key]
    weights = {"set": 14, "mistype": 1, "remove": 4 * place.is_set, "repeat": 5 * place.is_item}
    action = draw.choices(list(weights), list(weights.values()))[0]
    if action == "remove":
        del holder[key]
        return "removed"
    if action == "repeat" and isinstance(holder, list):
        holder.append(deepcopy(holder[key]))
        return "repeated"
    if action == "repeat":
        holder[other := draw.choice(TEXTS)] = holder[key]
        return f"repeated as {other!r}"
    make = draw_item if place.is_item else draw_field
    holder[key] = deepcopy(draw.choice(WRONG_TYPES) if action == "mistype" else make(draw, place.field))
    return json.dumps(holder[key])


def draw_field(draw, field):
    if not field.container:
        return draw_item(draw, field)
    items = [draw_item(draw, field) for _ in range(draw.choice((0, 1, 1, 2)))]
    return items if field.container == "[]" else {draw.choice([*TEXTS, "cpu", "storage"]): item for item in items}


def draw_item(draw, field):
    """Half of the values are those that the field has in some valid object."""
    if (known := collect_values()[field.struct or field]) and draw.random() < 0.5:
        return deepcopy(draw.choice(known))
    if not field.struct:
        return draw.choice(SCALARS.get(field.scalar, TEXTS))
    members = [member for name, member in field.struct.by_name.items() if name not in SERVER_FIELDS]
    chosen = [member for member in members if member.is_required or draw.random() < 1 / len(members)]
    return {member.name: draw_field(draw, member) for member in chosen}


@cache
def collect_values():
    values = defaultdict(list)
    for manifest in (*OBJECTS["written"], *OBJECTS["cluster"]):
        for place in list_places(manifest):
            if place.is_set and place.is_item == bool(place.field.container):
                values[place.field.struct or place.field].append(place.holder[place.key])
    return values
