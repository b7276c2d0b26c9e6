"""The calculation behind one score, or behind every filter result of one node."""

from collections.abc import Sequence
from typing import Any, Literal

import msgspec

from dashboard.common.plugins import describe_plugin, scores_whole_lists
from dashboard.cycles.presenters.filters import name_filter
from dashboard.cycles.schemas import ExplainedCell, ExplainedFilter, ExplainedNode, FailedCell, StepLine
from scheduler.engine.explain.filters import FilterCell, explain_filters
from scheduler.engine.explain.steps import explain_normalize
from scheduler.engine.explain.wording import format_steps
from scheduler.engine.framework import Step
from scheduler.engine.runtime.overrides import explain_raw_score
from scheduler.selectors.attempts import Attempt


def explain_cell(made: Attempt, node: str, algorithm: str, *, with_filters: bool = True) -> ExplainedCell | FailedCell:
    """Return the calculation of a plugin's raw, normalized and weighted score for a node, or the plugin's error.

    Raise `NoSuchCell` if the plugin did not score the node.
    """
    place = _find_node_index(made, node)
    if algorithm not in made.names:
        raise NoSuchCell(f"{algorithm} is not a score plugin of this profile.")
    if algorithm not in made.raw or not made.shows("Map"):
        raise NoSuchCell(f"{algorithm} did not score in this cycle.")
    if error := made.errors.cells.get(algorithm, {}).get(place):
        return {"node": node, "algorithm": algorithm, "error": f"{algorithm} failed in Map on {node}: {error}"}
    raw, weight, behavior = made.raw[algorithm], made.weight(algorithm), made.cycle.profile.behavior
    reduced = made.shows("Reduce") and algorithm in made.normalized
    normalized = int(made.normalized[algorithm][place]) if reduced else None
    return {
        "node": node,
        "algorithm": algorithm,
        "about": describe_plugin(algorithm, behavior=behavior),
        "weight": weight,
        "raw": int(raw[place]),
        "normalized": normalized,
        "weighted": normalized * weight if normalized is not None else None,
        "raw_min": int(raw.min()),
        "raw_max": int(raw.max()),
        "max_score": behavior.max_node_score,
        "is_function": behavior.has_priority_functions and scores_whole_lists(algorithm, behavior),
        "steps": _list_raw_steps(made, algorithm, place),
        "reduce": step_lines(explain_normalize(made.cycle, algorithm, raw, place)) if reduced else [],
        "weigh": _list_weight_steps(normalized, weight) if normalized is not None else [],
        "filters": _explain_node_filters(made, int(made.cycle.feasible[place])) if with_filters else [],
    }


def _find_node_index(made: Attempt, node: str) -> int:
    if node in made.feasible_names:
        return made.feasible_names.index(node)
    if node in made.cycle.snapshot.row_of:
        raise NoSuchCell(f"{node} was not scored: it was rejected or not evaluated.")
    raise NoSuchCell(f"Node {node} not found in this cycle.")


def _list_raw_steps(made: Attempt, algorithm: str, place: int) -> list[StepLine]:
    scoring = made.cycle.scoring
    plugin = scoring.plugins.get(algorithm) if scoring else None
    if scoring is None or plugin is None or not plugin.implements("explain"):
        return []
    return step_lines(explain_raw_score(scoring, plugin, int(made.cycle.feasible[place])))


def _list_weight_steps(normalized: int, weight: int) -> list[StepLine]:
    return step_lines([Step("weighted", "multiply", (normalized, weight), normalized * weight)])


def explain_node(made: Attempt, node: str) -> ExplainedNode:
    """Return every filter's result for a node, including those after the first rejection.

    Raise `NoSuchCell` if the node is unknown or Filter has not run yet.
    """
    row = made.cycle.snapshot.row_of.get(node)
    if row is None:
        raise NoSuchCell(f"Node {node} not found in this cycle.")
    if not made.shows("Filter"):
        raise NoSuchCell("Filter has not run in this cycle yet.")
    return {"node": node, "verdict": _get_verdict(made, row), "filters": _explain_node_filters(made, row)}


def _explain_node_filters(made: Attempt, row: int) -> list[ExplainedFilter]:
    filters = [_present_filter(cell) for cell in explain_filters(made.cycle, row)]
    if made.cycle.profile.behavior.is_classic:
        for explained in filters:
            explained["predicate"] = name_filter(made, explained["plugin"])
    return filters


def _get_verdict(made: Attempt, row: int) -> Literal["feasible", "refused", "not_reached"]:
    if row in made.cycle.feasible:
        return "feasible"
    return "refused" if row in made.trace.first_failures else "not_reached"


def _present_filter(cell: FilterCell) -> ExplainedFilter:
    return {
        "plugin": cell.plugin,
        "code": cell.status.code.label,
        "reasons": list(cell.status.reasons),
        "steps": step_lines(cell.steps),
        "nominated": list(cell.nominated),
    }


class NoSuchCell(LookupError):  # noqa: N818 - read as a sentence
    """The requested score or filter result does not exist in this cycle. The message gives the reason."""


def step_lines(steps: Sequence[Step]) -> list[StepLine]:
    return [
        {
            "name": step.name,
            "op": step.op,
            "inputs": _convert_to_json(step.inputs),
            "result": _convert_to_json(step.result),
            "note": line.note,
            "text": line.text,
            "answer": line.answer,
            "holds": line.holds,
        }
        for step, line in zip(steps, format_steps(steps), strict=True)
    ]


def _convert_to_json(value: Any) -> Any:
    return msgspec.json.decode(msgspec.json.encode(value, enc_hook=_encode_number))


def _encode_number(value: Any) -> Any:
    """Convert a NumPy scalar or a Fraction to a plain number for JSON encoding."""
    return value.item() if hasattr(value, "item") else float(value)
