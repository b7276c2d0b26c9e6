"""Bulk admin actions on nodes: cordon, uncordon, drain, taint, untaint, label and clone."""

from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any

from django.contrib import admin
from django.db import models
from django.forms import Form
from django.http import HttpRequest, HttpResponse

from scheduler.admin.action_forms import CopiesForm, DrainForm, LabelForm, TaintForm, UntaintForm
from scheduler.admin.action_page import SENTENCE, ActionPage, Preview
from scheduler.admin.base import ObjectAdmin, actor_of
from scheduler.admin.confirmations import list_eviction_facts
from scheduler.admin.moments import mark_as_asking
from scheduler.admin.node_taints import explain_taint_override
from scheduler.admin.past_tables import read_shown_state
from scheduler.admin.undoing import record_commit
from scheduler.engine.commands import OWN_GRACE_PERIOD as AT_ONCE_IF_READY
from scheduler.engine.commands import DrainNodes
from scheduler.engine.commands import DrainNodes as DeleteNodes
from scheduler.engine.errors import Invalid, Refused
from scheduler.engine.formatting import count
from scheduler.engine.objects import Taint, merge_patch
from scheduler.engine.objects.base import Manifest, get_controller
from scheduler.engine.objects.pods import is_static
from scheduler.engine.state.evictions import Fate, PodEviction
from scheduler.engine.values.taints import format_taint
from scheduler.models import Cluster, Node
from scheduler.selectors.evictions import preview_evictions
from scheduler.services import nodes_cordon, nodes_drain, objects_change
from scheduler.services.resources.node_changes import node_clone
from scheduler.services.writing.commit import Committed
from scheduler.what_if.preview import EvictionPreview, LandingStatus

FATES: dict[Fate, str] = {
    "requeued": "will be requeued",
    "replaced": "will be recreated",
    "lost": "will be deleted",
    "blocked": "cannot be evicted",
    "terminating": "will stay Terminating",
    "stays": "will be ignored",
}
_LANDINGS: dict[LandingStatus, str] = {
    "rescheduled": "is rescheduled to ",
    "pending": "would stay Pending: ",
    "fails": "would not run again: ",
    "unknown": "has an unknown outcome: ",
    "stuck": "cannot be evicted: ",
    "terminating": "is already terminating: ",
}
_SHOWN_REASONS = 10
_CLONES = (
    "Clones have the same labels, permanent taints, resources, volume limits and devices. They start ready and "
    "uncordoned, with only static and DaemonSet pods."
)
Rows = models.QuerySet[Node]


