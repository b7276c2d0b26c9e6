"""`manage.py export_cluster NAME`: the cluster's objects as one Kubernetes List on standard output."""

import os
import sys
from argparse import ArgumentParser
from collections.abc import Iterator
from typing import Any

from django.core.management.base import CommandError

from config.private_files import restrict_output
from scheduler.management.output import PodiumCommand
from scheduler.management.running import cluster_named
from scheduler.manifests.exports.export import cluster_objects
from scheduler.manifests.exports.list_writer import write_json, write_yaml
from scheduler.models import Cluster
from scheduler.services.accounts.ownership import has_values_to_mask
from scheduler.services.resources.coverage import describe_left_out, load_record
from scheduler.services.writing.past import objects_at

EXAMPLE = "Example: %(prog)s demo --at 120 > demo-event-120.yaml"


class Command(PodiumCommand):
    help = f"Print all objects of a cluster as a Kubernetes List in YAML or JSON. {EXAMPLE}"

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("name", help="cluster name")
        parser.add_argument("-o", "--output", choices=("yaml", "json"), default="yaml")
        parser.add_argument("--at", type=int, metavar="SEQ", help="export the state at this event (default: latest)")

    def handle(self, *args: Any, **options: Any) -> None:
        cluster = cluster_named(options["name"])
        objects, record = _objects(cluster, options["at"]), load_record(cluster, options["at"] or cluster.seq)
        if has_values_to_mask(cluster):
            restrict_output(self.stdout.file)
        if warning := describe_left_out(record):
            self.stderr.write(f"warning: {warning}")
        write = write_json if options["output"] == "json" else write_yaml
        try:
            write(objects, self.stdout.file, record)
            self.stdout.flush()
        except BrokenPipeError:  # the reader has seen enough
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _objects(cluster: Cluster, at: int | None) -> Iterator[dict[str, Any]]:
    if at is None:
        return cluster_objects(cluster)
    if not 0 < at <= cluster.seq:
        raise CommandError(f"Event {at} not found in {cluster.name}: expected 1 to {cluster.seq}.")
    return objects_at(cluster.pk, at)
