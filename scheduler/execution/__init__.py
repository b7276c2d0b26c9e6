"""Runs the scoring of a scheduling cycle as Celery map and reduce tasks, or in process if no worker is available."""

from scheduler.execution.coordinator import decide, preview_phase
from scheduler.execution.presence import alive, executor_now
from scheduler.execution.report import Report, find_report, load_report

__all__ = ["Report", "alive", "decide", "executor_now", "find_report", "load_report", "preview_phase"]
