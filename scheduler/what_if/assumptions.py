"""What a run on a copy takes for granted, where Run on the board would do otherwise."""

from msgspec import Struct


class Assumptions(Struct, frozen=True, kw_only=True):
    """Each is off by default, so that a run without any does what Run does.

    `stops_pods_at_once`: no pod takes its grace period.
    `keeps_pods_running`: no pod ends by itself, so that no answer relies on the room that it would free.
    `stands_in`: the run copies each pod that an unknown controller has lost, starts pods on absent nodes, and
    keeps the security defaults that deleted pods have shown. The assessment doubts the first two.
    `retries_at_end`: the scenario and the queue's periodic retries are not awaited. Pods are retried once all is quiet.
    `reads_sensitive_values`: admission rules may read them, unless the run's events are stored.
    """

    stops_pods_at_once: bool = False
    keeps_pods_running: bool = False
    stands_in: bool = False
    retries_at_end: bool = False
    reads_sensitive_values: bool = False


AS_RUN = Assumptions()
WHAT_IF = Assumptions(
    stops_pods_at_once=True, keeps_pods_running=True, stands_in=True, retries_at_end=True, reads_sensitive_values=True
)
