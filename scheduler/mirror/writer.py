"""Write a mirror's received changes to the event log, committing the events and the watch positions together."""

import logging
import time
from collections.abc import Callable, Iterable, Sequence
from itertools import groupby, islice
from typing import Any

import msgspec
from django.db import DataError

from scheduler import store
from scheduler.engine.clock import SECOND_US
from scheduler.engine.errors import Invalid
from scheduler.engine.events import CoverageChanged, Event, GapObserved, NodeGroupsObserved, ProfileChanged
from scheduler.engine.notices import Coverage, CustomCoverage, ListStatus, Notice
from scheduler.engine.objects import ObjectKey, key_of
from scheduler.engine.objects.base import Manifest
from scheduler.engine.objects.kinds import get_kind, identify
from scheduler.engine.settings import NodeGroupSize, set_version
from scheduler.engine.simulation.autoscaler_inputs import MAX_NODE_GROUPS, merge_node_groups
from scheduler.engine.simulation.profile_changes import check_configuration
from scheduler.engine.simulation.simulation import Simulation
from scheduler.manifests.importing.item_shapes import about
from scheduler.manifests.importing.order import WAITING_POD, order_of
from scheduler.manifests.live.lists import REQUIRED
from scheduler.manifests.redaction import identify_redaction
from scheduler.mirror.inbox import BATCH_SIZE, Cursor, Listing, ObservedChange, Received
from scheduler.mirror.queues import infer_queue
from scheduler.mirror.recorder import Recorder
from scheduler.models.mirror import Mirror
from scheduler.services.resources.mirrors import save_progress
from scheduler.services.writing.commit import write_observed
from scheduler.services.writing.projection.tables import load_manifests

logger = logging.getLogger(__name__)
Update = tuple[ObjectKey, Manifest | None, float]
"""An object, its manifest (None if it is gone) and the Unix time at which that was seen."""

UNREADABLE_OBJECTS = "Podium cannot read these objects, so they are missing or out of date."
_REDACTION = "redaction"  # stored with the watch positions, which hold only under the same rules
_BAD_OBJECT = (Invalid, DataError, ArithmeticError, AttributeError, KeyError, TypeError, ValueError)


