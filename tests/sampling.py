"""Long sweeps run a fixed sample of their cases, or all of them with TEST_FULL=1."""

import os
from collections.abc import Sequence
from typing import Any, TypeVar

import pytest

IS_FULL = os.environ.get("TEST_FULL") == "1"
_Case = TypeVar("_Case")


def sample_cases(cases: Sequence[_Case], every: int) -> Sequence[_Case]:
    """Return one case in `every`, starting with the first, or all of them in a full run."""
    return cases if IS_FULL else cases[::every]


def keep_quick(cases: Sequence[_Case], quick: _Case) -> list[Any]:
    """Return the cases as parameters of a test, with all but one marked slow."""
    assert quick in cases
    return [pytest.param(case, marks=() if case == quick else pytest.mark.slow) for case in cases]
