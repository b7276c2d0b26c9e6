"""A sample of scripts/check_what_if.py."""

from tests.cluster.what_if_check import LivelyPlane, check_question


def test_a_drain_ends_as_podium_says(binaries, tmp_path):
    with LivelyPlane(binaries, tmp_path) as plane:
        plane.start()
        found = check_question(plane, 22)
    assert (found.podium, found.real) == ("ok", "ok"), found
