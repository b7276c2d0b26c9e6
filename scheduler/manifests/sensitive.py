"""Mask, remove and restore the values in manifests that often hold credentials."""

from collections.abc import Iterator, Sequence
from copy import deepcopy
from typing import Any

import msgspec

from scheduler.engine.errors import Invalid
from scheduler.engine.objects.digests import DIGESTS_ANNOTATION
from scheduler.engine.objects.kinds import SPEC_DIGESTS_ANNOTATION
from scheduler.engine.objects.sensitive_values import HIDDEN_DIGEST, MASK, blank_digests, find_values, write_masks

MASKED_ANNOTATION = "podium.dev/masked"

_CANNOT_RESTORE = (
    f"{MASK} cannot be matched to a stored value. Leave masked values and the names around them as they were, "
    "or replace the whole value."
)


def is_masked(manifest: dict[str, Any]) -> bool:
    metadata = manifest.get("metadata")
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    return isinstance(annotations, dict) and MASKED_ANNOTATION in annotations


def mask_values[Data](data: Data, *, keeps_digests: bool = False) -> Data:
    """Return a copy with sensitive values masked and the affected objects annotated, or `data` itself if it has
    none.
    """
    if not keeps_digests:
        data = _mask_digests(data)
    if not any(find_values(data)):
        return data
    data = deepcopy(data)
    for location in write_masks(data):
        if (owner := location.owner) is not None and not location.is_in_status and not is_masked(owner):
            annotations = owner["metadata"].get("annotations")
            marked = {**(annotations if isinstance(annotations, dict) else {}), MASKED_ANNOTATION: "true"}
            owner["metadata"] = {**owner["metadata"], "annotations": marked}
    return data


def _mask_digests[Data](data: Data) -> Data:
    if not any(_find_digested(data)):
        return data
    data = deepcopy(data)
    for manifest in _find_digested(data):
        blank_digests(manifest)
        annotations = manifest["metadata"]["annotations"]
        if SPEC_DIGESTS_ANNOTATION in annotations:
            annotations[SPEC_DIGESTS_ANNOTATION] = HIDDEN_DIGEST
    return data


def _find_digested(data: Any) -> Iterator[dict[str, Any]]:
    """Yield the objects in `data` that have an annotation with digests."""
    if isinstance(data, list):
        for item in data:
            yield from _find_digested(item)
    elif isinstance(data, dict) and isinstance(data.get("metadata"), dict):
        annotations = data["metadata"].get("annotations")
        if isinstance(annotations, dict) and annotations.keys() & {DIGESTS_ANNOTATION, SPEC_DIGESTS_ANNOTATION}:
            yield data
    elif isinstance(data, dict):
        yield from _find_digested(list(data.values()))


def remove_values[Data](data: Data, keep: Sequence[str] = ()) -> Data:
    """Redact the sensitive values in place, except the annotations that match a pattern in `keep`."""
    for holder, key, _, embedded, remainder in reversed(list(find_values(data, keep))):
        if embedded is not None:
            holder[key] = _encode(remove_values(embedded, keep))
        elif remainder is not None:
            holder[key] = remainder
        else:
            del holder[key]
    return data


def restore_values[Data](edited: Data, stored: Data, masked: Data | None = None) -> Data:
    """Put the values of `stored` back into an edited, masked copy of it, by default that of `mask_values`.

    Raises `Invalid` for a placeholder that has no counterpart, so that it is never saved instead of a real value.
    """
    masked = mask_values(stored) if masked is None else masked
    restored: Data = edited if masked is stored else _restore(edited, masked, stored, "")
    return restored


def count_masks(data: Any) -> int:
    return _encode(data).count(MASK)


def _encode(data: Any) -> str:
    return msgspec.json.encode(data).decode()


def _restore(edited: Any, masked: Any, stored: Any, path: str) -> Any:
    if edited == masked and stored is not None:
        return deepcopy(stored)
    if isinstance(edited, dict):
        return _restore_mapping(edited, masked, stored, path)
    if isinstance(edited, list):
        comparable = isinstance(masked, list) and masked != [MASK]
        matches = _match_items(edited, masked) if comparable else {}
        pairs = {index: (masked[old], stored[old]) for index, old in matches.items()}
        return [
            _restore(item, *pairs.get(index, (None, None)), f"{path}[{index}]") for index, item in enumerate(edited)
        ]
    if isinstance(edited, str) and MASK in edited:
        raise Invalid(_CANNOT_RESTORE, path.removeprefix("."))
    return edited


def _restore_mapping(edited: dict[str, Any], masked: Any, stored: Any, path: str) -> dict[str, Any]:
    if not (isinstance(masked, dict) and isinstance(stored, dict)):
        masked = stored = {}
    restored = {
        key: _restore(value, masked.get(key), stored.get(key), f"{path}.{key}")
        for key, value in edited.items()
        if key != MASKED_ANNOTATION or key in stored
    }
    if restored.get("annotations") == {} and "annotations" not in stored:
        del restored["annotations"]
    return restored


def _match_items(edited: list[Any], original: list[Any]) -> dict[int, int]:
    """Map positions in `edited` to positions in `original`: by name, or by position if a single item was renamed.

    Items that share a name, or have none, are matched in order, and only while their number is unchanged. One that now
    equals another stored item may have been moved or edited, and so has no match.
    """
    new, old = _group_positions(edited), _group_positions(original)
    matches: dict[int, int] = {}
    for name, positions in new.items():
        if len(positions) == len(old.get(name, ())):
            matches.update(zip(positions, old[name], strict=True))
    unmatched = set(range(len(edited))) - set(matches)
    if len(unmatched) == 1 and unmatched == set(range(len(original))) - set(matches.values()):
        matches.update((index, index) for index in unmatched)
    return {
        index: old for index, old in matches.items() if edited[index] == original[old] or edited[index] not in original
    }


def _group_positions(items: list[Any]) -> dict[str, list[int]]:
    positions: dict[str, list[int]] = {}
    for index, item in enumerate(items):
        fields = item if isinstance(item, dict) else {}
        names = fields["metadata"] if isinstance(fields.get("metadata"), dict) else fields
        positions.setdefault(repr((fields.get("kind"), names.get("namespace"), names.get("name"))), []).append(index)
    return positions
