"""Says how a frame differs from the one before it. `static/js/board/frames/frame-changes.js` puts it together again."""

from collections.abc import Mapping
from typing import Any


def diff_frames(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `parts` that differ. Only the nodes and the entries that changed are sent.

    In the `nodes` of the stage and the picture, and in the `entries` of the run's list, a number stands for that item
    of the old list.
    """
    parts = {name: part for name, part in new.items() if name not in old or old[name] != part}
    if parts.get("picture") and old.get("picture"):
        known = {line: number for number, (line,) in enumerate(old["picture"]["nodes"])}
        lines = [known.get(line[0], line) for line in parts["picture"]["nodes"]]
        parts["picture"] = parts["picture"] | {"nodes": lines}
    for name, field in (("stage", "nodes"), ("run_list", "entries")):
        if field in (parts.get(name) or ()) and field in (old.get(name) or ()):
            before = old[name][field]
            items = [before.index(item) if item in before else item for item in parts[name][field]]
            parts[name] = parts[name] | {field: items}
    return {"parts": parts}