class NodeActions(ObjectAdmin):
    actions = ("cordon", "uncordon", "drain", "add_taint", "remove_taints", "change_labels", "clone")

    @admin.action(description="Cordon", permissions=["change"])
    def cordon(self, request: HttpRequest, rows: Rows) -> None:
        self._each(request, rows.filter(unschedulable=False), "Cordoned", nodes_cordon)

    @admin.action(description="Uncordon", permissions=["change"])
    def uncordon(self, request: HttpRequest, rows: Rows) -> None:
        self._each(request, rows.filter(unschedulable=True), "Uncordoned", partial(nodes_cordon, cordoned=False))

    @admin.action(description="Drain…", permissions=["change"])
    @mark_as_asking
    def drain(self, request: HttpRequest, rows: Rows) -> HttpResponse | None:
        if not request.user.has_perm("scheduler.delete_pod"):
            raise Refused("Draining requires permission to delete pods.")
        page = ActionPage(self, request, rows, drain_preview, f"Drain {count(len(rows), 'node')}")
        answer = page.answer(DrainForm)
        if answer is None:
            return page.shown(danger=True)
        self._each(request, rows, "Started draining", partial(nodes_drain, requeues=False, forces=False, **answer))
        return None

    @admin.action(description="Add a taint…", permissions=["change"])
    @mark_as_asking
    def add_taint(self, request: HttpRequest, rows: Rows) -> HttpResponse | None:
        page = ActionPage(self, request, rows, chosen, f"Add a taint to {count(len(rows), 'node')}", "Taint")
        return self._edit_nodes(page, rows, TaintForm, "Tainted", _add_taints)

    @admin.action(description="Remove taints…", permissions=["change"])
    @mark_as_asking
    def remove_taints(self, request: HttpRequest, rows: Rows) -> HttpResponse | None:
        manifests = rows.values_list("manifest", flat=True)
        taints = {_format_taint(entry) for manifest in manifests for entry in _list_taints(manifest)}
        if not taints:
            self.show_message(request, "The selected nodes have no taints.")
            return None
        page = ActionPage(self, request, rows, chosen, f"Remove taints from {count(len(rows), 'node')}", "Remove")
        return self._edit_nodes(page, rows, partial(UntaintForm, taints=taints), "Untainted", _remove_taints)

    @admin.action(description="Change labels…", permissions=["change"])
    @mark_as_asking
    def change_labels(self, request: HttpRequest, rows: Rows) -> HttpResponse | None:
        keys = {key for manifest in rows.values_list("manifest", flat=True) for key in _get_labels(manifest)}
        page = ActionPage(self, request, rows, chosen, f"Change the labels of {count(len(rows), 'node')}", "Change")
        return self._edit_nodes(page, rows, partial(LabelForm, keys=keys), "Relabelled", _change_labels)

    @admin.action(description="Clone…", permissions=["add"])
    @mark_as_asking
    def clone(self, request: HttpRequest, rows: Rows) -> HttpResponse | None:
        page = ActionPage(self, request, rows, _preview_clones, f"Clone {count(len(rows), 'node')}", "Clone")
        answer = page.answer(CopiesForm)
        if answer is None:
            return page.shown()
        for node in page.rows:
            made = node_clone(node.cluster_id, node.name, answer["copies"], actor_of(request))
            record_commit(request, node.cluster_id, made)
        self.show_message(request, f"Added {count(len(page.rows) * answer['copies'], 'node')}.")
        return None

    def _edit_nodes(
        self, page: ActionPage, rows: Rows, form: Callable[[Any], Form], done: str, change: Callable[..., Manifest]
    ) -> HttpResponse | None:
        """Ask for the arguments of `change`, and then edit the nodes whose manifests it changes."""
        answer = page.answer(form)
        if answer is None:
            return page.shown()
        edit = partial(change, **answer)
        changed = [node for node in page.rows if edit(node.manifest) != node.manifest]
        if "taints" in answer and (refusal := _find_taint_override(changed, edit)):
            page.form.add_error("taints", refusal)
            return page.shown()
        try:
            self._each(
                page.request, rows.filter(pk__in=[node.pk for node in changed]), done, partial(_change_nodes, edit)
            )
        except (Refused, Invalid) as error:
            page.refuse(error)
            return page.shown()
        return None

    def _each(self, request: HttpRequest, rows: Rows, done: str, act: Callable[..., Committed]) -> None:
        names: dict[int, list[str]] = {}
        for cluster_id, name in rows.order_by("cluster", "name").values_list("cluster", "name"):
            names.setdefault(cluster_id, []).append(name)
        for cluster_id, those in names.items():
            record_commit(request, cluster_id, act(cluster_id, those, actor_of(request)))
        many = sum(map(len, names.values()))
        self.show_message(request, f"{done} {count(many, 'node')}." if many else f"{done} 0 nodes: no change needed.")


def _add_taints(manifest: Manifest, taints: list[Manifest]) -> Manifest:
    """Add taints to a node, replacing any with the same key and effect, like `kubectl taint --overwrite`."""
    present = _list_taints(manifest)
    if set(map(_format_taint, taints)) <= set(map(_format_taint, present)):
        return manifest
    new = {(entry.get("key"), entry.get("effect")) for entry in taints}
    remaining = [entry for entry in present if (entry.get("key"), entry.get("effect")) not in new]
    return merge_patch(manifest, {"spec": {"taints": [*remaining, *taints]}})


def _find_taint_override(nodes: list[Node], edit: Callable[[Manifest], Manifest]) -> str:
    """Return why the edit of some node's taints would not last, or ""."""
    for node in nodes:
        with read_shown_state(node.cluster_id) as state:
            if refusal := explain_taint_override(state, node.manifest, edit(node.manifest)):
                return refusal
    return ""


def _change_nodes(edit: Callable[[Manifest], Manifest], cluster_id: int, names: list[str], actor: str) -> Committed:
    return objects_change(cluster_id, [("Node", "", name) for name in names], edit, actor)


def _list_taints(manifest: Manifest) -> list[Manifest]:
    return (manifest.get("spec") or {}).get("taints") or []


def _format_taint(entry: Manifest) -> str:
    return format_taint(Taint(entry.get("key", ""), value=entry.get("value") or "", effect=entry.get("effect", "")))


def _remove_taints(manifest: Manifest, taints: list[str]) -> Manifest:
    remaining = [entry for entry in _list_taints(manifest) if _format_taint(entry) not in taints]
    if remaining == _list_taints(manifest):
        return manifest
    return merge_patch(manifest, {"spec": {"taints": remaining or None}})


def _get_labels(manifest: Manifest) -> dict[str, str]:
    return manifest["metadata"].get("labels") or {}


