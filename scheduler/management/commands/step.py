"""`manage.py step CLUSTER`: advance a cluster by one cycle, phase or event, or as the dashboard's Step does."""

from argparse import ArgumentParser
from typing import Any

from django.core.management.base import CommandError

from scheduler.engine.formatting import strip_markup
from scheduler.management.output import PodiumCommand
from scheduler.management.running import cluster_named
from scheduler.management.version_option import add_version_option, warn_if_unsupported
from scheduler.models import Cluster
from scheduler.selectors.history import Position
from scheduler.selectors.steps import describe_steps
from scheduler.services import cycle_step, cycle_step_phase, event_step, take_step
from scheduler.services.resources.profiles import change_version


class Command(PodiumCommand):
    help = "Advance a cluster by one scheduling cycle, phase or event, or to the next visible change."
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("cluster", help="cluster name")
        add_version_option(parser, "the cluster's, which this option changes")
        parser.add_argument(
            "--by",
            choices=("cycle", "phase", "event", "next"),
            default="cycle",
            help="next: as the dashboard's Step (default: cycle)",
        )
        parser.add_argument("-n", "--count", type=int, default=1, metavar="N", help="times to advance (default 1)")

    def handle(self, *args: Any, **options: Any) -> None:
        if options["count"] < 1:
            raise CommandError(f"-n {options['count']}: must be at least 1.")
        cluster = cluster_named(options["cluster"])
        warn_if_unsupported(options["kube_version"])
        if options["kube_version"]:
            change_version(cluster.pk, options["kube_version"])
        for _ in range(options["count"]):
            if not (line := _step(cluster.pk, options["by"])):
                self.stdout.write("No more steps to run.")
                return
            self.stdout.write(line)


def _step(cluster_id: int, by: str) -> str:
    """Advance the cluster by one cycle, phase or event, and return a line describing it, or "" if
    there is nothing to do.
    """
    if by == "next":
        seq = take_step(cluster_id)
        return strip_markup(describe_steps(Cluster.objects.get(pk=cluster_id), Position(seq)).last) if seq else ""
    if by == "event":
        events = event_step(cluster_id).events
        return f"event {events[0].seq}: {events[0].kind}" if events else ""
    stepped = (cycle_step if by == "cycle" else cycle_step_phase)(cluster_id)
    if stepped is None:
        return ""
    if stepped.decision is None:
        return f"cycle {stepped.number}: {stepped.pod}: {stepped.phase}"
    ended = f"scheduled to {stepped.decision.node}" if stepped.decision.outcome == "bound" else stepped.decision.message
    return f"cycle {stepped.number}: {stepped.pod}: {ended}"
