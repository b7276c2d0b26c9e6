"""Chooses the few nodes of a large cluster whose scores tell static/js/rows/decision.js which columns vary."""

import numpy as np

from dashboard.cycles.presenters.scores import ScoreMatrix


def list_differing_places(scores: ScoreMatrix) -> list[int]:
    """Return the sorted indexes of a few feasible nodes that are enough to show which score columns vary.

    For each column, those are two nodes that differ in it, and two that do so among those tied for the lead.
    """
    groups = [np.arange(len(scores.names))]
    if scores.totals is not None:
        groups.append(np.flatnonzero(scores.totals == scores.totals.max()))
    places = set[int]()
    for raw, normalized in zip(scores.raw, scores.normalized, strict=True):
        column = raw if normalized is None else normalized
        if column is None:
            continue
        for group in groups:
            differing = group[column[group] != column[group[:1]]]
            if len(differing):
                places.update((int(group[0]), int(differing[0])))
    return sorted(places)
