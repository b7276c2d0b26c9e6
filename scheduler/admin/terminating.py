"""Words the admin's message about a deletion that has left objects Terminating."""

from collections.abc import Iterable

from django.http import HttpRequest

from scheduler import store
from scheduler.engine.formatting import count, format_name, join_sentences, list_some
from scheduler.engine.objects import KubernetesObject, ObjectKey, Pod
from scheduler.engine.state.finalizers import list_foreign_finalizers
from scheduler.engine.state.state import SimulationState
from scheduler.engine.state.stopping import never_stops

_ENDS = {  # for one object, and for several
    "finalizer": ("until its finalizers are removed", "until their finalizers are removed"),
    "lost node": ("while its node is not ready", "while their nodes are not ready"),
    "Pod": ("until Step or Run ends its grace period", "until Step or Run ends their grace periods"),
    "PersistentVolumeClaim": ("until no pod uses it", "until no pod uses them"),
    "PersistentVolume": ("until its claim is gone", "until their claims are gone"),
    "Namespace": ("until it is empty", "until they are empty"),
}
_OTHER_END = ("until nothing holds it", "until nothing holds them")


def record_deletions(request: HttpRequest, cluster_id: int, keys: Iterable[ObjectKey]) -> None:
    """Note which of the objects that this request has just deleted still exist, for `take_deletion_message`."""
    deletions: list[tuple[ObjectKey, str]] = vars(request).setdefault("podium_deletions", [])
    with store.reading(cluster_id) as state:
        for key in keys:
            found = state.cluster.get(*key)
            is_terminating = found is not None and found.metadata.deletion_timestamp
            deletions.append((key, _name_holder(state, key[0], found) if found and is_terminating else ""))


def _name_holder(state: SimulationState, kind: str, found: KubernetesObject) -> str:
    if list_foreign_finalizers(found):
        return "finalizer"
    return "lost node" if isinstance(found, Pod) and never_stops(state, found) else kind


def take_deletion_message(request: HttpRequest, noun: str) -> str:
    """Return what the recorded deletions have done, and forget them. It is "" if every object is gone."""
    names: dict[str, list[str]] = {}
    for key, holder in vars(request).pop("podium_deletions", ()):
        names.setdefault(holder, []).append(format_name(key))
    gone = names.pop("", [])
    sentences = [f"Deleted {count(len(gone), noun)}."] if gone and names else []
    for holder, held in names.items():
        one, many = _ENDS.get(holder, _OTHER_END)
        sentences.append(f"{list_some(held)} {f'are Terminating {many}' if held[1:] else f'is Terminating {one}'}.")
    return join_sentences(*sentences)
