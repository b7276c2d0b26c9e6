"""Each attempt of a demo's run, with what `podium explain` says of its pod just before it."""

import json
from contextlib import suppress
from io import StringIO
from typing import Any

from django.core.management import call_command

from scheduler import services
from scheduler.models import Cluster
from scheduler.selectors.cycles import CycleRecord, cycle_records
from scheduler.services.loading.imports import DEMOS


def run_demo(name: str) -> list[CycleRecord]:
    cluster = DEMOS[name]()
    assert not all(services.take_step(cluster.pk) for _ in range(200))
    cluster.refresh_from_db()
    return cycle_records(
        cluster.pk, cluster.events.filter(kind="CycleStarted").values_list("cycle", flat=True), cluster.seq
    )


def explain_attempt(name: str, record: CycleRecord) -> dict[str, Any]:
    branch = services.cluster_branch(Cluster.objects.get(name=name).pk, record.popped_seq - 1)
    output = StringIO()
    with suppress(SystemExit):  # a pod that fits no node
        arguments = ["--cluster", branch.name, "--pod", record.pod, "--sample", "-o", "json"]
        call_command("explain", *arguments, stdout=output, stderr=StringIO())
    return dict(json.loads(output.getvalue()))
