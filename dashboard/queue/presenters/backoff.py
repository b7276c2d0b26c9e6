"""Words a pod's backoff: its attempt, the doubling that led to its length, and the flush that ends it."""

from dashboard.common.formatting import format_clock
from scheduler.engine.clock import SECOND_US
from scheduler.engine.events import Entry
from scheduler.engine.queue.backoff import Backoff
from scheduler.engine.queue.entry import QueuedPod
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.simulation.time import get_backoff_release_us

_MAX_LISTED = 5


def describe_backoff(simulation: Simulation, queued: QueuedPod) -> str:
    """Describe a pod in BackoffQ: "Attempt 3: 4s (1, 2, 4), released at 12.0s"."""
    entry = queued.entry
    text = f"Attempt {entry.attempts:,}"
    if entry.consecutive_errors:
        text += " (error)"
    if length := _describe_length(simulation, entry):
        text += f": {length}"
    release_us = get_backoff_release_us(simulation, queued)
    if release_us is None:
        return f"{text}, but the flush is off"
    return f"{text}, released at {_format_moment(release_us, simulation.start_us)}"


def _describe_length(simulation: Simulation, entry: Entry) -> str:
    """Return "4s (1, 2, 4)", or "" if the pod's expiry does not follow from its last failure and today's settings."""
    backoff = simulation.queue.backoff
    failures = entry.backoff_count if simulation.settings.behavior.is_classic else entry.failures
    length_us = backoff.duration_us(failures)
    end_us = entry.timestamp_us + length_us
    if not length_us or entry.backoff_expiry_us not in (end_us, end_us - end_us % SECOND_US):
        return ""
    length = f"{length_us // SECOND_US}s"
    return f"{length} ({_format_doubling(backoff, failures)})" if failures > 1 else length


def _format_doubling(backoff: Backoff, failures: int) -> str:
    lengths = []
    for failure in range(1, failures + 1):
        length_us = backoff.duration_us(failure)
        if length_us == backoff.max_us:
            lengths.append(f"max {length_us // SECOND_US}")
            break
        lengths.append(str(length_us // SECOND_US))
    if len(lengths) > _MAX_LISTED:
        lengths[2:-2] = ["…"]
    return ", ".join(lengths)


def _format_moment(at_us: int, start_us: int) -> str:
    """Format a time as seconds in the first minute, and from then on as the clock shows it."""
    milliseconds = (at_us - start_us) // 1000
    if milliseconds < 60_000:
        return f"{milliseconds / 1000}s"
    return format_clock(at_us, start_us).removesuffix(".000")
