"""Says how a frame differs from the one before it. `static/js/board/frames/frame-changes.js` puts it together again."""

from collections.abc import Mapping
from typing import Any


def diff_frames(old: Mapping[str, Any], new: Mapping[str, Any]) -> dict[str, Any]:
    """Return `{"parts": …}` with the parts of the `new` frame that differ from the `old` one.

    In the `nodes` of the stage and the picture, the `entries` of the run's list and the `lines` of the table, an
    unchanged item is replaced by its index in the old list. A part that only `old` has is not mentioned.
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
    if parts.get("table") and old.get("table"):
        keyed = {line["key"]: (number, line) for number, line in enumerate(old["table"]["lines"])}
        lines = [
            keyed[line["key"]][0] if line["key"] in keyed and keyed[line["key"]][1] == line else line
            for line in parts["table"]["lines"]
        ]
        parts["table"] = parts["table"] | {"lines": lines}
    return {"parts": parts}
