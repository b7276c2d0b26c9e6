"""A sample of what scripts/compare_scheduler.py runs."""

from tests.cluster.control_plane import ControlPlane
from tests.cluster.differential import GATED_API_FLAGS, compare_gated_probes, compare_probes


def test_random_pods_get_the_real_schedulers_answer(control_plane):
    assert [difference for _, difference in compare_probes(control_plane, 25, seed=1)] == [""] * 25


def test_gated_features_get_the_real_schedulers_answer(binaries, tmp_path):
    with ControlPlane(binaries, tmp_path) as plane:
        plane.start_api_server(*GATED_API_FLAGS)
        assert [difference for _, difference in compare_gated_probes(plane, 10, seed=1)] == [""] * 10
