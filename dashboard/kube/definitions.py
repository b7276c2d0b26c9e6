"""Completes a CustomResourceDefinition, and warns of what creating or deleting one does not do."""

from copy import deepcopy

from dashboard.kube.moment import Moment
from dashboard.kube.stored import select_kind
from scheduler.engine.formatting import count
from scheduler.engine.objects import get_kind
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.definitions import DEFINITION, DefinedNames, Definition
from scheduler.engine.state.definitions import find_known_kind, read_definition
from scheduler.models import Event
from scheduler.models.edit import Edit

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


def list_creation_warnings(manifest: Manifest, *, is_repeated: bool = False) -> list[str]:
    if not (definition := read_definition(manifest["metadata"]["name"], manifest.get("spec"))):
        return []
    if kind := find_known_kind(definition):
        return [f"Podium itself {_name_treatment(kind)} {definition.name}, so their definition changes nothing"]
    return [] if is_repeated else [describe_defined_kind("the objects of new kinds")]


def follows_new_kind(cluster_id: int, session: str, seq: int) -> bool:
    """Return whether a command has added a kind before event `seq`. Helm would print the same warning for each."""
    if not session or not (first := Edit.objects.filter(cluster_id=cluster_id, session=session).first()):
        return False
    added = Event.objects.filter(cluster_id=cluster_id, kind="ObjectAdded", seq__range=(first.first_seq, seq - 1))
    for key in added.filter(object_key__startswith=f"{DEFINITION}/").values_list("object_key", flat=True):
        plural, _, group = key.rpartition("/")[2].partition(".")
        if not find_known_kind(Definition(group=group, names=DefinedNames(plural=plural))):
            return True
    return False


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
