"""Deprecated what-if names, kept so that imports from earlier releases still work."""

from scheduler.engine.versions import DEFAULT_BEHAVIOR
from scheduler.what_if.analysis import Analysis
from scheduler.what_if.baseline import Baseline
from scheduler.what_if.question import USAGES, Question
from scheduler.what_if.result import Result, SuggestedFix

QUESTIONS = {kind: usage.help for kind, usage in USAGES.items()}
DETECTION_SECONDS = DEFAULT_BEHAVIOR.node_monitor_grace_seconds


def suggest_drain_fixes(baseline: Baseline, question: Question, result: Result, seed: int) -> list[SuggestedFix]:
    return Analysis(baseline.source, question, baseline.progress).answer().fixes
