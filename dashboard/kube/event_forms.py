"""Converts between the two APIs' Events, which differ only in names. Podium works with those of the core group."""

from scheduler.engine.objects.base import Manifest

NEWER_VERSION = "events.k8s.io/v1"
_CORE_NAMES = {
    "regarding": "involvedObject",
    "note": "message",
    "reportingController": "reportingComponent",
    "deprecatedSource": "source",
    "deprecatedFirstTimestamp": "firstTimestamp",
    "deprecatedLastTimestamp": "lastTimestamp",
    "deprecatedCount": "count",
}
_NEWER_NAMES = {core: newer for newer, core in _CORE_NAMES.items()}


def convert_event(event: Manifest, api_version: str) -> Manifest:
    if event.get("apiVersion", "v1") == api_version:
        return event
    names = _NEWER_NAMES if api_version == NEWER_VERSION else _CORE_NAMES
    return {names.get(name, name): value for name, value in event.items() if value != ""} | {"apiVersion": api_version}


def convert_field(field: str, api_version: str) -> str:
    """Return the core path of a field selector's field, or "" if it is one that only the other API has."""
    if api_version != NEWER_VERSION:
        return field
    name, dot, rest = field.partition(".")
    if name in _NEWER_NAMES or name == "deprecatedSource":
        return ""
    return _CORE_NAMES.get(name, name) + dot + rest
