"""One step of an explanation: an operation, its inputs and its result."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True, slots=True)
class Step:
    """One line of the arithmetic of a cell: `op` applied to `inputs` gives `result`.

    `explain.steps.evaluate(steps)` recomputes each result from its inputs alone. An input that is an earlier step's
    `name` stands for its result, so text of users goes into a tuple.
    """

    name: str
    op: str
    inputs: tuple[Any, ...]
    result: Any
    note: str = ""
