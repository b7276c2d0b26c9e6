"""Divides a pod's diagnosis between its page and the page's folds."""

from typing import NamedTuple

from dashboard.pods.presenters.page import PodPage

_REPORT_LABEL = "Reported by the cluster"
_CAUSE_LABELS = ("Root cause", "In progress", "Remedy", "Advice")


class _Findings(NamedTuple):
    """(label, text) pairs. `reported` goes with the scheduler's message, and `causes` with the filters."""

    shown: list[tuple[str, str]]
    reported: list[tuple[str, str]]
    causes: list[tuple[str, str]]


def sort_findings(page: PodPage, has_fixes: bool) -> _Findings:
    """Fold what the sentence, the rows and the fixes already say. A warning or a disagreement is never folded."""
    details, diagnosis = page.details, page.diagnosis
    if diagnosis is None or not has_fixes or diagnosis.overrides_simulation or diagnosis.disagreement:
        return _Findings(details, [], [])
    reported = [detail for detail in details if detail[0] == _REPORT_LABEL]
    causes = [detail for detail in details if detail[0] in _CAUSE_LABELS]
    return _Findings([detail for detail in details if detail not in reported + causes], reported, causes)
