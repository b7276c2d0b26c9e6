"""Samples of scripts/check_what_if.py and scripts/compare_counts.py."""

import pytest

from tests.cluster.count_check import check_counts
from tests.cluster.what_if_check import LivelyPlane, check_question


@pytest.fixture(scope="module")
def plane(binaries, tmp_path_factory):
    with LivelyPlane(binaries, tmp_path_factory.mktemp("lively")) as plane:
        plane.start()
        yield plane


def test_replicas_are_counted_as_their_controllers_count_them(plane):
    assert check_counts(plane, 2) == ("taint a node", 10, [])


def test_a_drain_ends_as_podium_says(plane):
    found = check_question(plane, 22)
    assert (found.podium, found.real) == ("ok", "ok"), found
