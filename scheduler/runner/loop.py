"""The runner's loop: take what wants to run, give each its slice, sleep until the next thing is due."""

import logging
import os
import secrets
import socket
import threading
from collections import Counter
from contextlib import suppress

from django.db import DatabaseError, InterfaceError, close_old_connections, connection

from scheduler.engine.errors import Refused
from scheduler.execution import pacemaker
from scheduler.execution.doorbell import Doorbell
from scheduler.execution.presence import Presence
from scheduler.models import Cluster
from scheduler.runner import lease
from scheduler.runner.run import LONGEST_SLEEP_SECONDS, Run
from scheduler.services import Busy, run_pause, write_failures
from scheduler.services.news import publish

log = logging.getLogger(__name__)
DATABASE_PAUSE_SECONDS = 1.0
DATABASE_ATTEMPTS = 3  # consecutive failures that stop a run


class Runner:
    """Several may run, on any machine: leases keep them apart. `stop` ends the loop after the current slice."""

    def __init__(self, stop: threading.Event | None = None) -> None:
        self.holder = f"{socket.gethostname()[:32]}:{os.getpid()}:{secrets.token_hex(4)}"
        self.stop = stop or threading.Event()
        self._runs: dict[int, Run] = {}
        self._failures: Counter[int] = Counter()
        self._doorbell = Doorbell()

    def run(self) -> None:
        presence = Presence("runner").start()
        try:
            while not self.stop.is_set():
                self.turn()
                if self._doorbell.wait(self.seconds_to_sleep()):
                    for run in self._runs.values():
                        run.wake()
        finally:
            presence.stop()
            self._doorbell.close()
            self._let_all_go()

    def turn(self) -> None:
        """One round. A database that is busy or away costs a pause, never the process."""
        try:
            cluster_ids = sorted({*lease.wanting(self.holder), *self._runs, *self._failures})
        except (DatabaseError, InterfaceError) as error:
            self._back_off(error)
            return
        for cluster_id in cluster_ids:
            try:
                if not self.stop.is_set():
                    self._drive_cluster(cluster_id)
            except (DatabaseError, InterfaceError) as error:
                self._failures[cluster_id] += 1
                self._back_off(error)

    def _back_off(self, error: Exception) -> None:
        log.warning("Database error (%s); trying again.", str(error).strip() or type(error).__name__)
        close_old_connections()
        self.stop.wait(DATABASE_PAUSE_SECONDS)

    def seconds_to_sleep(self) -> float:
        """Until the next run has something due. A second at most, since a ring may be missed."""
        return min((run.seconds_to_sleep() for run in self._runs.values()), default=LONGEST_SLEEP_SECONDS)

    def _drive_cluster(self, cluster_id: int) -> None:
        if self._failures[cluster_id] >= DATABASE_ATTEMPTS:
            self._stop_failed_run(cluster_id)
        else:
            if cluster_id not in self._runs and lease.take(cluster_id, self.holder):
                self._runs[cluster_id] = Run(cluster_id, self.holder)
            if run := self._runs.get(cluster_id):
                if run.seconds_to_sleep() > 0:
                    return
                self._advance(run)
        del self._failures[cluster_id]

    def _stop_failed_run(self, cluster_id: int) -> None:
        """Announce the stop through Redis, then save it. Repeated every turn until the database accepts it."""
        self._runs.pop(cluster_id, None)
        pacemaker.stop(cluster_id)
        if cluster := Cluster.objects.filter(pk=cluster_id).only("seq").first():
            write_failures.record_failure(cluster_id, cluster.seq)
            write_failures.mark_stopped(cluster_id)
            publish(cluster_id, cluster.seq)
            with suppress(Cluster.DoesNotExist):
                run_pause(cluster_id, write_failures.STOP_REASON)
            lease.release(cluster_id, self.holder)

    def _advance(self, run: Run) -> None:
        try:
            going_on = run.keep_lease() and run.advance()
        except Busy:
            return  # others write a lot at this moment; the next round is ours
        except Cluster.DoesNotExist:
            going_on = False
        except Refused as fault:
            run_pause(run.cluster_id, str(fault))
            going_on = False
        except (DatabaseError, InterfaceError):
            raise
        except Exception as fault:
            # The same state would fail the same way for ever: stop this run, say why, and keep the others going.
            log.exception("Cluster %s cannot continue.", run.cluster_id)
            run_pause(run.cluster_id, f"Stopped by an internal error: {type(fault).__name__}: {fault}")
            going_on = False
        if not going_on:
            self._let_go(run)

    def _let_go(self, run: Run) -> None:
        del self._runs[run.cluster_id]
        run.end()

    def _let_all_go(self) -> None:
        try:
            for run in list(self._runs.values()):
                self._let_go(run)
        except (DatabaseError, InterfaceError) as fault:
            log.warning("Could not release leases (%s); they will expire.", fault)
        finally:
            connection.close()