class Writer:
    """Writes batches of changes from a live cluster to its mirror's event log.

    `skipped` holds the keys of objects that could not be stored. Methods raise `Displaced`, `Busy` and database errors.
    """

    def __init__(self, mirror: Mirror, holder: str, check_stopping: Callable[[], None] = lambda: None) -> None:
        self.cluster_id, self._holder, self._check_stopping = mirror.pk, holder, check_stopping
        self.cursors: dict[str, Cursor] = {name: (path, version) for name, (path, version) in mirror.cursors.items()}
        if self.cursors.get(_REDACTION) != (rules := (identify_redaction(), "")):
            # List everything again: a Deployment would differ from its ReplicaSet if only one were redacted anew.
            self.cursors = {_REDACTION: rules}
        self.skipped: set[ObjectKey] = set()
        self._moved_us = 0
        with store.reading(self.cluster_id) as state:
            self.coverage = state.settings.get_coverage()

    def write(self, batch: Sequence[Received]) -> None:
        for are_listings, items in groupby(batch, lambda item: isinstance(item, Listing)):
            run = list(items)
            if not are_listings:
                updates = [(one.key, one.manifest, one.at) for one in run if isinstance(one, ObservedChange)]
                self._commit(updates, {one.resource.name: one.cursor for one in run})
            for listing in run:
                if isinstance(listing, Listing):
                    self._write_listing(listing)

    def mark_outage(self, since: float) -> None:
        def decide(recorder: Recorder) -> None:
            recorder.set_time(time.time())
            recorder.state.emit(GapObserved(int(since * SECOND_US)))

        self._append(decide, {}, self.cursors)

    def configure(self, version: str, configuration: dict[str, Any] | None = None) -> None:
        """Record the server's Kubernetes version and, unless None, a new scheduler configuration. Raises `Invalid`."""

        def decide(recorder: Recorder) -> None:
            state = recorder.state
            settings = set_version(state.settings, version, "the API server")
            wanted = state.configuration if configuration is None else configuration
            if (settings, wanted) != (state.settings, state.configuration):
                check_configuration(wanted, msgspec.to_builtins(settings))
                recorder.set_time(time.time())
                state.emit(ProfileChanged(wanted, msgspec.to_builtins(settings)))
                for pod in [pod for pod in state.pods.values() if not pod.node_name]:
                    infer_queue(state, pod)

        self._append(decide, {}, self.cursors)

    def record_coverage(
        self,
        outcomes: dict[str, ListStatus | None],
        custom: CustomCoverage | None = None,
        notices: tuple[Notice, ...] = (),
    ) -> None:
        """Log which lists and objects the mirror lacks, if that changed. None keeps a list's recorded outcome."""
        lists = {name: outcome or self.coverage.lists.get(name, "pending") for name, outcome in outcomes.items()}
        names = sorted(about(key) for key in self.skipped if get_kind(key[0]).is_stored)
        skipped = Notice(UNREADABLE_OBJECTS, len(names), tuple(names[:10]), "unreadable-objects", is_omission=True)
        coverage = Coverage(lists, (*notices, skipped) if names else notices, custom=custom)

        def decide(recorder: Recorder) -> None:
            recorder.set_time(time.time())
            recorder.state.emit(CoverageChanged(msgspec.to_builtins(coverage)))

        if coverage != self.coverage:
            self._append(decide, {}, self.cursors)
            self.coverage = coverage

    def record_node_groups(self, reported: Sequence[NodeGroupSize]) -> None:
        """Log the groups in cluster-autoscaler's status, if they changed. Sizes that a user declared stay."""

        def merge(state: Simulation) -> list[NodeGroupSize]:
            known = state.settings.get_autoscaling().node_groups
            declared = (msgspec.structs.replace(group, failure="") for group in known if not group.source)
            return list(merge_node_groups(declared, reported)[:MAX_NODE_GROUPS])

        def decide(recorder: Recorder) -> None:
            recorder.set_time(time.time())
            recorder.state.emit(NodeGroupsObserved(msgspec.to_builtins(merge(recorder.state))))

        with store.reading(self.cluster_id) as state:
            has_changed = set(merge(state)) != set(state.settings.get_autoscaling().node_groups)
        if has_changed:
            self._append(decide, {}, self.cursors)

    def _write_listing(self, listing: Listing) -> None:
        """Store the differences between a full list of a resource and the mirror, in batches.

        The watch position is saved only after the last batch, so a crash before then causes a relist.
        """
        name, kind = listing.resource.name, listing.resource.kind.name
        has_gap = listing.since is not None and kind != "Event"
        gap = GapObserved(int((listing.since or 0) * SECOND_US), name) if has_gap else None
        updates = iter(self._list_updates(kind, listing))
        while chunk := list(islice(updates, BATCH_SIZE)):
            self._check_stopping()
            gap = self._commit(chunk, {name: None}, gap, in_gap=True, marks_gap=name in REQUIRED)
        self._commit([], {name: listing.cursor}, gap, marks_gap=name in REQUIRED)

    def _list_updates(self, kind: str, listing: Listing) -> Iterable[Update]:
        """Yield an update for each listed object and a deletion for each stored object that is no longer listed.

        Pending pods come last, oldest first, so that their failures are explained against the complete cluster.
        """
        with store.reading(self.cluster_id) as state:
            gone = {identify(kind, one) for one in state.objects(kind)}
        gone |= {key for key in self.skipped if key[0] == kind}
        pending: list[tuple[tuple[int, int], bytes]] = []
        for manifest in listing.manifests:
            key, order = key_of(kind, manifest), order_of(manifest)
            gone.discard(key)
            if order[0] == WAITING_POD:
                pending.append((order, msgspec.json.encode(manifest)))
            else:
                yield key, manifest, listing.at
        yield from ((key, None, listing.at) for key in sorted(gone))
        for _, text in sorted(pending, key=lambda one: one[0]):
            manifest = msgspec.json.decode(text)
            yield key_of(kind, manifest), manifest, listing.at

    def _commit(
        self,
        updates: Sequence[Update],
        cursors: dict[str, Cursor | None],
        gap: GapObserved | None = None,
        *,
        in_gap: bool = False,
        marks_gap: bool = False,
    ) -> GapObserved | None:
        """Commit the updates and watch positions. Return `gap` if it has not been logged yet, otherwise None.

        If an object cannot be stored, the batch is bisected so that only that object is skipped.
        """

        def decide(recorder: Recorder) -> None:
            recorder.gap = gap
            recorder.set_time(updates[0][2] if updates else time.time() if gap and marks_gap else 0)
            if marks_gap:
                recorder.mark_gap()
            for key, manifest, at in updates:
                recorder.set_time(at)
                recorder.record(key, manifest, in_gap=in_gap)

        position = {name: cursor for name, cursor in (self.cursors | cursors).items() if cursor}
        stored = load_manifests(self.cluster_id, {key for key, _, _ in updates})
        try:
            gap = self._append(decide, stored, position).gap
        except _BAD_OBJECT as error:
            if not updates:
                raise
            if len(updates) == 1:
                logger.warning("Skipped %s, which cannot be stored (%s).", about(updates[0][0]), type(error).__name__)
                self.skipped.add(updates[0][0])
                return self._commit([], cursors, gap)
            # The cursors of a half are not known here, so a crash between the two leads to a list.
            half = len(updates) // 2
            gap = self._commit(updates[:half], dict.fromkeys(cursors), gap, in_gap=in_gap, marks_gap=marks_gap)
            return self._commit(updates[half:], cursors, gap, in_gap=in_gap, marks_gap=marks_gap)
        self.skipped.difference_update(key for key, _, _ in updates)
        return gap

    def _append(
        self, decide: Callable[[Recorder], None], stored: dict[ObjectKey, Manifest], cursors: dict[str, Cursor]
    ) -> Recorder:
        recorders: list[Recorder] = []

        def emit_events(state: Simulation) -> list[Event]:
            recorders.append(Recorder(state, stored, self._moved_us))
            try:
                decide(recorders[0])
            finally:
                state.clock.now_us = state.recorded_us  # a change that stored nothing leaves no trace
            return state.take_emitted()

        write_observed(
            self.cluster_id, emit_events, lambda: save_progress(self.cluster_id, self._holder, cursors=cursors)
        )
        self.cursors, self._moved_us = cursors, recorders[0].moved_us
        return recorders[0]
