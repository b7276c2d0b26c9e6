"""Implements `explain --fixes`: simulates changes that could make a pending pod schedulable, or place a running
one elsewhere, and formats the results.
"""

from collections.abc import Iterator
from typing import Any

from scheduler.analysis.causes.kubectl_context import KubectlContext, add_context
from scheduler.engine.errors import PluginError, Refused
from scheduler.engine.formatting import count, join_words, strip_markup
from scheduler.engine.simulation.simulation import Simulation
from scheduler.fixes.placement import find_placement_fixes
from scheduler.fixes.ranking import ranked
from scheduler.fixes.report import ManifestChange, describe_note, describe_result, encode_fix, list_changes
from scheduler.fixes.risk_levels import deletes_data, is_summarized, list_drawbacks
from scheduler.fixes.search import Search, Tried
from scheduler.fixes.trial import build_lookup
from scheduler.manifests.editing.diff import LEFT_OUT, diff_change, report_change
from scheduler.reports.advice import WITHHELD
from scheduler.reports.text import Added, Removed, chain_commands, indent_lines, section

_MAX_DETAILED = 2


class Fixes:
    """Finds and formats suggested fixes for the pods of a simulation. A pod that `awaits_node` gets none,
    nor does one with a `doubt`, which says why a simulated fix would prove nothing.
    """

    def __init__(
        self, simulation: Simulation, context: KubectlContext = "", *, awaits_node: bool = False, doubt: str = ""
    ) -> None:
        self.simulation, self.context, self.awaits_node = simulation, context, awaits_node
        self._doubt = doubt
        self._searches: dict[str, Search] = {}
        self._advised: set[str] = set()

    def reuse_search(self, search: Search) -> None:
        """List a pod's fixes from the search that its advice came from, so that both agree."""
        self._searches[search.key] = search

    def of(self, key: str) -> tuple[Search, list[Tried]]:
        """Simulate candidate fixes for the pod `key`, and return the search and its ranked results.

        Raises `Refused` or `PluginError`.
        """
        if self.awaits_node:
            raise Refused("No fix was simulated: the pod waits for a new node, or for other pods to make room.")
        if self._doubt:
            raise Refused(f"No fix was simulated: {self._doubt}.")
        search = self._searches.get(key) or Search(self.simulation, key)
        return search, ranked(list(search.tried()))

    def as_json(self, key: str) -> dict[str, Any]:
        try:
            found = self._find_for_placed(key) if self._is_placed(key) else self.of(key)[1]
        except (Refused, PluginError) as error:
            return {"fixes": [], "fixes_fault": str(error)}
        return {"fixes": [self._encode(tried) for tried in found]}

    def _is_placed(self, key: str) -> bool:
        return bool((pod := self.simulation.pod(key)) and pod.node_name)

    def _find_for_placed(self, key: str) -> list[Tried]:
        return find_placement_fixes(self.simulation, self.simulation.pods[key])

    def _encode(self, tried: Tried) -> dict[str, Any]:
        changes = [report_change(change, masked=True) for change in self._list_changes(tried)]
        return encode_fix(tried, self.context) | {"changes": changes}

    def _list_changes(self, tried: Tried) -> Iterator[ManifestChange]:
        return list_changes(tried.result.plan.changes, build_lookup(self.simulation))

    def format_advised(self, key: str, fix_id: str, advice: str, *, diffs: bool) -> list[str]:
        """Return the details of a fix that its line of `advice` lacks. `format_lines` then leaves that fix out."""
        try:
            tried = next((tried for tried in self.of(key)[1] if tried.fix.id == fix_id), None)
        except Refused, PluginError:
            return []
        if tried is None:
            return []
        self._advised.add(fix_id)
        return indent_lines(self._list_details(tried, diffs, verbose=False, is_advised=bool(advice)), "  ")

    def format_lines(self, key: str, *, diffs: bool = True, verbose: bool = True) -> list[str]:
        if self._is_placed(key):
            fixes = self._find_for_placed(key)
            rows = self._rows(fixes, diffs, verbose) if fixes else ["  No change to suggest for this workload alone."]
            return section("To place it differently", rows)
        try:
            search, found = self.of(key)
        except (Refused, PluginError) as error:
            return section("Suggested fixes", [f"  {error}"])
        if not found:
            fits = not search.cycle.error and len(search.cycle.feasible) > 0
            none = "  The pod is already schedulable." if fits else "  No suggested fixes."
            if search.silent and not fits:
                none = f"  No suggested fixes: {_describe_unsupported(search)}."
            return section("Suggested fixes", [none])
        title = "Other fixes" if self._advised else "Suggested fixes"
        return section(f"{title} ({_heading(found)})", [*self._rows(found, diffs, verbose), *_untried(search, found)])

    def _rows(self, found: list[Tried], diffs: bool, verbose: bool) -> Iterator[str]:
        """Without `verbose`, only the best fixes have details, and changes that fail are listed only if all do."""
        if not verbose and found[0].result.fits:
            found = [tried for tried in found if tried.result.outcome != "no help"]
        found = [tried for tried in found if tried.fix.id not in self._advised]
        width = max((len(tried.result.outcome) for tried in found), default=0)
        for place, tried in enumerate(found):
            row = f"  {tried.result.outcome:{width}}  {strip_markup(tried.fix.title)}"
            if verbose or not tried.result.fits or (place < _MAX_DETAILED and not self._advised):
                yield row
                yield from indent_lines(self._list_details(tried, diffs, verbose=verbose), " " * (width + 4))
            else:
                kind = "a workaround, " if list_drawbacks(tried.risks) else ""
                yield f"{row} ({kind}risk: {tried.risk.name.lower()})"

    def _list_details(self, tried: Tried, diffs: bool, *, verbose: bool, is_advised: bool = False) -> Iterator[str]:
        """Without `verbose`, the YAML is shown only if no command makes the same change."""
        yield from (strip_markup(text) for text in (describe_result(tried), describe_note(tried)) if text)
        if tried.result.outcome == "no help":
            return
        risks = [risk.text for risk in tried.risks if not (is_advised and is_summarized(risk))]
        yield strip_markup(" ".join([f"Risk: {tried.risk.name.lower()}.", *risks[:1]]))
        yield from (f"      {strip_markup(risk)}" for risk in risks[1:])
        if tried.commands and deletes_data(tried.risks) and not verbose:
            yield WITHHELD
        elif tried.commands:
            yield "Commands:"
            yield from indent_lines(chain_commands([add_context(line, self.context) for line in tried.commands]), "  ")
        elif manual := tried.result.plan.manual:
            yield f"No commands. {strip_markup(manual)}"
        for change in self._list_changes(tried) if diffs and (verbose or not tried.commands) else ():
            kind, _, name = change.key
            if kind != "Node" and (diff := diff_change(change, masked=True)):
                yield f"YAML of {kind} {name}:"
                yield from indent_lines(map(_format_diff_line, diff), "  ")


def _format_diff_line(line: str) -> str:
    return " ..." if line == LEFT_OUT else {"+": Added, "-": Removed}.get(line[:1], str)(line)


def _untried(search: Search, found: list[Tried]) -> Iterator[str]:
    if search.silent and not any(one.result.fits for one in found):
        yield f"  Some fixes may be missing: {_describe_unsupported(search)}."


def _describe_unsupported(search: Search) -> str:
    return f"{join_words(search.silent)} {'is' if len(search.silent) == 1 else 'are'} unsupported"


def _heading(found: list[Tried]) -> str:
    helpful = sum(one.result.fits for one in found)
    tried = f"{count(len(found), 'change')} simulated"
    return f"{tried}, {helpful} effective" if helpful else f"{tried}, none effective"
