"""Counts the changes to a spec, and those that its controller has seen. `kubectl rollout status` waits for that."""

from collections import defaultdict
from dataclasses import dataclass, field

from django.db.models import Max, Q

from dashboard.kube.moment import Moment
from dashboard.kube.selection import dig
from scheduler.engine.controllers.deployments import DESIRED_REPLICAS_ANNOTATION
from scheduler.engine.objects import get_kind, key_of, merge_patch
from scheduler.engine.objects.base import Manifest
from scheduler.services.projection.tables import chunks

_COUNTS = ("replicas", "desiredNumberScheduled")


@dataclass
class _History:
    """An object's versions since it was last created. `manifest` is the latest, unless pruning has made it unknown.

    `changes` has the events that made a new generation.
    """

    manifest: Manifest | None = None
    first_generation: int | None = None
    changes: list[int] = field(default_factory=list)


def read_generated_part(kind: str, manifest: Manifest) -> object:
    """Return what an update must change to make a new generation."""
    if kind == "Pod":
        return {**dig(manifest, "spec", {}), "nodeName": None}
    return manifest.get("spec"), kind == "Deployment" and dig(manifest, "metadata.annotations", {})


def add_generations(kind: str, manifests: list[Manifest], moment: Moment) -> None:
    if not (get_kind(kind).is_workload or kind in ("Pod", "PodDisruptionBudget")):
        return
    for chunk in chunks(manifests):
        by_key = {"/".join(key_of(kind, manifest)): manifest for manifest in chunk}
        histories = _load_histories(kind, list(by_key), moment)
        reconciles = moment.log.filter(kind="Reconciled", object_key__in=by_key).order_by().values_list("object_key")
        seen_seqs = {} if kind == "Pod" else dict(reconciles.annotate(Max("seq")))
        for key, manifest in by_key.items():
            stored, changes = dig(manifest, "metadata.generation", 1), histories[key].changes
            # The engine counts some changes of a template in the stored generation, too.
            generation = max(stored, (histories[key].first_generation or stored) + len(changes))
            manifest["metadata"]["generation"] = generation
            status = manifest.get("status")
            if not isinstance(status, dict) or kind in ("Job", "CronJob", "Pod"):
                continue
            if kind == "PodDisruptionBudget":
                status["observedGeneration"] = generation
            elif key in seen_seqs:
                status["observedGeneration"] = generation - sum(seq > seen_seqs[key] for seq in changes)
            elif any(status.get(name) for name in _COUNTS):
                status.setdefault("observedGeneration", generation - len(changes))


def _load_histories(kind: str, keys: list[str], moment: Moment) -> defaultdict[str, _History]:
    histories = defaultdict[str, _History](_History)
    if moment.is_mirror:  # its API server has counted the generations
        return histories
    is_update = Q(kind="ObjectUpdated")
    patches_spec = Q(kind="ObjectPatched", payload__contains='"spec":')
    patches_annotations = Q(kind="ObjectPatched", payload__contains='"annotations":')
    changed = moment.log.filter(is_update | patches_spec, object_key__in=keys).values("object_key")
    rows = moment.log.filter(Q(kind="ObjectAdded") | is_update | patches_spec | patches_annotations)
    rows = rows.filter(object_key__in=changed).order_by("seq")
    for key, event_kind, seq, payload in rows.values_list("object_key", "kind", "seq", "payload"):
        if event_kind == "ObjectAdded":
            histories[key] = _History(payload["manifest"], dig(payload, "manifest.metadata.generation", 1))
        elif event_kind == "ObjectUpdated":
            _record_update(kind, histories[key], seq, payload["manifest"])
        else:
            _record_patch(kind, histories[key], seq, payload["patch"])
    return histories


def _record_update(kind: str, history: _History, seq: int, manifest: Manifest) -> None:
    if history.manifest is None or read_generated_part(kind, history.manifest) != read_generated_part(kind, manifest):
        history.changes.append(seq)
    history.manifest = manifest


def _record_patch(kind: str, history: _History, seq: int, patch: Manifest) -> None:
    """Controllers patch. The annotations that they set are Podium's own, or make no generation."""
    is_first_size = kind == "ReplicaSet" and history.manifest is not None and _awaits_size(history.manifest)
    if "spec" in patch and not is_first_size:
        history.changes.append(seq)
    if history.manifest is not None:
        history.manifest = merge_patch(history.manifest, patch)


def _awaits_size(replica_set: Manifest) -> bool:
    """A simulated Deployment creates its ReplicaSet empty and then scales it, where a real one does both at once."""
    is_scaled = DESIRED_REPLICAS_ANNOTATION in dig(replica_set, "metadata.annotations", {})
    return not is_scaled and dig(replica_set, "spec.replicas") == 0
