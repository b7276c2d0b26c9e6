"""A mirror's session with the API server: start the watches, store what they receive, and report the sync status."""

import logging
import threading
import time
from datetime import UTC, datetime
from typing import Any

from django.db import DatabaseError, connection

from scheduler import store
from scheduler.engine.clock import SECOND_US
from scheduler.engine.errors import PodiumError
from scheduler.engine.notices import NOT_CHECKED, Notice
from scheduler.manifests.live.lists import REQUIRED, list_resources
from scheduler.mirror.custom_streams import CustomStreams
from scheduler.mirror.inbox import Inbox
from scheduler.mirror.source import Source
from scheduler.mirror.streams import Stream
from scheduler.mirror.writer import Writer
from scheduler.models.mirror import STALE_AFTER, Mirror
from scheduler.services.loading.retention import limit_history, prune_history
from scheduler.services.resources.mirrors import begin_history, save_progress

TICK_SECONDS = 0.1
SETTLE_SECONDS = 0.05  # how long a change waits for earlier ones on other connections
RECONNECT_SECONDS = 2.5  # replaces SETTLE_SECONDS while a stream is reconnecting
REPORT_SECONDS = 1.0
SCAN_SECONDS = 10.0  # between searches for the custom kinds that objects refer to
CUSTOM_WAIT_SECONDS = 3.0  # how long a new mirror's first sync waits for custom resources
PRUNE_SECONDS = 3600.0
_MEASURE_SECONDS = 10.0
_PRUNER_WAIT_SECONDS = 3.0  # a longer pruning is one transaction, which the exit rolls back
logger = logging.getLogger(__name__)


