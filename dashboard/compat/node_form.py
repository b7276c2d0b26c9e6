"""The form for editing a node's labels, taints and resources, filled from its manifest or from POST data."""

from dataclasses import dataclass, field
from typing import Any

from django.http import QueryDict

from scheduler.engine.errors import Invalid
from scheduler.engine.values.quantity import sign
from scheduler.manifests.form_wording import explain_bad_quantity

EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
MAX_ROWS = 200
BLANK = 1


@dataclass
class Rows:
    """The values and validation errors (`faults`) of the node edit form.

    `labels` holds (key, value), `taints` holds (key, value, effect), and `resources` holds (name, quantity) or is None
    if they were not submitted.
    """

    labels: list[tuple[str, str]]
    taints: list[tuple[str, str, str]]
    resources: list[tuple[str, str]] | None = None
    faults: list[str] = field(default_factory=list)
    effects = EFFECTS

    @property
    def label_rows(self) -> list[tuple[str, str]]:
        return [*self.labels, *[("", "")] * BLANK]

    @property
    def taint_rows(self) -> list[tuple[str, str, str]]:
        return [*self.taints, *[("", "", EFFECTS[0])] * BLANK]

    @property
    def resource_rows(self) -> list[tuple[str, str]]:
        return [*(self.resources or ()), *[("", "")] * BLANK]

    @property
    def as_allocatable(self) -> dict[str, str] | None:
        return None if self.resources is None else dict(self.resources)

    @property
    def as_labels(self) -> dict[str, str]:
        return dict(self.labels)

    @property
    def as_taints(self) -> list[dict[str, str]]:
        return [
            {"key": key, **({"value": value} if value else {}), "effect": effect} for key, value, effect in self.taints
        ]


def read_manifest_rows(manifest: dict[str, Any]) -> Rows:
    labels = (manifest.get("metadata") or {}).get("labels") or {}
    taints = (manifest.get("spec") or {}).get("taints") or []
    found = [(one.get("key", ""), one.get("value") or "", one.get("effect", "")) for one in taints]
    allocatable = (manifest.get("status") or {}).get("allocatable") or {}
    return Rows(sorted(labels.items()), found, [(name, str(amount)) for name, amount in allocatable.items()])


def parse_posted_rows(form: QueryDict) -> Rows:
    """Parse the submitted node form, skipping blank rows and recording errors such as duplicate keys."""
    labels = _read_rows(form, "label-key", "label-value")
    taints = _read_rows(form, "taint-key", "taint-value", "taint-effect")
    rows = Rows([(key, value) for key, value in labels], [(key, value, effect) for key, value, effect in taints])
    if "resource-key" in form:
        rows.resources = _read_rows(form, "resource-key", "resource-value")
        rows.faults += [
            error for name, amount in rows.resources if name and (error := _validate_quantity(name, amount))
        ]
    if max(len(labels), len(taints), len(rows.resources or ())) > MAX_ROWS:
        rows.faults.append(f"Too many labels, taints or resources: the limit is {MAX_ROWS}.")
    names = [name for name, _ in rows.resources or ()]
    found = [("label", [key for key, _ in labels]), ("taint", [(key, effect) for key, _, effect in taints])]
    for what, keys in (*found, ("resource", names)):
        seen: set[Any] = set()
        for key in keys:
            name = key if isinstance(key, str) else f"{key[0]}:{key[1]}"
            if not name.partition(":")[0]:
                rows.faults.append(f"A {what} has a value but no key.")
            elif key in seen:
                rows.faults.append(f"Duplicate {what} {name}.")
            seen.add(key)
    return rows


def _validate_quantity(name: str, text: str) -> str:
    try:
        negative = sign(text) < 0
    except Invalid:
        return f"{name}: {explain_bad_quantity(name, text)}"
    return f"{name}: {text} must not be negative." if negative else ""


def _read_rows(form: QueryDict, *names: str) -> list[Any]:
    columns = [[value.strip() for value in form.getlist(name)] for name in names]
    return [row for row in zip(*columns, strict=False) if row[0] or row[1]]
