"""Loads a cluster's present CustomResourceDefinitions from their rows, without a state and without their schemas."""

from contextlib import suppress

import msgspec
from django.db.models import TextField
from django.db.models.functions import Cast

from scheduler import store
from scheduler.engine.objects.definitions import DEFINITION, Definition
from scheduler.engine.state.definitions import find_known_kind
from scheduler.engine.validation.definitions import is_established
from scheduler.models import KubeObject
from scheduler.services.writing.sql import chunks
from scheduler.store.cache import LRUCache

_ROWS_AT_ONCE = 20  # each can have 1.5 MiB
_decoded: LRUCache[store.Identity, dict[tuple[str, int], Definition]] = LRUCache(8, len)
"""By each row's name and the event that last changed it."""


class _Stored(msgspec.Struct):
    spec: Definition


def load_definitions(cluster_id: int) -> list[Definition]:
    """Return those that add a kind, in the order of their names."""
    rows = KubeObject.objects.filter(cluster_id=cluster_id, kind=DEFINITION).order_by()
    if not (versions := list(rows.values_list("name", "changed_seq"))):
        return []
    identity = store.get_identity(cluster_id)
    known = _decoded.get(identity) or {}
    present = {version: known[version] for version in versions if version in known}
    for names in chunks([name for name, seq in versions if (name, seq) not in known]):
        texts = rows.filter(name__in=names).values_list("name", "changed_seq", Cast("manifest", TextField()))
        present |= {(name, seq): _decode_spec(text) for name, seq, text in texts.iterator(_ROWS_AT_ONCE)}
    if present.keys() != known.keys():
        _decoded.put(identity, present)
    established = (definition for (name, _), definition in sorted(present.items()) if is_established(name, definition))
    return [definition for definition in established if not find_known_kind(definition)]


def _decode_spec(manifest: str) -> Definition:
    with suppress(msgspec.DecodeError):
        return msgspec.json.decode(manifest, type=_Stored).spec
    return Definition()
