"""Admin page for every kind that has no page of its own. Workloads have a form, and the rest is edited as YAML."""

from typing import Any

from django.contrib import admin
from django.http import HttpRequest

from scheduler.admin.base import YAML
from scheduler.admin.columns import AnnotationRows, PairRows
from scheduler.admin.filters import NamedValues
from scheduler.admin.forms import ManifestForm
from scheduler.admin.scale_action import ScaleAction
from scheduler.admin.workloads import ADDABLE_KINDS, build_workload_form, has_pod_template, list_workload_fieldsets
from scheduler.engine.objects import ObjectKey, get_kind
from scheduler.models import KubeObject
from scheduler.services.admit import kind_of

EXAMPLE = "apiVersion: v1\nkind: Service\nmetadata:\n  name: web\n  namespace: shop\nspec:\n  selector: {app: web}"
OWN_PAGES = {"Node": "nodes", "Pod": "pods", "UnitedDeployment": "united deployments"}


class KubeObjectForm(ManifestForm):
    parts = {"labels": ("metadata", "labels"), "annotations": ("metadata", "annotations")}

    labels = PairRows()
    annotations = AnnotationRows()

    class Meta:
        model = KubeObject
        fields = ("cluster",)

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.fields["manifest"].widget.attrs["placeholder"] = EXAMPLE

    def _check_identity(self) -> None:
        super()._check_identity()
        kind = kind_of(self.result)
        if kind in OWN_PAGES:
            self.add_error("manifest", f"To add a {kind}, use the {OWN_PAGES[kind]} page.")


def _find_workload_kind(request: HttpRequest, row: KubeObject | None) -> str:
    """Return the kind of the workload that is changed, or added with `?workload=KIND`, or "" for any other object."""
    if row is not None:
        return row.kind if has_pod_template(row) else ""
    kind = request.POST.get("workload") or request.GET.get("workload", "")
    return kind if kind in ADDABLE_KINDS else ""


@admin.register(KubeObject)
class KubeObjectAdmin(ScaleAction):
    form = KubeObjectForm
    plural = "Other objects"
    identity = ("cluster", "kind", "namespace", "name")
    list_display = ("name", "kind", "namespace", "cluster", "age", "board")
    list_filter = ("cluster", ("kind", NamedValues), ("namespace", NamedValues))
    search_fields = ("name", "kind", "namespace", "labels")

    def get_form(self, request: HttpRequest, obj: Any = None, change: bool = False, **kwargs: Any) -> Any:
        if kind := _find_workload_kind(request, obj):
            kwargs["form"] = build_workload_form(kind, is_new=obj is None)
        return super().get_form(request, obj, change, **kwargs)

    def render_change_form(self, request: HttpRequest, context: dict[str, Any], *args: Any, **kwargs: Any) -> Any:
        if kind := _find_workload_kind(request, context["original"]):
            context |= (
                {"noun": kind} if context["original"] else {"title": f"Add {kind}", "whole": False, "new_kind": kind}
            )
        return super().render_change_form(request, context, *args, **kwargs)

    def page_of(self, obj: KubeObject) -> str:
        if not get_kind(obj.kind).is_workload:
            return super().page_of(obj)
        return f"{obj.cluster.get_absolute_url()}workloads/{obj.kind}/{obj.namespace}/{obj.name}/"

    def get_fieldsets(self, request: Any, obj: Any = None) -> Any:
        """Return the fieldsets. Unless it is for a workload, the add form has only the cluster and the YAML."""
        if kind := _find_workload_kind(request, obj):
            return list_workload_fieldsets(kind, is_new=obj is None)
        if obj is None:
            return ((None, {"fields": ("cluster", *YAML[1]["fields"])}),)
        return (("Labels and annotations", {"fields": ("labels", "annotations")}), YAML)

    def form_context(self, obj: Any, more: dict[str, Any] | None) -> dict[str, Any]:
        return {**super().form_context(obj, more), "whole": obj is None}

    def key_of(self, obj: KubeObject) -> ObjectKey:
        return obj.kind, obj.namespace, obj.name

    def row_of(self, cluster_id: int, key: ObjectKey) -> KubeObject:
        return KubeObject.objects.get(cluster_id=cluster_id, kind=key[0], namespace=key[1], name=key[2])
