"""A pod's rules, for its card beside its scores. The pod's page has each constraint in full."""

from dashboard.cycles.schemas import PodNeed
from scheduler.analysis.rules.pods import read_pod_rules
from scheduler.engine.objects import Pod


def list_pod_needs(pod: Pod) -> list[PodNeed]:
    """Return the pod's requests, and then whatever else it sets."""
    return [PodNeed(label=rule.label, text=rule.text) for rule in read_pod_rules(pod)]
