"""The virtual time that a page displays.

A page of a past event displays that event's time. Otherwise the clock may be ahead of the latest event, because time
also passes between events in a mirror or in a run at a set speed.
"""

from scheduler.engine.clock import SECOND_US
from scheduler.execution import live_clock
from scheduler.models import Cluster


def present_us(cluster: Cluster, now_us: int) -> int:
    """Return the cluster's current virtual time in µs, which can be later than `now_us`, its latest event's time."""
    return read_clock(cluster, now_us)[0]


def read_clock(cluster: Cluster, now_us: int) -> tuple[int, float]:
    """Return the cluster's current virtual time in µs and its clock rate in virtual seconds per real second.

    `now_us` is the latest event's time. The rate is the run's speed, or higher while a slow-motion run waits for a
    timer or a live run hurries. A paused cluster and a view of the past get that speed too, and not 0.
    """
    if not cluster.start_us and not hasattr(cluster, "at") and hasattr(cluster, "mirror") and cluster.mirror.synced:
        return max(now_us, int(cluster.mirror.synced.timestamp() * SECOND_US)), cluster.speed
    if cluster.wanted != Cluster.Wanted.RUNNING or hasattr(cluster, "at"):
        return now_us, cluster.current_speed
    beat = live_clock.read_clock(cluster.pk)
    return (max(now_us, beat.present_us()), beat.rate) if beat else (now_us, cluster.current_speed)


def sync_clock(cluster: Cluster) -> Cluster:
    """Set `cluster.now_us` to the current virtual time and return the cluster, which must not be saved afterwards.

    Only the first call changes it, so that every age on a page agrees with the clock in the page's header.
    """
    if not hasattr(cluster, "head_us"):
        cluster.head_us = cluster.now_us  # type: ignore[attr-defined]
        cluster.now_us, cluster.rate = read_clock(cluster, cluster.now_us)  # type: ignore[attr-defined]
    return cluster
