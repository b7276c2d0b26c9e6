"""Works out what `kubectl apply` or `helm upgrade` would make of a workload that exists."""

from typing import Any

import msgspec

from scheduler.engine.controllers import injection
from scheduler.engine.objects.base import Manifest, read_field
from scheduler.engine.validation.equivalence import are_equivalent

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def merge_workload(live: Manifest, new: Manifest) -> Manifest:
    """Return the workload after the update. Its pod template stays the same object if nothing in it changes."""
    old, annotations = live.get("spec") or {}, live["metadata"].get("annotations") or {}
    last = _read_last_applied(annotations.get(LAST_APPLIED, ""))
    spec = dict(new.get("spec") or {})
    if last is not None:
        spec = _merge_three_ways(last, spec, old)
    elif "replicas" in old:
        spec.setdefault("replicas", old["replicas"])  # an autoscaler's count survives a manifest without one
    if "template" in spec and "template" in old and are_equivalent(spec["template"], old["template"]):
        spec["template"] = old["template"]
    metadata = {**live["metadata"], "labels": new["metadata"].get("labels") or {}}
    both = annotations | (new["metadata"].get("annotations") or {})
    metadata["annotations"] = {key: value for key, value in both.items() if key != injection.ANNOTATION}
    if text := annotations.get(injection.ANNOTATION):
        metadata["annotations"][injection.ANNOTATION] = _carry_injected(text, old, spec)
    return {"apiVersion": new["apiVersion"], "kind": new["kind"], "metadata": metadata, "spec": spec}


def _read_last_applied(text: str) -> Manifest | None:
    try:
        return read_field(msgspec.json.decode(text, type=Manifest).get("spec"), Manifest, {})
    except msgspec.DecodeError:
        return None


def _merge_three_ways(last: Any, new: Any, live: Any) -> Any:
    """Merge like `kubectl apply`: keep fields that others added to `live`, and drop those in `last` but not in
    `new`.
    """
    if isinstance(new, dict) and isinstance(live, dict):
        last = last if isinstance(last, dict) else {}
        if new.get("type", live.get("type")) != live.get("type"):  # another strategy keeps nothing of the old one
            return new
        kept = {key: value for key, value in live.items() if key not in last}
        return kept | {key: _merge_three_ways(last.get(key), value, live.get(key)) for key, value in new.items()}
    if (named := _index_by_name(new)) and (present := _index_by_name(live)):
        return list(_merge_three_ways(_index_by_name(last), named, present).values())
    return new


def _index_by_name(items: Any) -> Manifest:
    """Index a list's items by name. Return {} unless it is a list of mappings with distinct names."""
    if not isinstance(items, list) or not all(isinstance(one, dict) and "name" in one for one in items):
        return {}
    named = {f"name={one['name']}": one for one in items}
    return named if len(named) == len(items) else {}


def _carry_injected(text: str, old: Manifest, new: Manifest) -> str:
    """Return the sidecar injection annotation for an updated workload.

    Sidecars stay, but a container that the release adds or resizes gets the release's resources.
    """
    try:
        injected = msgspec.json.decode(text, type=Manifest)
    except msgspec.DecodeError:
        return text
    before, after = ((spec.get("template") or {}).get("spec") or {} for spec in (old, new))
    for field in ("containers", "initContainers"):
        was, now = (
            {one.get("name"): one.get("resources", {}) for one in spec.get(field, ())} for spec in (before, after)
        )
        injected[field] = [
            one
            for one in read_field(injected.get(field), list[Manifest], [])
            if are_equivalent(was.get(one.get("name")), now.get(one.get("name")), "resources")
        ]
    if before.get("schedulerName") != after.get("schedulerName") and after.get("schedulerName"):
        injected.pop("schedulerName", None)
    return msgspec.json.encode({field: value for field, value in injected.items() if value}).decode()
