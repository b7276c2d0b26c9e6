"""Finds a state's CustomResourceDefinitions and their objects, and judges a new definition beside the others."""

from collections.abc import Iterator

import msgspec

from scheduler.engine.admission.rejections import Rejected
from scheduler.engine.admission.requests import guess_plural
from scheduler.engine.errors import Invalid
from scheduler.engine.objects import KubernetesObject, ObjectKey, Opaque, api_kind
from scheduler.engine.objects.base import Manifest, get_key, read_field
from scheduler.engine.objects.definitions import DEFINITION, Definition
from scheduler.engine.objects.inert_kinds import INERT_KINDS
from scheduler.engine.objects.kinds import TABLE
from scheduler.engine.state.state import SimulationState
from scheduler.engine.validation.definitions import is_established, validate_definition
from scheduler.engine.validation.rules import IMMUTABLE, invalid_value

MAX_DEFINITIONS = 500  # a client's first command lists them all
_KNOWN_KINDS = {
    (api_version.rpartition("/")[0], name): kind
    for kind, api_version in ({kind.name: kind.api_version for kind in TABLE} | INERT_KINDS).items()
    for name in (api_kind(kind), guess_plural(api_version, api_kind(kind)))
}


def find_known_kind(definition: Definition) -> str | None:
    """Return the kind that Podium has under the definition's names anyway. Such a definition changes nothing."""
    group, names = definition.group, definition.names
    return _KNOWN_KINDS.get((group, names.plural)) or _KNOWN_KINDS.get((group, names.kind))


def read_definition(name: str, spec: object) -> Definition | None:
    """Return None unless it is established."""
    definition = read_field(spec, Definition, Definition())
    return definition if is_established(name, definition) else None


def list_defined_objects(state: SimulationState, stored: KubernetesObject) -> list[ObjectKey]:
    """Return the objects of the kind that a definition adds."""
    definition = _read_stored(stored)
    if definition is None or find_known_kind(definition):
        return []
    return sorted(
        get_key(kind, member)
        for kind in (definition.names.kind, definition.qualified_kind)
        for member in state.objects(kind)
        if is_in_group(member, definition.group)
    )


def is_in_group(member: KubernetesObject, group: str) -> bool:
    return isinstance(member, Opaque) and str(member.api_version).startswith(f"{group}/")


def find_definition(state: SimulationState, kind: str, api_version: str) -> Definition | None:
    group = api_version.rpartition("/")[0]
    in_group = (_read_stored(stored) for stored in state.objects(DEFINITION) if stored.name.partition(".")[2] == group)
    return next((definition for definition in in_group if definition and definition.names.kind == api_kind(kind)), None)


def validate_definition_write(state: SimulationState, old: Manifest, new: Manifest) -> Iterator[Invalid]:
    """`old` is empty for a creation. An API server would store a second definition of a kind, but never serve it."""
    if errors := list(validate_definition(new)):
        yield from errors
        return
    definition = msgspec.convert(new["spec"], Definition)
    kind, earlier = definition.names.kind, read_definition(definition.name, old.get("spec"))
    if earlier and earlier.scope != definition.scope:
        yield invalid_value("spec.scope", definition.scope, IMMUTABLE)
    if earlier and earlier.names.kind != kind:
        yield invalid_value("spec.names.kind", kind, IMMUTABLE)
    if state.cluster.get(DEFINITION, "", definition.name):
        return
    if rival := find_definition(state, kind, f"{definition.group}/{definition.versions[0].name}"):
        yield invalid_value("spec.names.kind", kind, f"is already in use by {rival.name}")
    elif len(state.cluster.objects.get(DEFINITION, ())) >= MAX_DEFINITIONS:
        yield Rejected(f"Podium allows {MAX_DEFINITIONS} definitions in a cluster")


def _read_stored(stored: KubernetesObject) -> Definition | None:
    return read_definition(stored.name, stored.spec) if isinstance(stored, Opaque) else None