def _change_labels(manifest: Manifest, labels: dict[str, str], removed: list[str]) -> Manifest:
    changed = merge_patch(manifest, {"metadata": {"labels": dict.fromkeys(removed) | labels}})
    return manifest if _get_labels(changed) == _get_labels(manifest) else changed


def chosen(rows: list[Node], *says: str) -> Preview:
    listed = [(node.name, node.cluster.name, node.taints or "–", str(node.pod_count)) for node in rows]
    return Preview(says, ("Node", "Cluster", "Taints", "Pods"), listed)


def _preview_clones(rows: list[Node]) -> Preview:
    return chosen(rows, _CLONES)


def drain_preview(rows: list[Node]) -> Preview:
    """Return the what-if analysis's verdict on draining these nodes, and the outcome for each of their pods."""
    previews = _preview_by_cluster(rows, partial(DrainNodes, grace_seconds=AT_ONCE_IF_READY, requeues=False))
    listed = [_format_row(eviction, preview) for preview in previews.values() for eviction in preview.evictions]
    sentences = [f"{count(len(rows), 'node')} will be cordoned.", *_describe_previews(rows, previews)]
    return Preview(sentences, ("Pod", "Node", SENTENCE), listed, [*map(list_eviction_facts, previews.values())])


def describe_deletion(rows: list[Node]) -> list[str]:
    """Return sentences with the what-if analysis's verdict on deleting these nodes and the outcome for their pods."""
    return _describe_previews(rows, preview_deletion(rows))


def preview_deletion(rows: list[Node]) -> dict[str, EvictionPreview]:
    """Return the forecast of deleting these nodes, by the name of each cluster."""
    return _preview_by_cluster(rows, partial(DeleteNodes, requeues=False))


def _preview_by_cluster(
    rows: list[Node], build_command: Callable[[tuple[str, ...]], DrainNodes | DeleteNodes]
) -> dict[str, EvictionPreview]:
    previews = {}
    for cluster in Cluster.objects.filter(pk__in={node.cluster_id for node in rows}).order_by("name"):
        names = tuple(sorted(node.name for node in rows if node.cluster_id == cluster.pk))
        with read_shown_state(cluster.pk) as simulation:
            previews[cluster.name] = preview_evictions(simulation, cluster.pk, build_command(names))
    return previews


def _describe_previews(rows: list[Node], previews: dict[str, EvictionPreview]) -> list[str]:
    sentences = []
    for cluster, preview in previews.items():
        prefix, reasons = f"Cluster {cluster}. " if len(previews) > 1 else "", preview.list_reasons()
        sentences += [f"{prefix}Verdict: {preview.result.verdict}. {preview.result.summary}", *reasons[:_SHOWN_REASONS]]
        if more := len(reasons[_SHOWN_REASONS:]):
            sentences.append(f"And {count(more, 'more reason')}.")
    effects = summarize_evictions([eviction for preview in previews.values() for eviction in preview.evictions])
    return [*sentences, f"In the simulation: {effects}" if effects else no_pods(rows)]


def _format_row(eviction: PodEviction, preview: EvictionPreview) -> tuple[str, str, str]:
    if (landing := preview.landings.get(eviction.pod.key)) is None:
        return format_eviction_row(eviction)
    return eviction.pod.key, eviction.pod.node_name, _LANDINGS[landing.status] + (landing.message or landing.node)


def no_pods(rows: list[Node]) -> str:
    return f"No pods are on {'it' if len(rows) == 1 else 'them'}."


def summarize_evictions(leaving: list[PodEviction]) -> str:
    """Summarize evictions by outcome: `12 pods will be requeued. 29 DaemonSet pods will be deleted.`"""
    sentences = []
    for fate, outcome in FATES.items():
        if nouns := Counter(_classify_pod(one) for one in leaving if one.fate == fate):
            pods = " and ".join(count(number, noun) for noun, number in sorted(nouns.items()))
            sentences.append(f"{pods} {outcome}.")
    return " ".join(sentences)


def _classify_pod(eviction: PodEviction) -> str:
    if eviction.fate == "blocked":
        return "budget-protected pod"
    if eviction.fate not in ("lost", "stays"):
        return "pod"
    if is_static(eviction.pod):
        return "static pod"
    owner = get_controller(eviction.pod)
    return f"{owner.kind if owner else 'unmanaged'} pod"


def format_eviction_row(one: PodEviction) -> tuple[str, str, str]:
    what = FATES[one.fate]
    return one.pod.key, one.pod.node_name, f"{what}: {one.why}" if one.why else what
