"""The tables of revisions and pods that a UnitedDeployment's page had."""

from collections.abc import Iterable
from typing import Any

from dashboard.common.ages import render_age
from dashboard.uniteddeployments.presenters.status import shorten_revision
from scheduler.engine.controllers.united_deployments import stored_revisions
from scheduler.engine.objects import ObjectKey
from scheduler.engine.objects.uniteddeployment_status import Status
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.objects import owners_of
from scheduler.engine.uniteddeployment.state import ExistingSubset
from scheduler.engine.workloads.owned import OwnedPod

PODS = 200
UNITED_PODS = [
    {"state": "Ready"},
    {"state": "Pending", "queue": "active"},
    {"state": "Pending", "queue": "unschedulable", "is_reserved": True},
]


def list_revisions(simulation: Simulation, key: ObjectKey, status: Status) -> list[dict[str, Any]]:
    """Return table rows for the UnitedDeployment's stored revisions, newest first."""
    found = sorted(stored_revisions(simulation, key, owners_of(simulation)), key=lambda one: -one.number)
    return [
        {
            "number": one.number,
            "name": one.name,
            "is_current": one.name == status.current_revision,
            "is_updated": one.name == status.updated_revision,
        }
        for one in found
    ]


def list_pods(
    simulation: Simulation, namespace: str, subsets: Iterable[ExistingSubset], now_us: int
) -> list[dict[str, Any]]:
    """Return table rows for the first `PODS` pods, in subset order."""
    found = [(one, pod) for one in subsets for pod in one.pods]
    return [_build_pod_row(simulation, namespace, subset, pod, now_us) for subset, pod in found[:PODS]]


def _build_pod_row(
    simulation: Simulation, namespace: str, subset: ExistingSubset, pod: OwnedPod, now_us: int
) -> dict[str, Any]:
    queued = simulation.queued(f"{namespace}/{pod.name}")
    return {
        "name": pod.name,
        "subset": subset.name,
        "node": pod.node_name,
        "state": _format_pod_state(pod),
        "queue": queued.place if queued is not None else "",
        "revision": shorten_revision(pod.revision),
        "is_old": pod.revision != subset.revision,
        "is_reserved": pod.reserved == "true",
        "age": "" if pod.created_us is None else render_age(now_us, pod.created_us),
    }


def _format_pod_state(pod: OwnedPod) -> str:
    if pod.deleting:
        return "Terminating"
    if not pod.node_name:
        return "Pending"
    return "Ready" if pod.ready else "Not ready"
