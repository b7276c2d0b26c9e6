"""Parse the form on a UnitedDeployment's page and write the changed fields into a copy of its manifest."""

import copy
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from scheduler.engine.admission.subsets import list_subset_errors
from scheduler.engine.admission.writes import list_change_errors
from scheduler.engine.controllers.united_deployments import FAIL_ANNOTATION_PREFIX
from scheduler.engine.errors import Invalid
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.uniteddeployment import CRITICAL_SECONDS, UNSCHEDULABLE_SECONDS, WorkloadKind
from scheduler.engine.uniteddeployment.defaulting import apply_defaults
from scheduler.engine.values.integers import parse_whole_number
from scheduler.manifests.form_wording import describe_fault, locate_fault
from scheduler.manifests.subset_wording import explain_conflict

STRATEGIES = ("Fixed", "Adaptive", "Reserve")
SUBSET_FIELDS = {"replicas": "replicas", "min": "minReplicas", "max": "maxReplicas"}
FAILURE_OPERATIONS = ("create", "update", "delete")
_PARTITION = re.compile(r"spec\.updateStrategy\.manualUpdate\.partitions\[(.+)\]")
_SUBSET = re.compile(r"spec\.topology\.subsets\[(\d+)\]\.(\w+)")


@dataclass
class Field:
    """A form field with its submitted `value`, its currently `stored` value and its validation error."""

    name: str
    value: str
    stored: str
    error: str = ""

    @property
    def label(self) -> str:
        return _format_field_name(self.name).removesuffix(":")

    @property
    def is_changed(self) -> bool:
        return self.value != self.stored


@dataclass
class DesiredSpec:
    """The user's unsaved edits to a UnitedDeployment.

    `manifest` is the stored manifest with the edits applied. `faults` holds the errors that belong to no single field.
    """

    fields: dict[str, Field]
    manifest: Manifest
    faults: list[str] = field(default_factory=list)

    @property
    def is_changed(self) -> bool:
        return any(one.is_changed for one in self.fields.values())

    @property
    def is_wrong(self) -> bool:
        return bool(self.why_wrong)

    @property
    def why_wrong(self) -> str:
        """The first validation error, or "" if the edits are valid."""
        return next(iter([*self.faults, *(one.error for one in self.fields.values() if one.error)]), "")


def parse_desired_spec(stored: Manifest, given: Mapping[str, str]) -> DesiredSpec:
    """Apply the submitted form values in `given` to the stored manifest, and validate the result and its workloads.

    Fields that are missing from `given` keep their stored values. Errors are attached to their fields.
    """
    fields = {one.name: one for one in _read_fields(stored)}
    for name, one in fields.items():
        one.value = str(given.get(name, one.stored)).strip()
    made = DesiredSpec(
        fields,
        apply_form_changes(
            stored, {one.name: one.value for one in fields.values() if one.is_changed}, build_error_recorder(fields)
        ),
    )
    if made.is_changed:
        attach_errors(made, _list_errors(stored, made))
    return made


def _list_errors(stored: Manifest, desired: DesiredSpec) -> list[Invalid]:
    """Return the errors of the write, or else those of the subsets' workloads, which a mere scaling does not render."""
    errors = list_change_errors("UnitedDeployment", stored, desired.manifest)
    changed = {one.name.partition(".")[0] for one in desired.fields.values() if one.is_changed}
    if errors or changed.isdisjoint(("image", "partition")):
        return errors
    return list_subset_errors(desired.manifest, stored)


def build_error_recorder(fields: Mapping[str, Field]) -> Callable[[str, str], None]:
    """Return a callback `(name, message)` that records an error on the named field, unless it already has one."""

    def record_error(name: str, message: str) -> None:
        fields[name].error = fields[name].error or message

    return record_error


def attach_errors(made: DesiredSpec, faults: Iterable[Invalid]) -> None:
    for error in faults:
        name = _find_form_field(error.path, made.manifest)
        if conflict := explain_conflict(error, _get_subsets(made.manifest)):
            if conflict.text not in made.faults:
                made.faults.append(conflict.text)
        elif name in made.fields:
            is_whole_value = name.partition(".")[0] in ("image", "partition")
            text = describe_fault(error) if is_whole_value else locate_fault(error)
            made.fields[name].error = made.fields[name].error or text
        elif (text := locate_fault(error)) not in made.faults:
            made.faults.append(text)


def _find_form_field(path: str, manifest: Manifest) -> str:
    if path in ("spec.replicas", "spec.topology.scheduleStrategy"):
        return {"spec.replicas": "replicas"}.get(path, "strategy")
    if path.startswith("spec.template.") and path.endswith(".containers[0].image"):
        return "image"
    if partition := _PARTITION.fullmatch(path):
        return f"partition.{partition[1]}"
    found = _SUBSET.match(path)
    if found is None:
        return ""
    names = {value: key for key, value in SUBSET_FIELDS.items()}
    subset = _get_subsets(manifest)[int(found[1])]
    return f"{names.get(found[2], '')}.{subset.get('name')}"


def _format_field_name(name: str) -> str:
    """Return the display name of a form field, such as `partition of spot-pool`."""
    what, _, subset = name.partition(".")
    if subset:
        return f"{what} of `{subset}`"
    return {"critical": "reschedule after, s:", "duration": "unschedulable for, s:"}.get(name, name.replace("-", " "))


