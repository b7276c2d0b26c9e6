"""Renders the details of one pod's diagnosis, for the commands that print no whole report."""

from scheduler.diagnosis.pods import Diagnosis
from scheduler.engine.formatting import strip_controls


def format_details(diagnosis: Diagnosis, *, simulated: bool = True) -> list[str]:
    return [strip_controls(f"{label}: {text}") for label, text in diagnosis.list_details(simulated=simulated)]
