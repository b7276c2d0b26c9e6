"""What a cause states is true of a random cluster. `scripts/check_causes.py` runs more seeds."""

import pytest

from tests.engine.oracle.cause_check import check_cause


@pytest.mark.slow
def test_causes_hold_on_random_clusters():
    results = {seed: check_cause(seed) for seed in range(150)}
    assert {seed: faults for seed, (_, faults) in results.items() if faults} == {}
    assert sum(bool(conflict and conflict.blamed) for conflict, _ in results.values()) > 15
