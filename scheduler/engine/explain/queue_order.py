"""Says why a pod is first in ActiveQ."""

from scheduler.engine.queue.entry import ACTIVE, QueuedPod
from scheduler.engine.simulation.simulation import Simulation


def explain_first_place(simulation: Simulation) -> str:
    """Return a clause that explains why the first pod in ActiveQ is ahead of the second."""
    head, *others = simulation.queue.list_queue(ACTIVE, 2)
    return _explain_order(head, others[0]) if others else "no other pod is in ActiveQ"


def _explain_order(head: QueuedPod, second: QueuedPod) -> str:
    if head.pod.priority > second.pod.priority:
        return f"it has the highest priority, {head.pod.priority:,} (`{second.key}` has {second.pod.priority:,})"
    return "it is first in the queue"
