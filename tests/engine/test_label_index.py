"""The label indexes never miss a match."""

import itertools

from scheduler.engine.labels import parse
from scheduler.engine.labels.index import SelectorIndex, find_candidates

SELECTORS = [parse(text) for text in ("", "a=1", "a=1,b=2", "a in (1,2),b!=1", "a notin (1)", "b", "!a,b=1", "a=3")]
LABELS = [
    {key: value for key, value in zip("ab", values, strict=True) if value}
    for values in itertools.product(("", "1", "2"), repeat=2)
]


def test_selectors_are_found_by_labels_in_order():
    index = SelectorIndex()
    for selector in SELECTORS:
        index.add(selector, selector)
    for labels in LABELS:
        found = index.find(labels.items())
        assert [one for one in found if one.matches(labels)] == [one for one in SELECTORS if one.matches(labels)]
        assert SELECTORS[-1] not in found


def test_labels_are_found_by_selectors():
    def get_index(key):
        return {value: [labels for labels in LABELS if labels.get(key) == value] for value in "12"}

    for selector in SELECTORS:
        found = find_candidates(selector, get_index)
        assert found is None or all(labels in found for labels in LABELS if selector.matches(labels))
    assert find_candidates(parse("b=1,a=3"), get_index) == []
