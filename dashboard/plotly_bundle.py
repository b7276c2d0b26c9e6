"""Cuts plotly.js down to the traces that Podium draws, because setting up all of them blocks a page for a second.

The plotly package ships only the whole bundle. Its modules run on first use, and the last one registers every trace.
"""

import re

TRACES = ("bar", "heatmap", "sankey")  # scatter is part of the core

# The names by which each known bundle wraps its CommonJS and ECMAScript modules. To add a release, read the end of its
# first long line, and run the browser tests.
_WRAPPERS = {"plotly.js v4.4.0": ("K", "La")}
_NAME = r"[\w$]++"
_CALL = re.compile(rf"(?<![\w$.])({_NAME})\(\)", re.ASCII)
_REGISTERED = re.compile(rf"(?<=\.register\(\[)(?:{_NAME}\(\),?)+(?=\]\))")


def trim_bundle(source: str) -> str:
    """Return the bundle without the modules that only other traces need. An unknown release is returned whole."""
    wrappers = next((names for release, names in _WRAPPERS.items() if f"* {release}\n" in source[:100]), None)
    if wrappers is None:
        return source
    common, ecma = wrappers
    # A part is a CommonJS module with the ECMAScript modules that follow it. The last also has the licence notices.
    head, *parts = re.split(rf"(?=var {_NAME}={common}\()", source)
    definition = re.compile(rf"(?<![\w$])({_NAME})=(?:{common}|{ecma})\(", re.ASCII)
    places = {name: place for place, part in enumerate(parts) for name in definition.findall(part)}

    def is_drawn(name: str) -> bool:
        module = parts[places[_CALL.findall(parts[places[name]])[0]]]
        return any(f'moduleType:"trace",name:"{trace}"' in module for trace in TRACES)

    def keep_drawn(calls: re.Match[str]) -> str:
        return ",".join(f"{name}()" for name in _CALL.findall(calls[0]) if is_drawn(name))

    parts[-1] = _REGISTERED.sub(keep_drawn, parts[-1])
    needed, waiting = {len(parts) - 1}, [len(parts) - 1]
    while waiting:
        called = {places[name] for name in _CALL.findall(parts[waiting.pop()]) if name in places}
        waiting += called - needed
        needed |= called
    return head + "".join(parts[place] for place in sorted(needed))
