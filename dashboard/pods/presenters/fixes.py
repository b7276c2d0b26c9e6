"""What would make a pod fit, tried a few changes at a time: a request ends when its time is over, the next goes on."""

import time
from collections.abc import Iterator
from contextlib import suppress
from difflib import SequenceMatcher
from typing import Any, cast

import yaml

from dashboard.pods.schemas import FixChange, Fixes, TriedFix
from scheduler.engine.analysis.fixes.making import Lookup
from scheduler.engine.analysis.fixes.report import Change, describe_success, fix_report, list_changes
from scheduler.engine.analysis.fixes.search import Search, Tried
from scheduler.engine.analysis.fixes.trial import build_lookup
from scheduler.engine.errors import Refused
from scheduler.engine.objects import ObjectKey
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.sensitive import mask_values
from scheduler.services.objects import manifest_of

_OF_THE_SERVER = ("managedFields", "resourceVersion", "uid", "creationTimestamp", "generation")
LEFT_OUT = "@"
"""In place of lines between two changes."""

BUDGET_SECONDS = 0.35


def fixes(
    cluster_id: int,
    simulation: Simulation,
    key: str,
    first: int,
    *,
    is_now: bool,
    can_branch: bool,
    masked: bool = False,
) -> Fixes:
    """Of pod `key`, from candidate `first` on; to be called while the state is lent. Raises Refused, PluginError."""
    began = time.monotonic()
    search = Search(simulation, key)
    total = len(search.candidates)
    look_up = _look_up(cluster_id, simulation, is_now)
    found, at = list[TriedFix](), min(first, total)
    while at < total:
        found.append(_payload(search.try_candidate(at), search, look_up, masked))
        at += 1
        if time.monotonic() - began > BUDGET_SECONDS:
            break
    return {
        "pod": key,
        "seq": simulation.seq,
        "total": total,
        "next": at if at < total else None,
        "silent": search.silent,
        "as_it_is": "" if total else _as_it_is(search),
        "fixes": found,
        "can_branch": can_branch,
    }


def _as_it_is(search: Search) -> str:
    if not len(search.cycle.feasible):
        return ""
    result = search.as_it_is()
    return describe_success(result) if result.fits else ""


def _payload(one: Tried, search: Search, look_up: Lookup, masked: bool) -> TriedFix:
    report = fix_report(one, search.pod)
    del report["edits"]
    report["changes"] = [_change(change, masked) for change in list_changes(one.fix.edits, look_up)]
    return cast(TriedFix, report)


def _look_up(cluster_id: int, simulation: Simulation, is_now: bool) -> Lookup:
    """Manifests as they are stored; of the past, and of what others have deleted meanwhile, what scheduling reads."""
    typed = build_lookup(simulation)

    def look_up(key: ObjectKey) -> dict[str, Any]:
        if is_now:
            with suppress(Refused):
                return manifest_of(cluster_id, key)
        manifest: dict[str, Any] = typed(key)
        return manifest

    return look_up


def _change(change: Change, masked: bool) -> FixChange:
    kind, namespace, name = change.key
    before, after = (mask_values(side) if masked else side for side in (change.before, change.after))
    diff = manifest_diff(before, after) if after is not None else []
    return {"action": change.action, "kind": kind, "namespace": namespace, "name": name, "diff": diff}


def manifest_diff(before: dict[str, Any] | None, after: dict[str, Any]) -> list[str]:
    """Lines that begin with ` `, `-` or `+`. Of an object that is new nobody writes the status."""
    if before is None:
        after = {name: part for name, part in after.items() if name != "status"}
    return list(_lines(_yaml(before), _yaml(_without_emptied(before, after))))


def _lines(before: list[str], after: list[str]) -> Iterator[str]:
    """Keys that lead to a change are the same on both sides, and those before the last change lead there as well."""
    end = -1
    for tag, i, i_end, j, j_end in SequenceMatcher(None, before, after, autojunk=False).get_opcodes():
        if tag == "equal":
            continue
        own, at = (after, j) if tag == "insert" else (before, i)
        way = [place + j - at for place in _way(own, at) if place + j - at >= end]
        if 0 <= end < j - len(way):
            yield LEFT_OUT
        yield from (f" {after[place]}" for place in way)
        yield from (f"-{line}" for line in before[i:i_end])
        yield from (f"+{line}" for line in after[j:j_end])
        end = j_end


def _way(lines: list[str], at: int) -> list[int]:
    """Places of the lines that hold this one, the outermost first. A list stands as far in as its key."""
    indent, is_item, found = _indent(lines[at]), _is_item(lines[at]), list[int]()
    for place in range(at - 1, -1, -1):
        line = lines[place]
        if _indent(line) < indent or (_indent(line) == indent and is_item and not _is_item(line)):
            indent, is_item = _indent(line), _is_item(line)
            found.append(place)
    return found[::-1]


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip(" "))


def _is_item(line: str) -> bool:
    return line.lstrip(" ").startswith("- ")


def _without_emptied(before: Any, after: Any) -> Any:
    """Without the mappings that the change left empty: they say nothing any more."""
    if not isinstance(before, dict) or not isinstance(after, dict):
        return after
    kept = {name: _without_emptied(before.get(name), part) for name, part in after.items()}
    return {name: part for name, part in kept.items() if part != {} or not before.get(name)}


def _yaml(manifest: dict[str, Any] | None) -> list[str]:
    if manifest is None:
        return []
    if "metadata" in manifest:
        own = manifest["metadata"].items()
        manifest = {**manifest, "metadata": {name: value for name, value in own if name not in _OF_THE_SERVER}}
    text: str = yaml.safe_dump(manifest, sort_keys=False, allow_unicode=True)
    return text.splitlines()
