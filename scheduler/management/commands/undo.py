"""`manage.py undo CLUSTER`: undo the last action, or restore the cluster's state at an earlier event."""

from argparse import ArgumentParser
from typing import Any

from scheduler.engine.formatting import count
from scheduler.management.output import PodiumCommand
from scheduler.management.running import cluster_named
from scheduler.models import Cluster
from scheduler.services import cluster_reset, undo, undoable
from scheduler.services.resources.clusters import check_reset_target
from scheduler.services.writing.commit import check_writable


class Command(PodiumCommand):
    help = "Undo the last action: a cycle, an edit, a kubectl or Helm command, or a queue flush. The event log is kept."
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("cluster", help="cluster name")
        parser.add_argument("--to", type=int, metavar="SEQ", help="restore the state at this event instead")
        parser.add_argument("--dry-run", action="store_true", help="only print what would be undone")

    def handle(self, *args: Any, **options: Any) -> None:
        cluster = cluster_named(options["cluster"])
        self.stdout.write(_run_undo(cluster, options["to"], options["dry_run"]))


def _run_undo(cluster: Cluster, to_seq: int | None, dry_run: bool) -> str:
    check_writable(cluster.pk)
    if dry_run and to_seq is not None:
        check_reset_target(to_seq, cluster.seq)
        return f"Would restore the cluster to event {to_seq}, {count(cluster.seq - to_seq, 'event')} before the latest."
    if dry_run:
        found = undoable(cluster.pk)
        return f"Would undo {found.text}, back to event {found.to_seq}."
    if to_seq is not None:
        cluster_reset(cluster.pk, to_seq)
        return f"Restored the cluster to event {to_seq}."
    found, _ = undo(cluster.pk)
    return f"Undone: {found.text}. Restored the cluster to event {found.to_seq}."
