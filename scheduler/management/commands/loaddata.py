"""Django's `loaddata`, which here also refuses a fixture that would set a cluster's tables apart from its log."""

from collections.abc import Sequence
from typing import Any

from django.core.management.base import CommandError
from django.core.management.commands import loaddata

from config.installation import PROGRAM
from scheduler import store
from scheduler.engine.errors import PodiumError
from scheduler.management.output import PodiumCommand
from scheduler.models import Cluster, Event
from scheduler.models.transactions import record_pending_write
from scheduler.models.writes import DerivedModel, is_loading_fixtures
from scheduler.services.writing.projection import differences


class Command(PodiumCommand, loaddata.Command):
    def loaddata(self, fixture_labels: Sequence[str]) -> None:
        self._last_loaded_seqs: dict[int, int] = {}  # by the ID of each affected cluster; 0 without events
        token = is_loading_fixtures.set(True)
        try:
            super().loaddata(fixture_labels)
        finally:
            is_loading_fixtures.reset(token)
        record_pending_write()
        for cluster in Cluster.objects.filter(pk__in=self._last_loaded_seqs):
            store.forget(cluster.pk)
            self._check_cluster(cluster)

    def save_obj(self, obj: Any) -> bool:
        row = obj.object
        cluster_ids = [row.cluster_id] if isinstance(row, DerivedModel | Event) else []  # type: ignore[union-attr]
        if cluster_ids:  # it may overwrite a row of another cluster
            cluster_ids += type(row)._base_manager.filter(pk=row.pk).order_by().values_list("cluster_id", flat=True)
        if not super().save_obj(obj):
            return False
        for cluster_id in [row.pk] if isinstance(row, Cluster) else cluster_ids:
            self._last_loaded_seqs.setdefault(cluster_id, 0)
        if isinstance(row, Event):
            self._last_loaded_seqs[row.cluster_id] = max(self._last_loaded_seqs[row.cluster_id], row.seq)
        return True

    def _check_cluster(self, cluster: Cluster) -> None:
        """Only warn of a cluster that came with its log: it was dumped as it was, and `rebuild` repairs it."""
        try:
            faults = differences(cluster.pk)
        except (LookupError, PodiumError) as error:
            raise CommandError(f"Nothing was loaded: the log of {cluster} would not replay. {error}") from None
        if not faults:
            return
        has_logs = any(self._last_loaded_seqs.values())
        if has_logs and self._last_loaded_seqs[cluster.pk] == store.find_last_seq(cluster.pk):
            self.stderr.write(f"warning: {cluster} differs from its log. Run: {PROGRAM} rebuild {cluster}")
            return
        raise CommandError(
            f"Nothing was loaded: {cluster} would differ from its log ({faults[0]}). "
            f"Load a whole dump into an empty database, or use the models' create() or `{PROGRAM} import-cluster`."
        )
