"""Deprecated: the workloads that have yet to create pods. The status line says what is next."""

from typing import NamedTuple

import msgspec
from django.urls import reverse

from scheduler import store
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.owners import MANAGED, controller_of
from scheduler.models import Cluster

UNITED = "UnitedDeployment"


class PendingWorkload(NamedTuple):
    """A workload that has not created its pods yet. `href` is the URL of its page, or "" if its kind has no page."""

    name: str
    pods: int
    href: str


def list_pending_workloads(cluster: Cluster) -> list[PendingWorkload]:
    """Return the workloads that will create pods, or [] if controllers are disabled or the cluster already has pods."""
    with store.reading(cluster.pk, cluster.seq) as simulation:
        if simulation.pods or not simulation.settings.controllers:
            return []
        return _find_pending_workloads(simulation, cluster.name)


def _find_pending_workloads(simulation: Simulation, cluster: str) -> list[PendingWorkload]:
    found = []
    for kind in MANAGED:
        for one in simulation.cluster.objects.get(kind, {}).values():
            spec = msgspec.to_builtins(one).get("spec") or {}
            pods = spec.get("replicas")
            if controller_of(one) is None and isinstance(pods, int) and pods > 0:
                namespace = one.namespace or "default"
                href = reverse("uniteddeployment", args=(cluster, namespace, one.name)) if kind == UNITED else ""
                found.append(PendingWorkload(f"{namespace}/{one.name}", pods, href))
    return found
