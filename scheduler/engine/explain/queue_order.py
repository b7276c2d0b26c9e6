"""Says why a pod is first in ActiveQ."""

from scheduler.engine.clock import SECOND_US
from scheduler.engine.formatting import age
from scheduler.engine.queue.entry import ACTIVE, QueuedPod
from scheduler.engine.simulation.simulation import Simulation

_MILLI_US = 1_000


def explain_first_place(simulation: Simulation) -> str:
    """Return a clause that explains why the first pod in ActiveQ is ahead of the second."""
    head, *others = simulation.queue.list_queue(ACTIVE, 2)
    return _explain_order(head, others[0]) if others else "no other pod is in ActiveQ"


def _explain_order(head: QueuedPod, second: QueuedPod) -> str:
    if head.pod.priority > second.pod.priority:
        return f"it has the highest priority, {head.pod.priority:,} (`{second.key}` has {second.pod.priority:,})"
    earlier = second.entry.timestamp_us - head.entry.timestamp_us
    if earlier > 0:
        return (
            f"`{second.key}` has the same priority {head.pod.priority:,} and was queued {_format_span(earlier)} later"
        )
    order = "by name" if head.tie else "in the heap"
    return f"`{second.key}` has the same priority and timestamp but comes later {order}"


def _format_span(us: int) -> str:
    if us < _MILLI_US:
        return f"{us} µs"
    return f"{us // _MILLI_US} ms" if us < SECOND_US else age(us)
