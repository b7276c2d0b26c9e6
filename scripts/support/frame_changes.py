"""Puts a frame together from its changes, as static/js/board/frames/frame-changes.js does."""

from typing import Any


def apply_patch(old: Any, patch: Any) -> Any:
    """Return an object, a list or a text after its patch. dashboard/board/frames/changes.py describes those."""
    if isinstance(old, str):
        return "<".join(apply_patch(old.split("<"), patch))
    if isinstance(old, list):
        return [item for piece in patch for item in _read_piece(old, piece)]
    new = old | patch["parts"] | {key: apply_patch(old[key], inner) for key, inner in patch.get("patches", {}).items()}
    return {key: new[key] for key in map(str, patch.get("keys", new))}


def _read_piece(old: list[Any], piece: Any) -> list[Any]:
    if isinstance(piece, list):
        return old[slice(*piece)]
    return [piece["new"] if "new" in piece else apply_patch(old[piece["old"]], piece["patch"])]
