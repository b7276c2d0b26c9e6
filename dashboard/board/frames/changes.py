"""Says how a frame differs from the one before it. `static/js/board/frames/frame-changes.js` puts it together again."""

from collections.abc import Mapping
from typing import Any


def diff_frames(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `parts` that differ. Of the stage and the picture, only the nodes that changed are sent.

    In their `nodes`, a number stands for that item of the old list.
    """
    parts = {name: part for name, part in new.items() if name not in old or old[name] != part}
    if parts.get("picture") and old.get("picture"):
        known = {line: number for number, (line,) in enumerate(old["picture"]["nodes"])}
        lines = [known.get(line[0], line) for line in parts["picture"]["nodes"]]
        parts["picture"] = parts["picture"] | {"nodes": lines}
    if "nodes" in parts.get("stage", ()) and "nodes" in old.get("stage", ()):
        rows = old["stage"]["nodes"]
        nodes = [rows.index(row) if row in rows else row for row in parts["stage"]["nodes"]]
        parts["stage"] = parts["stage"] | {"nodes": nodes}
    return {"parts": parts}
