"""A pod's rejections listed by reason and by node, compared with its previous scheduling attempt."""

from collections import Counter

from dashboard.pods.presenters.columns import Columns, Reason
from dashboard.pods.presenters.evidence import Evidence
from dashboard.pods.schemas import WhyReason
from scheduler.engine.formatting import list_some

NEW = -1
"""A placeholder reason index for a node that did not exist at the previous attempt."""
_LISTED_NODES = 100


def list_reasons(found: Evidence, before: Evidence | None) -> list[WhyReason]:
    """Return the attempt's rejection reasons with their node counts, most frequent first.

    Reasons that occurred only in the previous attempt, `before`, come last with a count of zero.
    """
    if found.columns is None:
        return []
    counts = _count_reasons(found.columns)
    earlier = _count_reasons(before.columns) if before is not None and before.columns is not None else None
    gone = [one for one in earlier or () if one not in counts]
    order = [*sorted(counts, key=lambda one: (-counts[one], one)), *sorted(gone)]
    return [
        {
            "plugin": plugin,
            "reason": reason,
            "nodes": counts[plugin, reason],
            "printed": found.printed.get(reason, 0),
            "before": earlier[plugin, reason] if earlier is not None else None,
        }
        for plugin, reason in order
    ]


def _count_reasons(table: Columns) -> Counter[Reason]:
    return Counter(table.reasons[number] for numbers in table.of for number in numbers)


def list_changed_nodes(found: Evidence | None, before: Evidence | None) -> list[str]:
    """Describe the nodes whose reasons differ from the previous attempt's. Nodes that changed alike share a line."""
    table, earlier = found and found.columns, before and before.columns
    if not table or not earlier:
        return []
    known = list(table.reasons)
    changed: dict[tuple[tuple[int, ...], tuple[int, ...]], list[str]] = {}
    for row, had in zip(table.order, list_previous_reasons(table, earlier, known), strict=True):
        if had is not None:
            changed.setdefault((tuple(had), tuple(table.of[row])), []).append(f"`{table.names[row]}`")

    def summarize(numbers: tuple[int, ...]) -> str:
        if numbers == (NEW,):
            return "did not exist"
        return ", ".join(known[number][1] for number in numbers) or "not rejected"

    return [
        f"{list_some(names, _LISTED_NODES)}: {summarize(had)} → {summarize(has)}"
        for (had, has), names in changed.items()
    ]


def list_previous_reasons(table: Columns, earlier: Columns, known: list[Reason]) -> list[list[int] | None]:
    """Return each node's reason indices at the previous attempt: None if unchanged, or [NEW] if the node is new.

    Reasons that occurred only in the previous attempt are appended to `known`.
    """
    numbers = {reason: number for number, reason in enumerate(known)}
    for reason in earlier.reasons:
        if reason not in numbers:
            numbers[reason] = len(known)
            known.append(reason)
    row_of = {name: row for row, name in enumerate(earlier.names)}
    found: list[list[int] | None] = []
    for row in table.order:
        there = row_of.get(table.names[row])
        had = [numbers[earlier.reasons[number]] for number in earlier.of[there]] if there is not None else [NEW]
        found.append(None if sorted(had) == sorted(table.of[row]) else had)
    return found
