"""Looks of owners: one each while there are enough, no two alike on one node, and the same for good."""

from types import SimpleNamespace

import pytest

from dashboard.common.colours import STYLE_COUNT, OwnerStyles
from scheduler.engine.objects import decode


def placed(*owners: str):
    """A pod of each of these owners, as a node's list of pods."""
    return [SimpleNamespace(pod=owned(name, at)) for at, name in enumerate(owners)]


def owned(name: str, at: int):
    reference = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": name, "uid": name, "controller": True}
    metadata = {"name": f"{name}-{at}", "namespace": "a", "ownerReferences": [reference]}
    return decode("Pod", {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": []}})


def a_node(*owners: str):
    return SimpleNamespace(pods=placed(*owners))


NAMES = [f"owner-{at}" for at in range(STYLE_COUNT + 16)]


def test_as_many_owners_as_there_are_looks_have_one_each():
    looks = OwnerStyles([a_node(*NAMES[: STYLE_COUNT - 1])])
    given = {look for name in NAMES[:STYLE_COUNT] for look in looks.on_node(placed(name)).values()}
    assert given == set(range(1, STYLE_COUNT + 1))


def test_the_largest_come_first_and_the_first_are_solid():
    looks = OwnerStyles([a_node(*NAMES, *NAMES[-8:])])
    assert {looks.on_node(placed(name))[f"a/{name}"] for name in NAMES[-8:]} == set(range(1, 9))


@pytest.mark.parametrize("seen", [0, 3, len(NAMES)])
def test_no_two_on_a_node_look_alike(seen):
    looks = OwnerStyles([a_node(*NAMES[:seen])])
    for name in NAMES:
        looks.on_node(placed(name))
    for first in range(len(NAMES) - STYLE_COUNT):
        found = looks.on_node(placed(*NAMES[first : first + STYLE_COUNT]))
        assert len(set(found.values())) == STYLE_COUNT


def test_an_owner_keeps_its_look_whoever_comes_later():
    looks = OwnerStyles()
    before = looks.on_node(placed(*NAMES[:10]))
    looks.on_node(placed(*NAMES))
    assert looks.on_node(placed(*NAMES[:10])) == before


def test_the_owner_of_the_most_pods_comes_first():
    looks = OwnerStyles()
    by_size = [next(iter(looks.on_node(placed(name)))) for name in "xyz"]
    assert list(looks.on_node(placed("z", "y", "x", "x", "x", "y"))) == by_size
    assert looks.on_node([]) == {}
