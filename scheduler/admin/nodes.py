"""Admin page for nodes: a form for labels, taints and resources, and a list with kubectl's columns."""

import re
from collections.abc import Sequence
from typing import Any

from django import forms
from django.contrib import admin, messages
from django.db import models
from django.http import HttpRequest
from django.utils.html import format_html, format_html_join
from django.utils.safestring import mark_safe

from scheduler import store
from scheduler.admin.base import YAML
from scheduler.admin.columns import AnnotationRows, NodeLabelRows, QuantityRows, TaintRows
from scheduler.admin.drawer import is_in_drawer
from scheduler.admin.filters import NamedValues
from scheduler.admin.form_errors import is_below
from scheduler.admin.forms import ManifestForm
from scheduler.admin.node_actions import NodeActions, describe_deletion
from scheduler.admin.packing import packed
from scheduler.admin.paths import found
from scheduler.admin.placement import fold_fields
from scheduler.engine.errors import Invalid
from scheduler.engine.formatting import format_cpu
from scheduler.engine.framework.node_labels import HOSTNAME
from scheduler.engine.state.node_drafts import describe_unusable, draft_node
from scheduler.engine.state.nodes import with_cordon
from scheduler.engine.values.quantity import format_bytes
from scheduler.models import Cluster, Node
from scheduler.services.node_changes import describe_over_capacity
from scheduler.services.restrictions import get_visible_clusters

_HOSTNAME = re.compile(r"[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?")


class NodeForm(ManifestForm):
    kind = "Node"
    parts = {
        "name": ("metadata", "name"),
        "unschedulable": ("spec", "unschedulable"),
        "labels": ("metadata", "labels"),
        "taints": ("spec", "taints"),
        "allocatable": ("status", "allocatable"),
        "capacity": ("status", "capacity"),
        "annotations": ("metadata", "annotations"),
    }

    name = forms.CharField(max_length=253)
    unschedulable = forms.BooleanField(
        required=False, label="Cordoned", help_text="Mark node as unschedulable. Running pods are not affected."
    )
    labels = NodeLabelRows(
        help_text="Used by node selectors, affinity and topology spread. A new node also gets its hostname label."
    )
    taints = TaintRows(
        help_text="NoSchedule blocks pods without a toleration; PreferNoSchedule lowers the node's score."
    )
    allocatable = QuantityRows(help_text="Resources available to pods: cpu, memory, pods, nvidia.com/gpu, …")
    capacity = QuantityRows(help_text="Total resources of the node. The scheduler uses only allocatable.")
    annotations = AnnotationRows()

    class Meta:
        model = Node
        fields = ("cluster",)

    capacity_follows = False  # true if capacity was copied from allocatable

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        if draft := self.initial.pop("draft", None):  # as `drawn`, it gives way to pasted YAML without a conflict
            self.initial.update({name: self.initial[name] or found(draft, path) for name, path in self.parts.items()})
            self.initial.update(manifest=draft, drawn=packed(draft))

    def assembled(self, cleaned: dict[str, Any], written: dict[str, Any]) -> dict[str, Any]:
        manifest = super().assembled(cleaned, written)
        is_from_rows = not self.checking and "manifest" not in self.edited
        allocatable = found(manifest, self.parts["allocatable"])
        if allocatable and not self.instance.pk and (is_from_rows or "allocatable" in written):
            self.capacity_follows = manifest["status"].setdefault("capacity", allocatable) is allocatable
        if is_from_rows and not self.instance.pk:
            _add_hostname_label(manifest)
        return with_cordon(manifest, written["unschedulable"]) if "unschedulable" in written else manifest

    def list_admission_errors(self, cluster: Cluster) -> Sequence[Invalid]:
        """Return the validation errors, omitting those for a capacity that was only copied from allocatable."""
        errors = super().list_admission_errors(cluster)
        return [one for one in errors if not (self.capacity_follows and is_below(one.path, "status.capacity"))]


def _add_hostname_label(manifest: dict[str, Any]) -> None:
    """Label the node with its name, as its kubelet would, unless it has the label or the name is too long for one."""
    name, labels = found(manifest, ("metadata", "name")), found(manifest, ("metadata", "labels")) or {}
    if isinstance(name, str) and isinstance(labels, dict) and _HOSTNAME.fullmatch(name):
        manifest["metadata"]["labels"] = {HOSTNAME: name} | labels


