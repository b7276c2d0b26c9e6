"""Anonymises the resource.k8s.io kinds.

CEL can read names in too many ways to rename them. Each selector is evaluated on each device instead, and is replaced
by one that reads the stored result.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any, cast

import msgspec

from scheduler.engine.errors import NotSimulated
from scheduler.engine.objects import decode
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.objects.resource import PublishedDevice, ResourceSlice
from scheduler.engine.plugins.dynamic_resources.requests import run_selector
from scheduler.engine.plugins.dynamic_resources.unsupported import is_list_attribute
from scheduler.engine.values.quantity import read_quantities
from scheduler.manifests.anonymize.names import Names

DEVICE_KINDS = ("DeviceClass", "DeviceTaintRule", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice")
_DOMAIN = "example.com"
_TIME = re.compile(r"[0-9TZ:.+-]{20,35}")
_PARTS = {"spec", "status", "devices", "requests", "exactly", "firstAvailable", "selectors", "cel", "constraints"}
_PARTS |= {"allocation", "results", "reservedFor", "pool", "conditions", "taints", "taint", "tolerations"}
_PARTS |= {"deviceSelector", "sharedCounters", "consumesCounters", "requestPolicy", "validRange"}
_NUMBERS = {"count", "generation", "resourceSliceCount", "adminAccess", "allNodes", "perDeviceNodeSelection"}
_NUMBERS |= {"allowMultipleAllocations", "bindsToNode", "tolerationSeconds"}
_AMOUNTS = {"value", "default", "validValues", "min", "max", "step"}
_TAINTS = ("taint", "taints", "tolerations")
_NOT_SIMULATED: dict[str, Any] = {
    "nodeAllocatableResourceMappings": {"cpu": {}},
    "nodeAllocatableResources": {"cpu": {}},
    "derivedAttributes": [{}],
    "compatibilityGroups": ["group"],
}
"""Fields of which only the presence matters, each with the value that replaces it."""
_WORDS = {
    "allocationMode": ("ExactCount", "All"),
    "effect": ("None", "NoSchedule", "NoExecute"),
    "operator": ("Equal", "Exists"),
    "resource": ("pods",),
    "status": ("True", "False", "Unknown"),
}
_SORTS = {
    **{field: field for field in ("driver", "pool", "device", "uid")},
    "deviceClassName": "deviceclass",
    "nodeName": "node",
    "shareID": "uid",
    "counterSet": "counterset",
    **dict.fromkeys(("bindingConditions", "bindingFailureConditions", "type"), "condition"),
}
_NAMED = {"pool": "pool", "devices": "device", "reservedFor": "pod", "requests": "request", "firstAvailable": "request"}
_NAMED |= {"sharedCounters": "counterset"}


def _walk(value: Any) -> Iterator[Manifest]:
    """Yield every map in `value`, at any depth."""
    if isinstance(value, dict):
        yield value
    if isinstance(value, dict | list):
        for one in value.values() if isinstance(value, dict) else value:
            yield from _walk(one)


def find_texts(value: Any, *fields: str) -> Iterator[str]:
    """Yield the string values of the named fields, at any depth of `value`."""
    return (part[field] for part in _walk(value) for field in fields if isinstance(part.get(field), str))


def find_device_names(objects: Any) -> Iterator[str]:
    """Yield the names in these objects that an explanation of a device allocation may quote."""
    yield from find_texts(objects, "name", "driver", "device", "deviceClassName", "counterSet")
    yield from find_texts(objects, "matchAttribute", "distinctAttribute")
    for part in _walk(objects):
        if "effect" in part:
            yield from find_texts(part, "key", "value")
        for field in ("counters", "capacity", "requests"):
            yield from read_field(part.get(field), Manifest, {}).keys() - {"requests"}
        for field in ("bindingConditions", "bindingFailureConditions"):
            yield from read_field(part.get(field), list[str], [])


def _uses_capacity(part: Manifest) -> bool:
    return bool(part.get("allowMultipleAllocations")) or ("deviceClassName" in part and "capacity" in part)


class DeviceAnonymiser:
    """Anonymises Dynamic Resource Allocation objects.

    Pass every object to `see` before rewriting any. `rewrite_selector` anonymises a node selector.
    """

    def __init__(self, names: Names, rewrite_selector: Callable[[Manifest], Manifest]) -> None:
        self._names, self._rewrite_selector = names, rewrite_selector
        self._selectors: dict[str, str] = {}
        self._attributes: dict[str, str] = {}
        self._keeps_capacity = False

    def see(self, manifest: Manifest) -> None:
        if manifest["kind"] in DEVICE_KINDS:
            self._keeps_capacity |= any(map(_uses_capacity, _walk(manifest)))
            for text in find_texts(manifest, "expression"):
                self._selectors.setdefault(text, f"match{len(self._selectors) + 1}")
            for text in find_texts(manifest, "matchAttribute", "distinctAttribute"):
                self._attributes.setdefault(text, f"{_DOMAIN}/attribute{len(self._attributes) + 1}")

    def rewrite(self, manifest: Manifest) -> Manifest:
        """Return the object's anonymised spec and status."""
        result = self._rewrite_part("", manifest)
        if manifest["kind"] == "ResourceSlice":
            for index, device in enumerate(cast(ResourceSlice, decode("ResourceSlice", manifest)).devices):
                result["spec"]["devices"][index]["attributes"] = dict(self._build_attributes(device))
        return result

    def _build_attributes(self, device: PublishedDevice) -> Iterator[tuple[str, Manifest]]:
        for old, new in self._attributes.items():
            if value := device.attributes.get(old):
                name = self._names.name("attribute", msgspec.json.encode(value).decode())
                yield new, {"strings": [name]} if is_list_attribute(value) else {"string": name}
        for expression, name in self._selectors.items():
            try:
                if isinstance(result := run_selector(expression, device), bool):  # a missing key stays missing
                    yield f"{_DOMAIN}/{name}", {"bool": result}
            except NotSimulated:
                yield f"{_DOMAIN}/{name}", {"string": "not simulated"}

    def _rewrite_part(self, parent: str, part: Manifest) -> Manifest:
        return {
            field: new for field, old in part.items() if (new := self._rewrite_field(parent, field, old)) is not None
        }

    def _rewrite_field(self, parent: str, field: str, value: Any) -> Any:
        if field in _NOT_SIMULATED:
            return _NOT_SIMULATED[field] if value else None
        if isinstance(value, list):
            return [new for one in value if (new := self._rewrite_field(parent, field, one)) is not None] or None
        if field in _AMOUNTS and parent not in _TAINTS:
            return read_quantities({field: value}).get(field)
        if isinstance(value, str):
            return self._rewrite_text(parent, field, value)
        if not isinstance(value, dict):
            return value if field in _NUMBERS else None
        if field == "nodeSelector":
            return self._rewrite_selector(value)
        if field == "counters" or (field == "capacity" and parent == "devices" and self._keeps_capacity):
            parts = ((name, one) for name, one in value.items() if isinstance(one, dict))
            return {self._names.name(field, name): self._rewrite_part(field, one) for name, one in parts}
        if field == "capacity" and parent != "devices":
            return {"requests": self._rewrite_amounts(value["requests"])} if "requests" in value else None
        if field == "consumedCapacity":
            return self._rewrite_amounts(value)
        return self._rewrite_part(field, value) if field in _PARTS else None

    def _rewrite_amounts(self, amounts: Any) -> Manifest:
        return {self._names.name("capacity", name): amount for name, amount in read_quantities(amounts).items()}

    def _rewrite_text(self, parent: str, field: str, text: str) -> str | None:
        if parent in _TAINTS and field in ("key", "value"):
            return text and self._names.name(field, text)
        if field == "allocationTimestamp":
            return text if _TIME.fullmatch(text) else None
        if sort := _NAMED.get(parent) if field == "name" else _SORTS.get(field):
            return self._names.name(sort, text)
        if field in ("request", "requests"):
            return "/".join(self._names.name("request", one) for one in text.split("/"))
        if field == "expression" and text in self._selectors:
            return f"device.attributes['{_DOMAIN}'].{self._selectors[text]}"
        if field == "extendedResourceName":
            return self._names.resource(text)
        if field in _WORDS and text:
            return text if text in _WORDS[field] else "Other"
        return self._attributes.get(text) if field.endswith("Attribute") else None
