"""Says how a frame differs from its base. `static/js/board/frames/frame-changes.js` puts it together again.

The patch of an object has the changed values in `parts`, the patches of large values in `patches` and, if they or their
order have changed, all `keys`. That of a list is a list of pieces: `[FIRST, END]` for old items, `{"new": ITEM}`, or
`{"old": INDEX, "patch": PATCH}`. A text is patched as the list of what lies between its `<` signs.
"""

from collections.abc import Container, Mapping, Sequence
from itertools import count
from typing import Any

from msgspec.json import encode

_UNPATCHED_PARTS = frozenset({"cluster", "cycle", "lanes"})  # programs read these
_MIN_PATCHED_BYTES = 2_000  # a smaller value is not worth the time
_MIN_MOVED_BYTES = 16  # a shorter item may recur anywhere, and says nothing of its neighbours


def diff_frames(base: Mapping[str, Any], frame: Mapping[str, Any]) -> dict[str, Any]:
    """Return the patch that turns `base` into `frame`, with the former's `id` as `base`."""
    return {"base": base["id"], **_diff_objects(base, frame, _UNPATCHED_PARTS)}


def _diff_objects(old: Mapping[str, Any], new: Mapping[str, Any], unpatched: Container[str] = ()) -> dict[str, Any]:
    """Return the patch of an object. The values of the `unpatched` keys are only sent whole."""
    parts, patches = {}, {}
    for key, value in new.items():
        if key in old and old[key] == value:
            continue
        if key in old and key not in unpatched and (patch := _diff_values(old[key], value)):
            patches[key] = patch
        else:
            parts[key] = value
    changes: dict[str, Any] = {"parts": parts, "patches": patches} if patches else {"parts": parts}
    return changes if [*old] == [*new] else changes | {"keys": [*new]}


def _diff_values(old: Any, new: Any) -> Any:
    """Return the patch of an object, a list or a text, or None if it is no shorter than the new value."""
    if type(old) is not type(new) or type(new) not in (dict, list, str) or (type(new) is str and "<" not in new):
        return None
    size = len(encode(new))
    if size < _MIN_PATCHED_BYTES:
        return None
    if type(new) is dict:
        return _diff_objects(old, new)
    pieces = _diff_lists(old, new) if type(new) is list else _diff_lists(old.split("<"), new.split("<"))
    return pieces if len(encode(pieces)) < size else None


def _diff_lists(old: Sequence[Any], new: Sequence[Any]) -> list[Any]:
    """Return the pieces of the new list. A changed item is compared with the one that follows the last match."""
    old_codes = [*map(encode, old)]
    places, end = dict(zip(old_codes, count())), len(old)
    pieces: list[Any] = []
    run: list[int] = []  # the last piece, if that has old items
    at = 0
    for item, code in zip(new, map(encode, new), strict=True):
        is_kept = at < end and old_codes[at] == code
        if not is_kept and code in places and code[_MIN_MOVED_BYTES:]:
            is_kept, at, run = True, places[code], []
        if is_kept and run:
            run[1] += 1
        elif is_kept:
            pieces += [run := [at, at + 1]]
        else:
            patch = _diff_values(old[at], item) if at < end and code[_MIN_PATCHED_BYTES:] else None
            pieces += [{"old": at, "patch": patch} if patch else {"new": item}]
            run = []
        at += 1
    return pieces