class StatusFilter(admin.SimpleListFilter):
    title = parameter_name = "status"

    def lookups(self, request: HttpRequest, model_admin: Any) -> list[tuple[str, str]]:
        return [
            ("ready", "Ready"),
            ("not_ready", "NotReady"),
            ("cordoned", "SchedulingDisabled"),
            ("tainted", "Tainted"),
        ]

    def queryset(self, request: HttpRequest, queryset: models.QuerySet[Node]) -> models.QuerySet[Node]:
        if self.value() == "tainted":
            return queryset.exclude(taints="")
        wanted = {"ready": {"ready": True}, "not_ready": {"ready": False}, "cordoned": {"unschedulable": True}}
        return queryset.filter(**wanted.get(self.value() or "", {}))


@admin.register(Node)
class NodeAdmin(NodeActions):
    form = NodeForm
    identity = ("cluster", "name")
    list_display = (
        "name", "cluster", "standing", "roles", "age", "version", "zone", "cpu", "memory_share", "pods",
        "tainted", "board",
    )  # fmt: skip
    search_help_text = "Search by name, label (pool=general) or taint."
    list_filter = ("cluster", StatusFilter, ("zone", NamedValues))
    search_fields = ("name", "labels", "taints")
    fieldsets = (
        (None, {"fields": ("cluster", "name", "unschedulable")}),
        ("Placement", {"fields": ("labels", "taints")}),
        ("Resources", {"fields": ("allocatable", "capacity")}),
        fold_fields("Annotations", "annotations"),
        YAML,
    )

    def get_object(self, request: HttpRequest, object_id: str, from_field: str | None = None) -> Any:
        """Find a node by its primary key, or by `CLUSTER:NAME`, which is all that the board knows."""
        cluster, _, name = str(object_id).partition(":")
        if not name or not str(object_id).isprintable():
            return super().get_object(request, object_id, from_field)
        return self.get_queryset(request).filter(cluster__name=cluster, name=name).first()

    def get_changeform_initial_data(self, request: HttpRequest) -> dict[str, Any]:
        """Start from the node that `?like=` names, or from a typical node of the preselected cluster."""
        initial = super().get_changeform_initial_data(request)
        visible = {str(pk): pk for pk in get_visible_clusters(request.user).values_list("pk", flat=True)}
        if initial["cluster"] not in visible:
            return initial | {"draft": draft_node(None)}
        with store.reading(visible[initial["cluster"]]) as simulation:
            return initial | {"draft": draft_node(simulation, request.GET.get("like", ""))}

    def save_model(self, request: HttpRequest, obj: Any, form: Any, change: bool) -> None:
        super().save_model(request, obj, form, change)
        if is_in_drawer(request) and "manifest" not in form.edited:  # the rows have shown these warnings
            return
        for warning in filter(None, (describe_over_capacity(form.result), describe_unusable(form.result))):
            messages.warning(request, warning)

    @admin.display(description="Status", ordering="unschedulable")
    def standing(self, node: Node) -> str:
        ready = "Ready" if node.ready else "NotReady"
        return format_html("{},<wbr>SchedulingDisabled", ready) if node.unschedulable else ready

    @admin.display(description="CPU", ordering="requested_milli_cpu")
    def cpu(self, node: Node) -> str:
        return share(format_cpu(node.requested_milli_cpu), node.requested_milli_cpu, node.milli_cpu)

    @admin.display(description="Memory", ordering="requested_memory")
    def memory_share(self, node: Node) -> str:
        return share(format_bytes(node.requested_memory), node.requested_memory, node.memory)

    @admin.display(description="Pods", ordering="pod_count")
    def pods(self, node: Node) -> str:
        return f"{node.pod_count}/{node.max_pods}"

    @admin.display(description="Taints", ordering="taints")
    def tainted(self, node: Node) -> str:
        """Return the node's taints as HTML that can wrap after `/`, `=`, `:` and `.`."""
        text = node.taints.replace(",", ", ").replace(",  ", ", ")
        return format_html_join(mark_safe("<wbr>"), "{}", ((part,) for part in re.split(r"(?<=[/=:.])", text)))

    def consequences(self, rows: list[Node]) -> list[str]:
        return describe_deletion(rows)

    def page_of(self, obj: Node) -> str:
        return f"{obj.cluster.get_absolute_url()}nodes/{obj.name}/"


def share(text: str, part: int, whole: int) -> str:
    """Append `part` as a percentage of `whole` to `text`, like `kubectl describe node`: `950m (23%)`."""
    return f"{text} ({part * 100 // whole}%)" if whole else text
