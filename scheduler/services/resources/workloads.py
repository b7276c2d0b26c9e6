"""Scales workloads, and enables, disables and steps the simulated workload controllers."""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any

from scheduler.engine.commands import AdvanceClock
from scheduler.engine.errors import Refused
from scheduler.engine.events import Event
from scheduler.engine.formatting import count
from scheduler.engine.objects import HorizontalPodAutoscaler, ObjectKey
from scheduler.engine.simulation.simulation import Simulation
from scheduler.engine.state.autoscalers import clamp_replicas
from scheduler.services.resources.objects import objects_change
from scheduler.services.writing.commit import Committed, write
from scheduler.services.writing.remaining_steps import resume_snapshot

OFF = "Controllers are disabled in this cluster. Enable them first."
NOTHING_DUE = "Nothing to reconcile: all workloads are up to date."


def controllers_switch(cluster_id: int, actor: str = "", *, on: bool) -> Committed:
    """Enable or disable the controllers that create and delete workloads' pods. Do nothing
    if the setting is unchanged.
    """

    def decide(simulation: Simulation) -> Sequence[Event]:
        if simulation.settings.controllers == on:
            return ()
        return [*simulation.switch_controllers(on=on), *resume_snapshot(cluster_id, simulation)]

    return write(cluster_id, decide, actor=actor)


def controllers_step(cluster_id: int, actor: str = "") -> Committed:
    """Advance the clock to the next controller reconcile, or to the stop or eviction of a pod that leads to one.

    Raises `Refused` if none is due or controllers are disabled.
    """

    def decide(simulation: Simulation) -> Sequence[Event]:
        if not simulation.settings.controllers:
            raise Refused(OFF)
        due_us = min(filter(None, (simulation.work.next_us(), simulation.node_timers.next_us())), default=None)
        if due_us is None:
            raise Refused(NOTHING_DUE)
        return simulation.handle(AdvanceClock(max(due_us, simulation.now_us)))

    return write(cluster_id, decide, actor=actor, is_step=True)


def explain_replica_override(autoscaler: HorizontalPodAutoscaler | None, replicas: int) -> str:
    """Return why a workload's autoscaler would not leave it this number of replicas, or ""."""
    if autoscaler and (kept := clamp_replicas(autoscaler, replicas)) != replicas:
        remedy = "Raise its maxReplicas" if replicas > kept else "Lower its minReplicas"
        return (
            f"Not scaled: HorizontalPodAutoscaler {autoscaler.name} would at once set it to {count(kept, 'replica')}. "
            f"{remedy} first."
        )
    return ""


def workloads_scale(cluster_id: int, keys: Iterable[ObjectKey], replicas: int, actor: str = "") -> Committed:
    """Set `spec.replicas` of several workloads atomically. Raises `Invalid`, `Refused`."""
    return objects_change(cluster_id, keys, partial(set_replicas, replicas), actor)


def set_replicas(replicas: int, manifest: dict[str, Any]) -> dict[str, Any]:
    return {**manifest, "spec": {**(manifest.get("spec") or {}), "replicas": replicas}}
