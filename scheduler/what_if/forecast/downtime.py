"""Times how long an edit leaves a workload without a replica, because all of them are on the nodes that it loses."""

from scheduler.engine.clock import SECOND_US
from scheduler.engine.state.disruption import is_ready
from scheduler.what_if.edit_assessment import EditAssessment
from scheduler.what_if.result import WorkloadResult


def time_downtime(assessment: EditAssessment, row: WorkloadResult, start_us: int) -> None:
    """Set `down_seconds` of a workload that recovers: from the edit at `start_us` until a new pod has a node."""
    old, new = assessment.baseline.replicas.get(row.controller), assessment.counts.get(row.controller)
    if row.status != "recovers" or old is None or new is None:
        return
    run = assessment.run
    nodes = {pod.node_name for pod in old.pods if is_ready(run.before, pod)}
    bound_us = [run.bound_us[pod.key] for pod in new.pods if pod.key in run.bound_us]
    if nodes and nodes.issubset(assessment.lost) and bound_us:
        row.down_seconds = (min(bound_us) - start_us) // SECOND_US
