"""Helpers for commands: look up a cluster by name, and wait for its simulation run to end."""

import os
import socket
import time
from collections.abc import Callable

from django.core.management.base import CommandError

from scheduler import execution
from scheduler.models import Cluster
from scheduler.runner import lease
from scheduler.runner.run import Run
from scheduler.services import Busy
from scheduler.services.writing.write_failures import correct_run_state

SHOWN = 20
POLL_SECONDS = 0.2


def cluster_named(name: str) -> Cluster:
    """Return the cluster with this name, or raise a `CommandError` that lists the available clusters."""
    found = Cluster.objects.filter(name=name).first()
    if found is None:
        names = ", ".join(Cluster.objects.values_list("name", flat=True)[:SHOWN]) or "none"
        raise CommandError(f'Cluster "{name}" not found. Available clusters: {names}.')
    return found


def wait_until_paused(cluster_id: int, look: Callable[[Cluster], None] = lambda cluster: None) -> Cluster:
    """Wait until the cluster's run ends, and return the cluster. If no runner is alive, advance
    the run in this process.
    """
    holder, run = f"{socket.gethostname()[:32]}:{os.getpid()}:command", None
    try:
        while True:
            if run is None and not execution.alive("runner") and lease.take(cluster_id, holder):
                run = Run(cluster_id, holder)
            if run is not None and not (run.keep_lease() and _advanced(run)):
                run.end()
                run = None
            cluster = correct_run_state(Cluster.objects.get(pk=cluster_id))
            if cluster.wanted == Cluster.Wanted.PAUSED:
                return cluster
            look(cluster)
            time.sleep(POLL_SECONDS if run is None else run.seconds_to_sleep())
    finally:
        if run is not None:
            run.end()


def _advanced(run: Run) -> bool:
    try:
        return run.advance()
    except Busy:
        return True  # others write a lot at this moment; the next slice is ours
