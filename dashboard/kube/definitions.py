"""Completes a CustomResourceDefinition, and warns of what creating or deleting one does not do."""

from copy import deepcopy

from dashboard.kube.moment import Moment
from dashboard.kube.stored import select_kind
from scheduler.engine.formatting import count
from scheduler.engine.objects import get_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.definitions import find_known_kind, read_definition

_CONDITIONS = (
    {"type": "NamesAccepted", "reason": "NoConflicts", "message": "no conflicts found"},
    {"type": "Established", "reason": "InitialNamesAccepted", "message": "the initial names have been accepted"},
)


def complete_definition(manifest: Manifest, moment: Moment) -> None:
    if not (definition := read_definition(manifest["metadata"]["name"], manifest.get("spec"))):
        return
    spec, names = manifest["spec"], definition.names
    spec["names"]["singular"] = names.singular or names.kind.lower()
    spec["names"]["listKind"] = names.list_kind or f"{names.kind}List"
    spec.setdefault("conversion", {"strategy": "None"})
    holds = {"status": "True", "lastTransitionTime": manifest["metadata"].get("creationTimestamp")}
    manifest["status"] = {
        "acceptedNames": deepcopy(spec["names"]),
        "conditions": [condition | holds for condition in _CONDITIONS],
        "storedVersions": [version.name for version in definition.versions if version.storage],
    }


def describe_defined_kind(name: str) -> str:
    return f"Podium stores {name} unchecked, and runs no operator for them"


def list_creation_warnings(manifest: Manifest) -> list[str]:
    if not (definition := read_definition(manifest["metadata"]["name"], manifest.get("spec"))):
        return []
    if kind := find_known_kind(definition):
        return [f"Podium itself {_name_treatment(kind)} {definition.name}, so their definition changes nothing"]
    return [describe_defined_kind(definition.name)]


def list_deletion_warnings(cluster_id: int, manifest: Manifest) -> list[str]:
    definition = read_definition(manifest["metadata"]["name"], manifest.get("spec"))
    if not definition or not (kind := find_known_kind(definition)):
        return []
    text = f"Podium still {_name_treatment(kind)} {definition.name} without their definition"
    if number := select_kind(cluster_id, kind).count():
        text += f", and keeps {count(number, 'object')} that a real cluster would delete with it"
    return [text]


def _name_treatment(kind: str) -> str:
    return "simulates" if get_kind(kind).is_simulated else "serves"
