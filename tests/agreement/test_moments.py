"""The answers for a dump of a run agree with what the run does next. `scripts.check_moments` tries many more."""

import pytest

from scheduler.diagnosis import problems
from tests.agreement.moment_check import check_moment

# Among them are backoffs, nominations, rollouts, drains and releases, each of which was once answered wrongly.
SEEDS = [*range(12), 16, 30, 32, 36, 48, 55, 63, 87, 387, 413, 473, 485, 570, 837, 850, 5397, 5623, 5646, 10326, 10527]


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_answers_agree_with_the_rest_of_the_run(seed, tmp_path):
    result = check_moment(seed, tmp_path)
    assert result.faults == []
    assert not result.totals["certain but hedged"]


@pytest.mark.sweep
@pytest.mark.parametrize(("seed", "kind"), [(9, "told to change"), (30, "called fine")])
def test_the_check_notices_a_diagnosis_that_ignores_what_is_under_way(seed, kind, tmp_path, monkeypatch):
    monkeypatch.setattr(problems, "find_motion", lambda *arguments: None)
    assert any(fault.startswith(kind) for fault, _ in check_moment(seed, tmp_path).faults)
