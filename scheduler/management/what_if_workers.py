"""Runs the low-priority processes that serve the what-if queue, separately from those that compute scores."""

import logging
import os
import threading
import time

from celery.signals import worker_ready
from django.db import DatabaseError, connections

from config.installation import build_command
from scheduler.execution import presence
from scheduler.management.supervisor import Child, Supervisor
from scheduler.services.analyses import what_if_tasks

log = logging.getLogger(__name__)

POLL_SECONDS, SWEEP_SECONDS = 0.25, 5.0
NICENESS = 10


class WhatIfWorkers:
    """Starts up to `limit` processes when there is work for them, restarts them, and looks for lost tasks."""

    def __init__(self, name: str, limit: int) -> None:
        self._name, self._limit = name, limit
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._tend, daemon=True, name="what-if-workers")

    def start(self, **_: object) -> None:
        if self._limit:
            self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        if self._thread.is_alive():
            self._thread.join()

    def _tend(self) -> None:
        supervisor, swept = Supervisor(log.warning), time.monotonic()
        heartbeat = presence.Presence(what_if_tasks.ROLE).start()
        while not self._stopping.wait(POLL_SECONDS):
            started = len(supervisor.children)
            if started < self._limit and what_if_tasks.count_queued() > started:
                name = f"{self._name}-what-if-{started + 1}"
                supervisor.start(Child(name, build_command("worker", "--serve-what-if", f"--name={name}")))
            supervisor.tend()
            if time.monotonic() - swept > SWEEP_SECONDS:
                swept = time.monotonic()
                _sweep()
        heartbeat.stop()
        for process in filter(None, (child.process for child in supervisor.children)):
            process.kill()  # a task may take minutes, and is sent again
        supervisor.stop()


def _sweep() -> None:
    try:
        what_if_tasks.restart_all_lost_tasks()
    except DatabaseError as error:  # also before the first migration
        log.info("Cannot look for lost what-if tasks: %s", error)
    finally:
        connections.close_all()


def prepare_process() -> list[str]:
    """Make this process one that serves the what-if queue only, and return the options for Celery."""
    os.nice(NICENESS)
    worker_ready.disconnect(presence.announce_worker)  # steps must not count on this process
    return ["--pool=solo", f"--queues={what_if_tasks.QUEUE}"]
