"""A sample of what scripts/compare_scheduler.py runs."""

from tests.cluster.differential import compare_probes


def test_random_pods_get_the_real_schedulers_answer(control_plane):
    assert [difference for _, difference in compare_probes(control_plane, 25, seed=1)] == [""] * 25
