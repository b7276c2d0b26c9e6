"""The Job controller, which runs pods until enough of them succeed. Source: v1.34.1 pkg/controller/job."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from scheduler.engine.workloads.actions import PodCreation, PodDeletion, ReconcileActions
from scheduler.engine.workloads.amounts import BURST
from scheduler.engine.workloads.deletion_order import in_deletion_order
from scheduler.engine.workloads.owned import OwnedPod, as_owned_pods


def plan_job(
    spec: dict[str, Any],
    pods: Iterable[OwnedPod],
    succeeded: int,
    now_us: int,
    *,
    awaits_stops: bool = False,
    backoff_us: int = 0,
) -> ReconcileActions:
    """Decide which pods a Job creates and deletes, and compute its status.

    `succeeded` is the number of pods that have completed. Without `completions`, no pod is
    created after the first success. With `awaits_stops`, a Terminating pod is not replaced yet. No pod is created
    for `backoff_us`.
    """
    given = as_owned_pods(pods)
    active = len(given.active)
    wanted = 0 if spec.get("suspend") else count_wanted_pods(spec, active, succeeded)
    missing = wanted - active
    surplus = in_deletion_order(given.active.values(), now_us, -missing) if missing < 0 else []
    status: dict[str, int | str] = {"active": active, "ready": given.ready, "succeeded": succeeded}
    if awaits_stops:
        missing -= len(given.list_terminating())
    if backoff_us and missing > 0:
        return ReconcileActions(status=status, again_us=backoff_us)
    return ReconcileActions(
        (PodCreation(),) * max(min(missing, BURST), 0),
        tuple(PodDeletion(pod.name, "scaled down") for pod in surplus),
        status,
    )


def count_wanted_pods(spec: dict[str, Any], active: int, succeeded: int) -> int:
    parallelism: int = 1 if spec.get("parallelism") is None else spec["parallelism"]
    completions: int | None = spec.get("completions")
    if completions is None and spec.get("parallelism") is None:
        completions = 1
    if completions is None:
        return min(active, parallelism) if succeeded else parallelism
    return max(min(parallelism, completions - succeeded), 0)