class Session:
    def __init__(self, mirror: Mirror, holder: str, source: Source) -> None:
        self._mirror, self._holder, self._source = mirror, holder, source
        self._name = mirror.cluster.name
        self._pruner = threading.Thread(target=self._keep_pruning, name="_keep_pruning", daemon=True)
        self._inbox, self._writer = Inbox(), Writer(mirror, holder, source.check_stopping)
        self._synced = mirror.synced.timestamp() if mirror.synced else None
        self._streams = [
            Stream(source, self._inbox, resource, self._writer.cursors.get(resource.name), self._synced)
            for resource in list_resources()
            if not resource.kind.is_sample
        ]
        self._custom = CustomStreams(source, self._inbox)
        self._version, self._lag = "", 0.0
        self._reported = self._reconnected = self._scanned = 0.0
        self._outage_since = None if self.has_synced else self._synced

    def start(self, configuration: dict[str, Any] | None) -> None:
        """Apply the scheduler configuration, if given, and start the watch, probe and pruning threads.

        Raises `Invalid` if the configuration is not valid for the server's version.
        """
        self._version = self._source.version
        self._writer.configure(self._version, configuration)
        self._source.read_node_groups()
        polls = self._source.keep_probing, self._source.keep_reading_node_groups
        for target in (*polls, self._custom.keep_selecting):
            threading.Thread(target=target, name=target.__name__, daemon=True).start()
        for stream in self._streams:
            stream.start()
        self._pruner.start()

    def wait_for_pruning(self) -> None:
        """Once the source is stopping, give the only other thread that uses the database time to end."""
        if self._pruner.is_alive():
            self._pruner.join(_PRUNER_WAIT_SECONDS)

    def advance(self) -> bool:
        """Store one batch of received changes and save the sync status if due. Return
        whether more are likely waiting.
        """
        now = time.time()
        contact = self._get_contact(now)
        if contact is not None and now - contact > STALE_AFTER.total_seconds():
            self._outage_since = self._outage_since or contact
        batch = self._inbox.take(now - self._get_delay(now))
        if self._outage_since and contact and now - contact < STALE_AFTER.total_seconds():
            self._writer.mark_outage(self._outage_since)
            self._outage_since = None
        if batch:
            self._writer.write(batch)
            self._lag = max(self._lag, time.time() - min(item.at for item in batch))
        if self._source.version != self._version:
            self._version = self._source.version
            self._writer.configure(self._version)
        if now - self._reported >= REPORT_SECONDS or self._synced is None:
            self._report()
        return len(batch) > 100

    def _get_contact(self, now: float) -> float | None:
        """Return the last Unix time at which all resources were being watched, or None if they never were."""
        times = [stream.get_contact(now) for stream in self._streams]
        return None if None in times else min(self._source.contact, *filter(None, times))

    def _get_delay(self, now: float) -> float:
        waiting = [stream for stream in self._streams if not stream.is_current]
        if self._synced is None and any(one.resource.name in REQUIRED and not one.error for one in waiting):
            return now  # the first list is stored in order
        if waiting:
            self._reconnected = now
            return RECONNECT_SECONDS
        return RECONNECT_SECONDS if now - self._reconnected < 2 * TICK_SECONDS else SETTLE_SECONDS

    def _report(self) -> None:
        now = self._reported = time.time()
        contact, oldest = self._get_contact(now), self._inbox.get_oldest_time()
        outcomes = {stream.resource.name: stream.outcome for stream in self._streams}
        has_listing = self._inbox.has_listing()  # a list counts as read only once it is stored
        if has_listing:
            outcomes = {name: None if outcome == "read" else outcome for name, outcome in outcomes.items()}
        custom = self._custom.build_coverage(self._writer.coverage.custom)
        groups, notices = self._source.group_status
        self._writer.record_coverage(outcomes, custom, notices)
        if groups is not None:
            self._writer.record_node_groups(groups)
        has_objects = contact is not None and (self._synced is not None or not has_listing)
        if has_objects and now - self._scanned >= SCAN_SECONDS:
            self._scanned = now
            with store.reading(self._mirror.pk) as state:
                self._custom.scan(state)
        awaits_custom = self._synced is None and custom.is_pending and now - self._scanned < CUSTOM_WAIT_SECONDS
        if contact is not None and has_objects and not awaits_custom:
            if self._synced is None:
                begin_history(self._mirror.pk)
            self._synced = max(self._synced or 0, min(contact, oldest or now))
        save_progress(
            self._mirror.pk,
            self._holder,
            synced=None if self._synced is None else datetime.fromtimestamp(self._synced, UTC),
            lag_seconds=max(self._lag, now - (oldest or now)),
            error=self.get_error(),
            warnings=[str(notice) for notice in self._list_notices() if notice.code != NOT_CHECKED],
        )
        self._lag = 0.0

    @property
    def has_synced(self) -> bool:
        return self._synced is not None and time.time() - self._synced < STALE_AFTER.total_seconds()

    def get_error(self) -> str:
        return self._source.error or next((stream.error for stream in self._streams if stream.error), "")

    def list_warnings(self) -> list[str]:
        return list(map(str, self._list_notices()))

    def _list_notices(self) -> list[Notice]:
        """Return warnings about data missing from the mirror, except for lists still
        loading, which show as staleness.
        """
        return [notice for notice in self._writer.coverage.list_notices() if notice.code != "list-pending"]

    def _keep_pruning(self) -> None:
        """Delete history older than the retention period until stopped: hourly, or more often for a short retention.

        The limit in bytes is checked every few seconds. This runs in its own thread because pruning takes seconds.
        """
        pruned = measured = 0.0
        while not self._source.stopping.wait(REPORT_SECONDS):
            try:
                retention = Mirror.objects.values_list("retention", flat=True).get(pk=self._mirror.pk).total_seconds()
                if time.time() - pruned > min(PRUNE_SECONDS, retention / 10):
                    pruned = time.time()
                    prune_history(self._mirror.pk, int((pruned - retention) * SECOND_US))
                if time.time() - measured > _MEASURE_SECONDS and limit_history(self._mirror.pk):
                    measured = time.time()
            except Exception as error:  # the log of a mirror that is being deleted can end at any point
                connection.close()
                if self._is_deleted():
                    break
                is_expected = isinstance(error, DatabaseError | PodiumError | LookupError)
                logger.warning("Cannot prune the history of %s: %s", self._name, error, exc_info=not is_expected)
                measured = time.time()
        connection.close()

    def _is_deleted(self) -> bool:
        try:
            return not Mirror.objects.filter(pk=self._mirror.pk).exists()
        except DatabaseError:
            return False