# --- from the manifest ------------------------------------------------------------------------------------------------


def _read_fields(manifest: Manifest) -> Iterator[Field]:
    spec = manifest.get("spec") or {}
    strategy = (spec.get("topology") or {}).get("scheduleStrategy") or {}
    adaptive = strategy.get("adaptive") or {}
    kind = "Reserve" if adaptive.get("reserveUnschedulablePods") else "Adaptive"
    yield _build_field("replicas", spec.get("replicas"))
    yield _build_field("strategy", kind if strategy.get("type") == "Adaptive" else "Fixed")
    yield _build_field("critical", adaptive.get("rescheduleCriticalSeconds", CRITICAL_SECONDS))
    yield _build_field("duration", adaptive.get("unschedulableDuration", UNSCHEDULABLE_SECONDS))
    yield _build_field("image", _get_first_container(manifest).get("image"))
    annotations = (manifest.get("metadata") or {}).get("annotations") or {}
    for what in FAILURE_OPERATIONS:
        yield _build_field(f"fail-{what}", annotations.get(f"{FAIL_ANNOTATION_PREFIX}{what}"))
    partitions = _get_partitions(spec)
    for subset in _get_subsets(manifest):
        for short, long in SUBSET_FIELDS.items():
            yield _build_field(f"{short}.{subset.get('name')}", subset.get(long))
        yield _build_field(f"partition.{subset.get('name')}", partitions.get(subset.get("name", "")))


def _build_field(name: str, value: Any) -> Field:
    text = "" if value is None else str(value)
    return Field(name, text, text)


def _get_subsets(manifest: Manifest) -> list[Manifest]:
    return list(((manifest.get("spec") or {}).get("topology") or {}).get("subsets") or ())


def _get_partitions(spec: Manifest) -> Manifest:
    return ((spec.get("updateStrategy") or {}).get("manualUpdate") or {}).get("partitions") or {}


def _get_first_container(manifest: Manifest) -> Manifest:
    """Return the first container of the pod template, or {} if there is none."""
    template = (manifest.get("spec") or {}).get("template") or {}
    for kind in WorkloadKind:
        if workload := template.get(kind.field):
            pod = ((workload.get("spec") or {}).get("template") or {}).get("spec") or {}
            return next(iter(pod.get("containers") or ()), {})
    return {}


# --- into the manifest ------------------------------------------------------------------------------------------------


def apply_form_changes(stored: Manifest, changes: Mapping[str, str], say: Callable[[str, str], None]) -> Manifest:
    """Return a copy of `stored` with the changed form fields applied. Call `say(field, message)` for invalid values."""
    manifest = copy.deepcopy(stored)
    spec = manifest.setdefault("spec", {})
    for name, text in changes.items():
        field_name, _, subset = name.partition(".")
        try:
            if subset:
                _write_subset(manifest, field_name, subset, text)
            else:
                _write_field(manifest, spec, field_name, text)
        except Invalid as error:
            say(name, error.message)
    apply_defaults(manifest)
    return manifest


def _write_field(manifest: Manifest, spec: Manifest, name: str, text: str) -> None:
    if name == "replicas":
        _set_or_remove(spec, "replicas", _parse_number(text) if text else None)
    elif name == "image":
        if container := _get_first_container(manifest):
            _set_or_remove(container, "image", text or None)
    elif name.startswith("fail-"):
        _set_or_remove(
            manifest.setdefault("metadata", {}).setdefault("annotations", {}), f"podium.dev/{name}", text or None
        )
    else:
        _write_strategy(spec.setdefault("topology", {}).setdefault("scheduleStrategy", {}), name, text)


def _write_strategy(strategy: Manifest, name: str, text: str) -> None:
    adaptive = strategy.get("adaptive") or {}
    if name == "strategy":
        if text not in STRATEGIES:
            raise Invalid(f"Choose one of {', '.join(STRATEGIES)}.")
        strategy["type"] = "Fixed" if text == "Fixed" else "Adaptive"
        _set_or_remove(adaptive, "reserveUnschedulablePods", True if text == "Reserve" else None)
    else:
        long = {"critical": "rescheduleCriticalSeconds", "duration": "unschedulableDuration"}[name]
        _set_or_remove(adaptive, long, _parse_number(text) if text else None)
    _set_or_remove(strategy, "adaptive", adaptive or None)


def _write_subset(manifest: Manifest, name: str, subset: str, text: str) -> None:
    if name == "partition":
        update = manifest["spec"].setdefault("updateStrategy", {})
        manual = update["manualUpdate"] = update.get("manualUpdate") or {}
        partitions = manual["partitions"] = manual.get("partitions") or {}
        _set_or_remove(partitions, subset, _parse_number(text) if text else None)
        return
    one = next(one for one in _get_subsets(manifest) if one.get("name") == subset)
    number = parse_whole_number(text)
    _set_or_remove(one, SUBSET_FIELDS[name], (text or None) if number is None else number)


def _parse_number(text: str) -> int:
    if (number := parse_whole_number(text, 9, signed=True)) is None:
        raise Invalid("Enter a whole number.")
    return number


def _set_or_remove(place: Manifest, name: str, value: Any) -> None:
    if value is None:
        place.pop(name, None)
    else:
        place[name] = value
