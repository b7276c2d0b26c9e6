"""The annotations in which a scheduler reports its results on a pod, as kube-scheduler-simulator names them."""

from collections.abc import Mapping
from typing import Any

from scheduler.engine.objects.base import get_annotations

RESULT_PREFIX = "kube-scheduler-simulator.sigs.k8s.io/"
FINAL_SCORES = RESULT_PREFIX + "finalscore-result"
RAW_SCORES = RESULT_PREFIX + "score-result"
FILTERS = RESULT_PREFIX + "filter-result"
EXTENDER_SCORES = RESULT_PREFIX + "extender-prioritize-result"
EXTENDER_FILTERS = RESULT_PREFIX + "extender-filter-result"
RESULT_HISTORY = RESULT_PREFIX + "result-history"
"""Repeats the others for every attempt so far."""
_DRAWN = (FINAL_SCORES, RAW_SCORES, FILTERS, EXTENDER_SCORES, EXTENDER_FILTERS)


def is_report(patch: Mapping[str, Any]) -> bool:
    return any(name.startswith(RESULT_PREFIX) and text is not None for name, text in get_annotations(patch).items())


def select_results(manifest: Mapping[str, Any]) -> dict[str, str]:
    """Return the annotations that a cycle shows, of those that a manifest has or a merge patch sets."""
    annotations = get_annotations(manifest)
    return {name: annotations[name] for name in _DRAWN if isinstance(annotations.get(name), str)}
