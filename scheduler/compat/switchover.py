"""The what-if function that `engine.state.operator_pods` has replaced."""

from collections.abc import Collection, Iterable

from scheduler.engine.objects import Pod
from scheduler.engine.state import operator_pods
from scheduler.what_if.run import Run


def switch_primaries(run: Run, pods: Iterable[Pod], lost: Collection[str] = ()) -> list[str]:
    """Swap the role labels of each primary among these pods with a replica's, and return the assumptions made."""
    earlier = len(run.switchovers)
    operator_pods.switch_primaries(run.after, [pod for pod in pods if pod.key in run.after.pods], lost)
    run.flush()
    return run.switchovers[earlier:]
