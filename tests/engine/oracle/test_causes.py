"""What a cause states is true of a random cluster. `scripts/check_causes.py` runs more seeds."""

import pytest

from tests.diagnosis.first_fix_check import check_first_fixes
from tests.engine.oracle.cause_check import check_cause, list_blamed_pods
from tests.sampling import sample_cases


def test_causes_hold_on_random_clusters():
    results = {seed: check_cause(seed) for seed in range(150)}
    assert {seed: faults for seed, (_, faults) in results.items() if faults} == {}
    assert sum(bool(conflict and list_blamed_pods(conflict)) for conflict, _ in results.values()) > 15


@pytest.mark.slow
def test_first_fixes_together_leave_no_cause_and_no_unstated_loss():
    results = {seed: check_first_fixes(seed) for seed in sample_cases(range(200), 13)}
    assert {seed: faults for seed, (_, faults) in results.items() if faults} == {}
    assert sum(len(fixes) > 1 for fixes, _ in results.values()) >= 5
