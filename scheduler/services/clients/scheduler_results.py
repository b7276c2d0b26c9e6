"""Stores the results that a user's scheduler reports as patches of its pods, which are no edits."""

from collections.abc import Collection
from typing import Any

from scheduler import store
from scheduler.engine.events import Event
from scheduler.engine.objects import merge_patch
from scheduler.engine.objects.base import Manifest, get_annotations
from scheduler.engine.objects.field_sets import MANAGERS_ANNOTATION
from scheduler.engine.objects.patch import build_merge_patch
from scheduler.engine.objects.result_annotations import RESULT_HISTORY, RESULT_PREFIX, is_report, select_results
from scheduler.engine.simulation.simulation import Simulation
from scheduler.models import Event as EventRow
from scheduler.services.clients.own_scheduler import annotate_pod
from scheduler.store.results import find_own_cycle_end, find_result_seqs, load_results


def drop_history(old: Manifest, new: Manifest) -> Manifest:
    """Return the `new` pod without a `result-history` that the write brings: the log has each attempt already."""
    annotations = get_annotations(new)
    if annotations.get(RESULT_HISTORY) in (None, get_annotations(old).get(RESULT_HISTORY)):
        return new
    return merge_patch(new, {"metadata": {"annotations": {RESULT_HISTORY: None} if len(annotations) > 1 else None}})


def select_report(old: Manifest, new: Manifest, stated: Collection[str], *, is_scheduler: bool) -> dict[str, Any]:
    """Return the changes of annotations that are a report. A scheduler's plugins can add results under any name."""
    changes = build_merge_patch(get_annotations(old), get_annotations(new))
    if RESULT_HISTORY not in stated and not is_report({"metadata": {"annotations": changes}}):
        return {}
    if is_scheduler:
        return changes
    return {name: text for name, text in changes.items() if name.startswith((RESULT_PREFIX, MANAGERS_ANNOTATION))}


def select_repeated(cluster_id: int, seq: int, pod: str, manifest: Manifest, names: Collection[str]) -> dict[str, str]:
    """Return those of these unchanged results that the pod's latest cycle lacks, because an earlier one had them."""
    stated = {name: text for name, text in select_results(manifest).items() if name in names}
    finished_seq = find_own_cycle_end(cluster_id, pod, seq) if stated else None
    if finished_seq is None:
        return {}
    known = load_results(cluster_id, find_result_seqs(cluster_id, pod, finished_seq))
    return {name: text for name, text in stated.items() if known.get(name) != text}


def load_late_results(cluster_id: int, state: Simulation) -> dict[str, dict[str, str]]:
    """Return by pod the results of cycles up to this state that were reported after it."""
    if store.log.is_mirror(cluster_id):
        return {}
    later = EventRow.objects.filter(cluster_id=cluster_id, seq__gt=state.seq, kind="ObjectPatched")
    keys = later.filter(payload__contains=RESULT_PREFIX).values_list("object_key", flat=True)
    late = {}
    for pod in sorted({key.removeprefix("Pod/") for key in keys} & state.pods.keys()):
        if finished_seq := find_own_cycle_end(cluster_id, pod, state.seq):
            seqs = [seq for seq in find_result_seqs(cluster_id, pod, finished_seq) if seq > state.seq]
            if annotations := load_results(cluster_id, seqs):
                late[pod] = annotations
    return late


def annotate_pods(annotations: dict[str, dict[str, str]], state: Simulation) -> list[Event]:
    return [event for pod, own in annotations.items() for event in annotate_pod(state, state.pods[pod], own)]
