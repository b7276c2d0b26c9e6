"""Formats why a pod or workload is where it is, for `explain`."""

from collections import Counter
from collections.abc import Iterable

from scheduler.analysis.placement.pods import CAVEAT, PodPlacement
from scheduler.analysis.placement.summaries import REPLAY_CAVEAT, PatternSummary
from scheduler.analysis.placement.workloads import WorkloadPlacement
from scheduler.management.score_text import format_scores
from scheduler.reports.tables import align_columns
from scheduler.reports.text import format_sentences, section

_MAX_MARKS = 12


def format_placement(placement: PodPlacement, details: Iterable[str] = (), *, with_scores: bool = True) -> list[str]:
    """Return the lines that explain a pod's node. `details` are the lines of its diagnosis."""
    lines = [*format_sentences([placement.headline], ""), *details]
    lines += section(f"Rules that bear on {placement.pod.node_name}", format_sentences(placement.allowed))
    lines += section("If it were scheduled again now", format_sentences(placement.now))
    lines += section("Preferences that are not met", format_sentences(placement.preferences))
    if placement.cycle is not None:
        lines += [*(format_scores(placement.cycle, placement.pod.node_name) if with_scores else ()), "", CAVEAT]
    return lines


def format_workload_placement(
    placement: WorkloadPlacement, *, with_replica: bool, with_scores: bool = True
) -> list[str]:
    left_out = [
        line
        for exclusion in placement.left_out
        for line in (
            *format_sentences([exclusion.text]),
            *format_sentences((party.text for party in exclusion.parties), "    "),
        )
    ]
    replays = [line for summary in placement.replays for line in format_replay(summary)]
    hints = format_sentences(placement.hints)
    lead = [*replays, *hints] if placement.is_notable else [*hints, *replays]
    recorded = format_sentences(placement.record.texts)
    lines = [
        *section("Placement", [*recorded, *lead, *format_sentences(placement.texts)]),
        *section("Nodes left out", left_out),
    ]
    if with_replica and placement.replica and (not replays or sum(placement.pods_by_node.values()) == 1):
        return [*lines, "", *format_placement(placement.replica, with_scores=with_scores)]
    return [*lines, "", REPLAY_CAVEAT] if replays and with_replica else lines


def format_replay(summary: PatternSummary) -> list[str]:
    """Return the pattern and its causes, and a row for each node with its replicas and what decided them."""
    rows = []
    for node, turns in summary.shown_rows:
        marks = "".join("●" if turn.is_reproduced else "○" for turn in turns[:_MAX_MARKS])
        more = "…" if len(turns) > _MAX_MARKS else ""
        deciders = (f"{label} ({number})" for label, number in Counter(turn.label for turn in turns).items())
        rows.append((node, str(len(turns)), marks + more, ", ".join(deciders)))
    table = align_columns(rows, right=(1,), indent="    ") if len(summary.pattern.pods) > 1 else []
    rest = [summary.other_rows] if table and summary.other_rows else []
    return [
        *format_sentences([summary.headline]),
        *table,
        *format_sentences(rest, "    "),
        *format_sentences(summary.details),
    ]
