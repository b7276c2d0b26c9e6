"""The parts of the objects that add forms open with."""

from collections.abc import Container
from itertools import count

from scheduler.engine.objects.base import Manifest
from scheduler.engine.state.state import SimulationState


def choose_name(stem: str, taken: Container[str]) -> str:
    """Return the first of `stem-1`, `stem-2`, … that is free."""
    names = (f"{stem}-{number}" for number in count(1))
    return next(name for name in names if name not in taken)


def list_names(state: SimulationState | None, kind: str) -> set[str]:
    """Return the names of a kind's objects in all namespaces."""
    if state is None:
        return set()
    return {item.name for item in (state.pods.values() if kind == "Pod" else state.objects(kind))}


def draft_workload_metadata(state: SimulationState | None, kind: str, stem: str) -> Manifest:
    """Choose a name that is also free as an `app` label, so that the selector matches no existing pod."""
    apps = {pod.labels.get("app", "") for pod in state.pods.values()} if state else set()
    return {"name": choose_name(stem, list_names(state, kind) | apps), "namespace": "default"}


def draft_pod_spec() -> Manifest:
    resources = {"requests": {"cpu": "250m", "memory": "256Mi"}}
    return {"containers": [{"name": "main", "image": "nginx:1.27", "resources": resources}]}
