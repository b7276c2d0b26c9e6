"""Compares a release with a workload whose sensitive values were dropped, through keyed digests of those values."""

from copy import deepcopy
from typing import Any
from urllib.parse import unquote

from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.digests import DIGESTS_ANNOTATION, Digests, list_steps
from scheduler.engine.objects.workloads import find_templates

_CHANGED_ANNOTATION = "podium.dev/changed-values"
_TEMPLATES = ("template", "topology", "jobTemplate")
_OTHER_VALUE = "<masked>"


def restore_dropped(live: Manifest, stored: Digests, new: Manifest, wanted: Digests) -> Manifest:
    """Return `live` with a value wherever one was dropped: that of `new` if their digests are equal, or else a mask."""
    restored = deepcopy(live)
    for path, digest in stored.values.items():
        *steps, last = path.split("/")
        holder, source, field = _follow(restored, steps), _follow(new, steps), unquote(last)
        if isinstance(holder, dict) and field not in holder:
            is_equal = wanted.values.get(path) == digest and isinstance(source, dict) and field in source
            mask = [_OTHER_VALUE] if field in ("command", "args") else _OTHER_VALUE
            holder[field] = source[field] if is_equal else mask
    return restored


def _follow(value: Any, steps: list[str]) -> Any:
    for step in steps:
        key = dict(list_steps(value)).get(step)
        value = None if key is None else value[key]
    return value


def conform_templates(live: Manifest, merged: Manifest, *, is_changed: bool) -> Manifest:
    """Return `merged` with the stored templates if nothing in them changes, or else with one that differs from them.

    Controllers compare templates as they are stored, and would miss a change that only removes a dropped value.
    """
    old, spec = live.get("spec") or {}, merged["spec"]
    if not is_changed:
        return merged | {"spec": spec | {name: old[name] for name in _TEMPLATES if name in old and name in spec}}
    merged = deepcopy(merged)
    merged["metadata"]["annotations"].pop(DIGESTS_ANNOTATION, None)
    for template in find_templates(merged["spec"]):
        metadata = template.setdefault("metadata", {})
        metadata["annotations"] = (metadata.get("annotations") or {}) | {_CHANGED_ANNOTATION: "true"}
    return merged


def select_templates(manifest: Manifest) -> Manifest:
    """Return the fields of a workload's spec whose change replaces its pods."""
    spec = manifest.get("spec") or {}
    return {name: spec.get(name) for name in _TEMPLATES}
